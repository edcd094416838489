#include "processor/sql/options/outside_options.h"

#include <gtest/gtest.h>

#include <array>

#include "processor/sql/binders/binder.h"
#include "processor/sql/stored_script.h"

namespace weir::processor {
namespace {

TEST(OutsideOptions, WhatCannotWorkIsRefusedUnlessAReleaseHasStoredIt) {
  const std::string prometheus = "'prometheus', 'url'='http://h'",
                    influx = "'influxdb', 'url'='http://h', 'bucket'='b'";
  const std::vector<std::array<std::string, 3>> cases = {
      {"v INT", "'jdbc', 'url'='jdbc:oracle:thin:@h', 'table-name'='t'", "Kafka Connect"},
      {"v INT", "'redis', 'url'='rediss://h', 'command'='XADD'", "no TLS"},
      {"v INT", "'redis', 'url'='redis://h:99999', 'command'='XADD'", "does not have the form"},
      {"v INT", "'http', 'url'='h/rows'", "http://HOST"},
      {"v INT", "'http', 'url'='http://h', 'timeout'='soon'", "'timeout'"},
      {"v INT", "'http', 'url'='http://h', 'sink.buffer-flush.max-rows'='0'", "from 1 to 1000"},
      {"v INT", "'http', 'url'='http://h', 'password-file'='f'", "needs 'username'"},
      {"host STRING, v INT", prometheus + ", 'tags'='hots'", "`hots`, which is not a column"},
      {"d DATE, v INT", prometheus + ", 'time'='d'", "takes a TIMESTAMP"},
      {"host STRING, up BOOLEAN", prometheus, "nothing would be written"},
      {"`a.b` INT, a_b INT", prometheus, "would both be `o_a_b`"},
      {"`time` BIGINT, v INT", influx, "no tag or field `time`"},
      {"v INT", influx + ", 'measurement'='#1'", "comment"}};
  for (const auto& [columns, options, error] : cases) {
    const std::string script = "CREATE TABLE i (" + columns +
                               ") WITH ('connector'='kafka', 'topic'='i', 'format'='json');" + "CREATE TABLE o (" +
                               columns + ") WITH ('connector'=" + options + ");" + "INSERT INTO o SELECT * FROM i";
    const auto job = compile(script);
    ASSERT_FALSE(job.ok()) << options;
    EXPECT_NE(job.error().detail.find(error), std::string::npos) << job.error().detail;
    EXPECT_TRUE(compile_stored(script).ok()) << options;
  }
}

Result<CompiledJob> reading_database(const std::string& options, Dialect dialect = kNewestDialect) {
  return compile(
      "CREATE TABLE d (v INT PRIMARY KEY NOT ENFORCED) WITH ('connector'='jdbc', 'url'='jdbc:mysql://h/d', "
      "'table-name'='t'" +
          options +
          "); CREATE TABLE o (v INT) WITH ('connector'='kafka', 'topic'='o', 'format'='json'); INSERT INTO o SELECT v "
          "FROM d",
      dialect);
}

TEST(OutsideOptions, FlinksOptionsOfJdbcAreChecked) {
  EXPECT_TRUE(
      reading_database(", 'driver'='x', 'password'='', 'sink.buffer-flush.max-rows'='5000', 'scan.fetch-size'='-1'"));
  EXPECT_FALSE(reading_database("", Dialect::v0_2));
  for (const char* bad :
       {", 'sink.max-retries'='-1'", ", 'scan.partition.column'='v'", ", 'lookup.cache'='PARTIAL'",
        ", 'lookup.cache.ttl'='1 s'", ", 'scan.auto-commit'='x'", ", 'password'='p', 'password-file'='f'"})
    EXPECT_FALSE(reading_database(bad)) << bad;
}

TEST(OutsideOptions, ACacheHasOptionsOfEitherAge) {
  const auto cache = [](const char* options) {
    return lookup_cache_options(*reading_database(options)->inputs[0].table.outside);
  };
  EXPECT_FALSE(cache(""));
  EXPECT_FALSE(cache(", 'lookup.cache'='PARTIAL', 'lookup.partial-cache.max-rows'='0'"));
  EXPECT_EQ(cache(", 'lookup.cache.max-rows'='5', 'lookup.cache.ttl'='5555'").value().after_write_ms, 5555);
  EXPECT_EQ(
      cache(", 'lookup.cache'='partial', 'lookup.partial-cache.expire-after-access'='1min'").value().after_access_ms,
      60'000);
}

}  // namespace
}  // namespace weir::processor
