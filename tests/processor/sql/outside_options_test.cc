#include "processor/sql/outside_options.h"

#include <gtest/gtest.h>

#include <array>

#include "processor/sql/binder.h"
#include "processor/sql/stored_script.h"

namespace weir::processor {
namespace {

TEST(OutsideOptions, WhatCannotWorkIsRefusedUnlessAReleaseHasStoredIt) {
  const std::string prometheus = "'prometheus', 'url'='http://h'",
                    influx = "'influxdb', 'url'='http://h', 'bucket'='b'";
  const std::vector<std::array<std::string, 3>> cases = {
      {"v INT", "'jdbc', 'url'='jdbc:mysql://h/d', 'table-name'='t'", "PostgreSQL only"},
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

TEST(OutsideOptions, ParametersOfTheJdbcDriverBecomeThoseOfLibpq) {
  EXPECT_EQ(*libpq_url("jdbc:postgresql://h:1/d"), "postgresql://h:1/d");
  EXPECT_EQ(*libpq_url("host=h dbname=d"), "host=h dbname=d");
  EXPECT_EQ(*libpq_url("jdbc:postgresql://h/d?reWriteBatchedInserts=true&ApplicationName=a&sslmode=require"),
            "postgresql://h/d?application_name=a&sslmode=require");
  EXPECT_EQ(*libpq_url("jdbc:postgresql://h/d?currentSchema=a%20-c&options=-cx"),
            "postgresql://h/d?options=-c%20search_path%3Da%5C%20-c%20-cx");
}

}  // namespace
}  // namespace weir::processor
