#include "processor/host/select/select_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::processor::host {
namespace {

using processor::BoundedMode;
using processor::StartupMode;
using testing::HasSubstr;

const std::vector<std::string> kScripts = {
    "CREATE TABLE orders (id INT, city STRING) WITH ('connector' = 'kafka', 'topic' = 'o', 'format' = 'json');"
    "CREATE TABLE cities (city STRING, PRIMARY KEY (city) NOT ENFORCED) WITH ('connector' = 'upsert-kafka',"
    " 'topic' = 'c', 'key.format' = 'json', 'value.format' = 'json');"
    "INSERT INTO cities SELECT city FROM orders"};

Result<CompiledJob> select_of_jobs(const std::string& sql, WallMillis since_ms) {
  return compile_select(ClusterTables::find(sql, kScripts, {"o", "c"}), since_ms);
}

TEST(CompileSelect, ReadsWhatTheTopicsOfJobsHold) {
  auto query = select_of_jobs("SELECT * FROM orders", 0);
  ASSERT_TRUE(query) << query.error().message();
  EXPECT_TRUE(query->bounded());
  EXPECT_EQ(query->inputs[0].table.source.startup, StartupMode::earliest);

  query = select_of_jobs("SELECT id FROM orders WHERE city IN (SELECT city FROM cities)", 5000);
  ASSERT_TRUE(query) << query.error().message();
  EXPECT_EQ(query->inputs[0].table.source.startup_timestamp_ms, 5000);
  EXPECT_EQ(query->inputs[1].table.source.startup, StartupMode::earliest) << "a row may be older than that";
}

TEST(CompileSelect, TablesOfTheQueryComeFirst) {
  const std::string own =
      "CREATE TABLE orders (total INT) WITH ('connector' = 'kafka', 'topic' = 'x', 'format' = 'json');\n"
      "SELECT total FROM orders";
  auto query = select_of_jobs(own, 0);
  ASSERT_TRUE(query) << query.error().message();
  EXPECT_EQ(query->inputs[0].table.topic, "x");
}

TEST(CompileSelect, ErrorsHaveTheirPlaceInTheQuery) {
  auto query = select_of_jobs("SELECT id,\n  town FROM orders", 0);
  EXPECT_EQ(query.code(), ErrorCode::invalid_argument);
  EXPECT_THAT(query.error().detail, HasSubstr("2:3: "));
}

TEST(CompileSelect, LeavesTheRestToTheCommandLine) {
  auto query = select_of_jobs("INSERT INTO cities SELECT city FROM orders", 0);
  EXPECT_EQ(query.code(), ErrorCode::unsupported);
  EXPECT_THAT(query.error().detail, HasSubstr("`weir sql`"));
  const std::string join = "SELECT a.id FROM orders a JOIN orders b ON a.city = b.city";
  EXPECT_THAT(select_of_jobs(join, 0).error().detail, HasSubstr("`weir sql`"));
  const std::string function = "CREATE FUNCTION f RETURNS INT AS 'm.f' LANGUAGE PYTHON; SELECT f(id) FROM orders";
  EXPECT_EQ(select_of_jobs(function, 0).code(), ErrorCode::unsupported);
}

TEST(CompileSelect, RefusesTheTopicsThatHoldPasswords) {
  for (const std::string topic : {"__weir_jobs", "__weir_alerts"}) {
    const auto query = select_of_jobs("CREATE TABLE t (v STRING) WITH ('connector' = 'kafka', 'topic' = '" + topic +
                                          "', 'format' = 'raw'); SELECT v FROM t",
                                      0);
    ASSERT_FALSE(query);
    EXPECT_THAT(query.error().detail, HasSubstr("may hold passwords"));
  }
}

TEST(SelectNames, ListsTablesWithTheirColumns) {
  const std::string names = select_names(kScripts, {"__weir_jobs", "o"});
  EXPECT_THAT(names, HasSubstr(R"("topics":["o"])"));
  EXPECT_THAT(names,
              HasSubstr(R"({"name":"orders","columns":[{"name":"id","type":"INT"},{"name":"city","type":"STRING"}]})"));
  EXPECT_THAT(names, HasSubstr("\"COUNT\""));
}

}  // namespace
}  // namespace weir::processor::host
