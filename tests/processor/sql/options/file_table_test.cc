#include "processor/sql/options/file_table.h"

#include <gmock/gmock.h>

#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

std::string files_declared(const std::string& options = "", const std::string& partitions = "") {
  return "CREATE TABLE f (d DATE, n INT, c AS n + 1) " + partitions + " WITH ('connector'='filesystem', 'path'='/f'" +
         options + ");";
}

TEST(FileTables, PartitionsComeWithLikeAndWithAQuery) {
  const auto partitions = [](const std::string& script) {
    return compile(files_declared("", "PARTITIONED BY (d)") + script)->outputs[0].table.partition_columns;
  };
  EXPECT_THAT(partitions("CREATE TABLE g LIKE f; INSERT INTO g PARTITION (d = '2024-01-02') SELECT 1"),
              testing::ElementsAre("d"));
  EXPECT_TRUE(partitions("CREATE TABLE g LIKE f (EXCLUDING PARTITIONS); INSERT INTO g (n) SELECT 1").empty());
  EXPECT_THAT(
      partitions(
          "CREATE TABLE g PARTITIONED BY (c, d) WITH ('connector'='filesystem', 'path'='/g') AS SELECT * FROM f"),
      testing::ElementsAre("c", "d"));
}

TEST(FileTables, WhatCannotWorkIsRefused) {
  const std::string by_day = files_declared("", "PARTITIONED BY (d)");
  const std::pair<std::string, const char*> cases[] = {
      {files_declared("", "PARTITIONED BY (e)"), "unknown column `e`"},
      {files_declared("", "PARTITIONED BY (c)"), "plain columns"},
      {files_declared("", "PARTITIONED BY (d, d)"), "twice"},
      {"CREATE TABLE k (n INT) PARTITIONED BY (n) WITH ('connector'='print')", "'filesystem'"},
      {files_declared(", 'format'='orc'"), "'parquet'"},
      {files_declared(", 'csv.header'='true'"), "the format is 'json'"},
      {files_declared(", 'format'='csv', 'csv.ignore-first-line'='true'"), "did you mean 'csv.header'"},
      {files_declared(", 'path'='hdfs://h/f'"), "s3://"},
      {files_declared(", 'format'='parquet'") + "SELECT * FROM f", "DuckDB"},
      {files_declared(", 'source.monitor-interval'='1 s'") + "SELECT * FROM f", "weir produce"},
      {files_declared(", 'source.path.regex-pattern'='*.csv'") + "SELECT * FROM f", "regular expression"},
      {files_declared(", 's3.endpoint'='x'"), "AWS_ENDPOINT_URL"},
      {files_declared(", 'format'='csv', 'path'='s3:/b'") + "INSERT INTO f (n) SELECT 1", "a folder named `s3:`"},
      {files_declared(", 'format'='csv', 'path'='~/b'") + "INSERT INTO f (n) SELECT 1", "a folder named `~`"},
      {files_declared(", 'path'='file://out/x'"), "file:///"},
      {by_day + "INSERT INTO f (n) SELECT 1; INSERT INTO f /*+ OPTIONS('path'='/g') */ (n) SELECT 2",
       "different OPTIONS"},
      {by_day + "INSERT OVERWRITE f SELECT 1", "empty folder"},
      {by_day + "INSERT INTO f PARTITION (n = 1) SELECT 1", "not PARTITIONED BY `n`"},
      {by_day + "INSERT INTO f PARTITION (d = '2024-01-02') SELECT 1, 2", "besides those of PARTITION"},
      {by_day + "INSERT INTO f (n) SELECT MAX(n) FROM (VALUES (1), (2)) v(n)", "only appends"}};
  for (const auto& [script, why] : cases) {
    const auto job = compile_any(script);
    EXPECT_THAT(job ? "" : job.error().detail, testing::HasSubstr(why)) << script;
  }
}

TEST(FileTables, OlderNodesGetOnlyWhatTheyKnow) {
  const std::string insert = "INSERT INTO f (n) SELECT 1";
  EXPECT_TRUE(compile(files_declared(", 'format'='json'") + insert, Dialect::v0_2).ok());
  const std::string unused = "CREATE TABLE u (n INT) WITH ('connector'='filesystem', 'path'='s3://b');";
  EXPECT_TRUE(compile(unused + files_declared() + insert, Dialect::v0_2).ok());
  for (const std::string& script :
       {files_declared("", "PARTITIONED BY (d)") + insert, files_declared(", 'format'='csv'") + insert,
        files_declared(", 'json.encode.ignore-null-fields'='true'") + insert,
        files_declared(", 'sink.rolling-policy.file-size'='1MB'") + insert,
        "CREATE TABLE f (n INT) WITH ('connector'='filesystem', 'path'='s3://b');" + insert,
        files_declared() + "SELECT * FROM f"}) {
    EXPECT_TRUE(compile_any(script).ok()) << script;
    EXPECT_FALSE(compile_any(script, Dialect::v0_2).ok()) << script;
  }
}

}  // namespace
}  // namespace weir::processor
