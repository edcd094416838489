#include "processor/ops/joins/interval_join.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace interval_join_test {

using Rows = std::vector<std::string>;
using Records = std::vector<QueryRun::Record>;

const std::string kTables = source_table("l", "k STRING, v BIGINT") + source_table("r", "k STRING, w BIGINT") +
                            sink_table("k STRING, v BIGINT, w BIGINT");

std::string join(const std::string& kind,
                 const std::string& time = "l.et BETWEEN r.et - INTERVAL '2' SECOND AND r.et") {
  return kTables + "INSERT INTO o SELECT COALESCE(l.k, r.k), l.v, r.w FROM l " + kind + " JOIN r ON l.k = r.k AND " +
         time + ";";
}

QueryRun::Record l(int64_t ts, const std::string& k, int64_t v, PartitionId p = 0) {
  return {"l", p, "{\"ts\":" + std::to_string(ts) + ",\"k\":" + k + ",\"v\":" + std::to_string(v) + "}"};
}
QueryRun::Record r(int64_t ts, const std::string& k, int64_t w) {
  return {"r", 0, "{\"ts\":" + std::to_string(ts) + ",\"k\":" + k + ",\"w\":" + std::to_string(w) + "}"};
}
std::string row(const std::string& k, const std::string& v, const std::string& w) {
  return "{\"k\":" + k + ",\"v\":" + v + ",\"w\":" + w + "}";
}

const Records kRecords = {l(1000, "\"a\"", 1), l(1500, "\"b\"", 2),  r(3000, "\"a\"", 10), r(3001, "\"a\"", 11),
                          l(3001, "\"a\"", 3), l(3002, "\"a\"", 4),  r(3500, "\"b\"", 12), l(4000, "null", 5),
                          r(4000, "null", 13), r(9000, "\"a\"", 14), l(9000, "\"c\"", 6)};

TEST(IntervalJoin, JoinsTimesWithinBothBounds) {
  Rows want = {row("\"a\"", "1", "10"), row("\"a\"", "3", "11"), row("\"b\"", "2", "12")};
  QueryRun run(join("INNER"));
  EXPECT_EQ(run.rows(kRecords), want);
  for (size_t every : {1, 2, 5}) EXPECT_EQ(run.rows(kRecords, every), want) << "restart after " << every;
}

TEST(IntervalJoin, TheRowsDoNotDependOnTheInterleaving) {
  Records left, right;
  for (const auto& x : kRecords) (x.topic == "r" ? right : left).push_back(x);
  QueryRun run(join("FULL"));
  Rows want = run.rows(kRecords);
  EXPECT_EQ(want.size(), 8u);
  for (size_t every : {0, 1, 4}) {
    Records one = right;
    one.insert(one.end(), left.begin(), left.end());
    EXPECT_EQ(run.rows(one, every), want);
    one = left;
    one.insert(one.end(), right.begin(), right.end());
    EXPECT_EQ(run.rows(one, every), want);
  }
}

TEST(IntervalJoin, ARowWithoutAMatchComesWhenNoneCanFollow) {
  QueryRun run(join("LEFT"));
  EXPECT_EQ(run.rows(kRecords), (Rows{row("\"a\"", "1", "10"), row("\"a\"", "3", "11"), row("\"b\"", "2", "12"),
                                      row("\"a\"", "4", "null"), row("null", "5", "null"), row("\"c\"", "6", "null")}));
}

TEST(IntervalJoin, ReadsTheBoundsFromAnyFormOfTheCondition) {
  Rows want = QueryRun(join("INNER")).rows(kRecords);
  for (const char* time :
       {"r.et >= l.et AND r.et <= l.et + INTERVAL '2' SECOND", "l.et <= r.et AND l.et + INTERVAL '2' SECOND >= r.et"})
    EXPECT_EQ(QueryRun(join("INNER", time)).rows(kRecords), want) << time;
  EXPECT_EQ(QueryRun(join("INNER", "l.et = r.et")).rows(kRecords), Rows{row("\"a\"", "3", "11")});
  // Days are no bounds.
  EXPECT_EQ(QueryRun(join("INNER",
                          "l.et BETWEEN r.et - INTERVAL '2' SECOND AND r.et AND "
                          "CAST(l.et AS DATE) >= CAST(r.et AS DATE)"))
                .rows(kRecords),
            want);
  EXPECT_EQ(QueryRun(join("INNER", "l.et > r.et - INTERVAL '2' SECOND AND l.et < r.et")).rows(kRecords), Rows{});
}

TEST(IntervalJoin, WithoutBoundsItKeepsEveryRowThatWhereLeaves) {
  QueryRun run(kTables + "INSERT INTO o SELECT l.k, l.v, r.w FROM l JOIN r ON l.k = r.k WHERE l.v <> 3 AND w < 12;");
  Rows want = {row("\"a\"", "1", "10"), row("\"a\"", "1", "11"), row("\"a\"", "4", "10"), row("\"a\"", "4", "11")};
  EXPECT_EQ(run.rows(kRecords), want);
  for (size_t every : {1, 4}) EXPECT_EQ(run.rows(kRecords, every), want);
}

