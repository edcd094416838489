#include "processor/ops/rows/running_aggregate.h"

#include <gtest/gtest.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace running_aggregate_test {

using Rows = std::vector<std::string>;

const std::string kUpsert =
    "CREATE TABLE o (k STRING, n BIGINT, s BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH "
    "('connector'='upsert-kafka','topic'='o','key.format'='json','value.format'='json');";

QueryRun::Record s(const std::string& k, int64_t v) {
  return {"s", 0, "{\"k\":\"" + k + "\",\"v\":" + std::to_string(v) + "}"};
}

TEST(RunningAggregate, GivesTheRowsThatChanged) {
  QueryRun run("CREATE TABLE s (k STRING, v BIGINT) WITH ('connector'='kafka','topic'='s','format'='json');" + kUpsert +
               "INSERT INTO o SELECT k, COUNT(*), SUM(v) FROM s WHERE v > 0 GROUP BY k;");
  Rows want = {R"({"k":"a","n":1,"s":1})", R"({"k":"b","n":1,"s":2})", R"({"k":"a","n":2,"s":4})"};
  EXPECT_EQ(run.rows({s("a", 1), s("b", 2), s("b", 0), s("a", 3)}), want);
  EXPECT_EQ(run.rows({s("a", 1), s("b", 2), s("b", 0), s("a", 3)}, 1), want);
}

TEST(RunningAggregate, RecordsThatArriveTogetherGiveOneRowForEachGroup) {
  auto job = compile("CREATE TABLE s (k STRING, v BIGINT) WITH ('connector'='kafka','topic'='s','format'='json');" +
                     kUpsert + "INSERT INTO o SELECT k, COUNT(*), SUM(v) FROM s GROUP BY k;");
  ASSERT_TRUE(job.ok()) << job.error().message();
  JobCore core(std::make_shared<const CompiledJob>(std::move(*job)));
  core.set_partitions(0, std::vector<PartitionProgress>(1));
  ASSERT_TRUE(core.add_records(0, 0, {{0, s("b", 1).value}, {1, s("a", 2).value}, {2, s("b", 3).value}}).ok());
  std::vector<OutputRow> rows = core.take_output();
  ASSERT_EQ(rows.size(), 2u);
  EXPECT_EQ(rows[0].value, R"({"k":"a","n":1,"s":2})");
  EXPECT_EQ(rows[1].value, R"({"k":"b","n":2,"s":4})");
  EXPECT_EQ(rows[1].key, R"({"k":"b"})");
}

std::string error(const std::string& sink, const std::string& query) {
  auto job = compile(source_table("s", "k STRING, v BIGINT") + sink + "INSERT INTO o " + query);
  return job.ok() ? "" : job.error().message();
}

TEST(RunningAggregate, NeedsATableWithAPrimaryKey) {
  EXPECT_NE(error(sink_table("k STRING, n BIGINT"), "SELECT k, COUNT(*) FROM s GROUP BY k").find("only appends"),
            std::string::npos);
  EXPECT_EQ(error(kUpsert, "SELECT k, COUNT(*), SUM(v) FROM s GROUP BY k"), "");
}

const std::string
    kEvents = "CREATE TABLE s (k STRING, v BIGINT) WITH ('connector'='kafka','topic'='s','format'='json');";
const std::vector<QueryRun::Record> kRecords = {s("a", 1), s("b", 2), s("a", 3), s("a", -9), s("c", 0), s("b", 1)};

TEST(RunningAggregate, ARowThatNoLongerFulfilsHavingIsDeleted) {
  QueryRun run(kEvents + kUpsert + "INSERT INTO o SELECT k, COUNT(*), SUM(v) FROM s GROUP BY k HAVING SUM(v) > 1;");
  const Rows want = {R"({"k":"b","n":1,"s":2})", R"({"k":"a","n":2,"s":4})", R"(-{"k":"a"})",
                     R"({"k":"b","n":2,"s":3})"};
  for (size_t every : {0, 1, 2}) EXPECT_EQ(run.rows(kRecords, every), want) << "restart after " << every;
}

