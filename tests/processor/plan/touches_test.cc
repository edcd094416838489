#include "processor/plan/touches.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

using testing::ElementsAre;

std::string table_with(const std::string& name, const std::string& options) {
  return "CREATE TABLE " + name + " (k STRING, pt AS PROCTIME()) WITH (" + options + ");";
}
constexpr const char* kOnTopic = "'connector'='kafka','topic'='in','format'='json'";
constexpr const char* kInDatabase =
    "'connector'='jdbc','table-name'='t','url'='jdbc:postgresql://u:s3cret@db:5432/shop?x=1','password-file'='f'";

Touches touched_by(const std::string& script) {
  const auto job = compile_any(script);
  EXPECT_TRUE(job.ok()) << job.error().detail;
  return job ? touches_of(*job) : Touches();
}

TEST(Touches, EachWayOutOfTheClusterIsNamed) {
  const std::string avro = "'connector'='kafka','topic'='in','format'='avro-confluent'";
  const std::pair<std::string, const char*> read[] = {
      {kOnTopic, ""},
      {avro, ""},
      {"'connector'='datagen'", ""},
      {kInDatabase, "the address `jdbc:postgresql://db:5432`, the secret `f`"},
      {"'connector'='filesystem','path'='/data/a','format'='csv'", "the path `/data/a`"},
      {"'connector'='filesystem','path'='s3://lake/a','format'='csv'",
       "the path `s3://lake/a`, the address `s3://lake`, the secret `AWS_SECRET_ACCESS_KEY`"},
      {avro + ",'avro-confluent.url'='http://u:s3cret@r/a','avro-confluent.ssl.truststore.location'='ca'",
       "the address `http://r`, the secret `ca`"},
      {std::string(kOnTopic) + ",'key.fields'='k','key.format'='avro-confluent','key.avro-confluent.url'='http://r'",
       "the address `http://r`"}};
  for (const auto& [options, outside] : read)
    EXPECT_EQ(touched_by(table_with("t", options) + "SELECT k FROM t").outside(), outside) << options;
}

TEST(Touches, EveryConnectorOfAnotherSystemLeavesTheCluster) {
  for (const OutsideConnector& connector : outside_connectors()) {
    OutsideTable outside{connector.name, {}};
    for (const OutsideOption& option : connector.options)
      if (option.required) outside.options[option.name] = "x";
    Table table;
    table.outside = std::make_shared<const OutsideTable>(outside);
    Touches touches;
    touches.add_written(table);
    EXPECT_EQ(touches.outside().empty(), !connector.has_address) << connector.name;
  }
}

TEST(Touches, CountWhatRunsAndNotWhatIsDeclared) {
  const std::string tables = table_with("a", kOnTopic) + table_with("d", kInDatabase) +
                             "CREATE VIEW v AS SELECT a.k FROM a JOIN d FOR SYSTEM_TIME AS OF a.pt ON a.k = d.k;";
  EXPECT_EQ(touched_by(tables + "SELECT k FROM a").outside(), "");
  EXPECT_THAT(touched_by(tables + "SELECT k FROM a /*+ OPTIONS('topic'='b;c') */").topics_read, ElementsAre("b", "c"));
  for (const Touches& touches : {touched_by(tables + "SELECT k FROM v"), *touches_of_table(tables, "v")}) {
    EXPECT_THAT(touches.topics_read, ElementsAre("in"));
    EXPECT_THAT(touches.secrets, ElementsAre("f"));
    EXPECT_THAT(touches.passwords, testing::Contains("s3cret"));
  }
  EXPECT_EQ(touches_of_table(tables, "a")->outside(), "");
}

}  // namespace
}  // namespace weir::processor