/// Nexmark's query 7: the records with the highest price of their window.
TEST(IntervalJoin, JoinsRecordsWithAWindowTheyLieIn) {
  std::string script = kTables +
                       "INSERT INTO o SELECT l.k, l.v, top FROM l JOIN (SELECT MAX(v) AS top, window_end AS we FROM "
                       "TABLE(TUMBLE(TABLE l, DESCRIPTOR(et), INTERVAL '2' SECOND)) GROUP BY window_start, window_end) "
                       "AS m ON l.v = m.top WHERE l.et BETWEEN m.we - INTERVAL '2' SECOND AND m.we;";
  Records records;
  for (const auto& x : kRecords)
    if (x.topic == "l") records.push_back(x);
  EXPECT_EQ(QueryRun(script).rows(records),
            (Rows{row("\"b\"", "2", "2"), row("\"a\"", "4", "4"), row("null", "5", "5"), row("\"c\"", "6", "6")}));
}

/// The same rows for either input first, for the order given, and with restarts.
void expect_in_any_interleaving(const QueryRun& run, const Records& records, const Rows& want) {
  for (const char* first : {"", "l", "r"}) {
    Records order = records;
    std::ranges::stable_partition(order, [first](const auto& record) { return record.topic == first; });
    for (const size_t every : {0, 1}) EXPECT_EQ(run.rows(order, every), want) << first << " first, restarts: " << every;
  }
}

TEST(IntervalJoin, RecordsAtTheWatermarkMeetThoseOfTheirMillisecond) {
  expect_in_any_interleaving(QueryRun(join("FULL", "l.et = r.et")),
                             {l(5, "\"a\"", 1), r(5, "\"b\"", 10), l(5, "\"b\"", 2), r(5, "\"a\"", 11)},
                             {row("\"b\"", "2", "10"), row("\"a\"", "1", "11")});
}

TEST(IntervalJoin, ALateRecordIsKeptWhileAPartnerCanCome) {
  const Records records = {l(5000, "\"a\"", 1), l(4000, "\"b\"", 2),  l(4100, "\"c\"", 3),  l(1000, "\"d\"", 4),
                           r(1000, "\"d\"", 9), r(6000, "\"b\"", 10), r(6101, "\"c\"", 11), l(9000, "\"e\"", 5)};
  expect_in_any_interleaving(QueryRun(join("INNER")), records, {row("\"b\"", "2", "10")});
  expect_in_any_interleaving(QueryRun(join("LEFT")), records,
                             {row("\"d\"", "4", "null"), row("\"b\"", "2", "10"), row("\"c\"", "3", "null"),
                              row("\"a\"", "1", "null"), row("\"e\"", "5", "null")});
}

TEST(IntervalJoin, AWindowBehindItTakesALateRecordUnlessItHasClosed) {
  const QueryRun run(kTables +
                     "CREATE VIEW j AS SELECT l.k, l.v, l.et FROM l LEFT JOIN r ON l.k = r.k AND r.et BETWEEN l.et AND "
                     "l.et + INTERVAL '2' SECOND; INSERT INTO o SELECT MIN(k), SUM(v), COUNT(*) FROM TABLE(TUMBLE("
                     "TABLE j, DESCRIPTOR(et), INTERVAL '1' SECOND)) GROUP BY window_start, window_end;");
  expect_in_any_interleaving(run,
                             {r(0, "\"z\"", 0), l(9000, "\"a\"", 1), l(7999, "\"b\"", 2), l(1000, "\"c\"", 3),
                              r(20000, "\"z\"", 0), l(20000, "\"d\"", 4)},
                             {row("\"b\"", "2", "1"), row("\"a\"", "1", "1"), row("\"d\"", "4", "1")});
}

TEST(IntervalJoin, ForgetsRowsThatNothingCanMatch) {
  QueryRun run(join("INNER"));
  JobCore core(std::make_shared<const CompiledJob>(run.job()));
  for (int i : {0, 1}) core.set_partitions(i, std::vector<PartitionProgress>(1));
  for (int64_t t = 0; t < 100; ++t) {
    ASSERT_TRUE(core.add_records(0, 0, {{t, l(t * 1000, "\"a\"", t).value}}).ok());
    ASSERT_TRUE(core.add_records(1, 0, {{t, r(t * 1000, "\"a\"", t).value}}).ok());
  }
  EXPECT_LT(core.stats().groups, 8);
  EXPECT_EQ(core.take_output().size(), 100u + 99u + 98u);
}

}  // namespace interval_join_test
}  // namespace weir::processor