TEST(RunningAggregate, GroupsOfGroupsTakeRowsBack) {
  // How many keys have each count.
  QueryRun run(kEvents +
               "CREATE TABLE o (c BIGINT, n BIGINT, hi STRING, PRIMARY KEY (c) NOT ENFORCED) WITH "
               "('connector'='upsert-kafka','topic'='o','key.format'='json','value.format'='json');"
               "INSERT INTO o SELECT c, COUNT(*), MAX(k) FROM (SELECT k, COUNT(*) AS c FROM s GROUP BY k) "
               "GROUP BY c;");
  const Rows want = {R"({"c":1,"n":1,"hi":"a"})",
                     R"({"c":1,"n":2,"hi":"b"})",
                     R"({"c":1,"n":1,"hi":"b"})",
                     R"({"c":2,"n":1,"hi":"a"})",
                     R"(-{"c":2})",
                     R"({"c":3,"n":1,"hi":"a"})",
                     R"({"c":1,"n":2,"hi":"c"})",
                     R"({"c":1,"n":1,"hi":"c"})",
                     R"({"c":2,"n":1,"hi":"b"})"};
  for (size_t every : {0, 1, 4}) EXPECT_EQ(run.rows(kRecords, every), want) << "restart after " << every;
}

TEST(RunningAggregate, DistinctRowsComeOnce) {
  QueryRun run(kEvents +
               "CREATE TABLE o (k STRING, PRIMARY KEY (k) NOT ENFORCED) WITH ('connector'='upsert-kafka',"
               "'topic'='o','key.format'='json','value.format'='json');INSERT INTO o SELECT DISTINCT k FROM s;");
  const Rows want = {R"({"k":"a"})", R"({"k":"b"})", R"({"k":"c"})"};
  for (size_t every : {0, 1}) EXPECT_EQ(run.rows(kRecords, every), want);
}

TEST(RunningAggregate, ResultsOfTheLastWindowsCount) {
  QueryRun run(source_table("s", "k STRING, v BIGINT") + kUpsert +
               "INSERT INTO o SELECT k, SUM(n), SUM(n) FROM (SELECT k, COUNT(*) AS n FROM TABLE(TUMBLE(TABLE s, "
               "DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY window_start, window_end, k) GROUP BY k;");
  auto at = [](int64_t ts) -> QueryRun::Record { return {"s", 0, "{\"ts\":" + std::to_string(ts) + ",\"k\":\"a\"}"}; };
  EXPECT_EQ(run.table({at(1000), at(2000), at(11'000)}), Rows{R"({"k":"a","n":3,"s":3})"});
}

/// Flink takes any primary key: the last of the rows that are left counts.
TEST(RunningAggregate, TheTableMayHaveAnotherKey) {
  QueryRun run(kEvents +
               "CREATE TABLE o (c BIGINT, k STRING, PRIMARY KEY (c) NOT ENFORCED) WITH ('connector'="
               "'upsert-kafka','topic'='o','key.format'='json','value.format'='json');"
               "INSERT INTO o SELECT COUNT(*), k FROM s GROUP BY k;");
  EXPECT_EQ(run.table({s("a", 1), s("b", 2), s("b", 1)}), (Rows{R"({"c":1,"k":"a"})", R"({"c":2,"k":"b"})"}));
}

TEST(RunningAggregate, SaysWhichAggregatesCannotTakeRowsBack) {
  const std::string why = error(kUpsert,
                                "SELECT k, CHAR_LENGTH(LISTAGG(k)), 1 FROM (SELECT k, v, COUNT(*) AS n FROM s GROUP "
                                "BY k, v) GROUP BY k");
  EXPECT_NE(why.find("LISTAGG depends on the order of the rows"), std::string::npos) << why;
}

}  // namespace running_aggregate_test
}  // namespace weir::processor
