#include "processor/ops/windows/window_rank.h"

#include <gtest/gtest.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace window_rank_test {

using Rows = std::vector<std::string>;
using Records = std::vector<QueryRun::Record>;

const std::string kTables = source_table("s", "k STRING, v BIGINT") +
                            sink_table("e TIMESTAMP(3), k STRING, v BIGINT, n BIGINT");

QueryRun::Record s(int64_t ts, const std::string& k, const std::string& v, PartitionId partition = 0) {
  return {"s", partition, "{\"ts\":" + std::to_string(ts) + ",\"k\":\"" + k + "\",\"v\":" + v + "}"};
}

std::string top(const std::string& order, const std::string& where, const std::string& partition = "") {
  return kTables + "INSERT INTO o SELECT window_end, k, v, rn FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY " +
         partition + "window_start, window_end ORDER BY " + order +
         ") AS rn FROM TABLE(TUMBLE(TABLE s, DESCRIPTOR(et), INTERVAL '10' SECOND))) WHERE " + where + ";";
}

const Records kRecords = {s(1, "a", "5"), s(2, "b", "7"), s(3, "a", "null"),
                          s(4, "b", "7"), s(5, "c", "6"), s(11000, "a", "1")};

TEST(WindowRank, TopNOfAWindow) {
  Rows want = {R"({"e":"1970-01-01 00:00:10","k":"b","v":7,"n":1})",
               R"({"e":"1970-01-01 00:00:10","k":"b","v":7,"n":2})",
               R"({"e":"1970-01-01 00:00:20","k":"a","v":1,"n":1})"};
  QueryRun run(top("v DESC", "rn <= 2"));
  EXPECT_EQ(run.rows(kRecords), want);
  for (size_t every : {1, 4}) EXPECT_EQ(run.rows(kRecords, every), want);
}

TEST(WindowRank, NullIsTheLowestValueUnlessTheOrderSaysOtherwise) {
  EXPECT_EQ(QueryRun(top("v", "rn = 1")).rows(kRecords)[0], R"({"e":"1970-01-01 00:00:10","k":"a","v":null,"n":1})");
  EXPECT_EQ(QueryRun(top("v NULLS LAST", "rn < 2")).rows(kRecords)[0],
            R"({"e":"1970-01-01 00:00:10","k":"a","v":5,"n":1})");
  EXPECT_EQ(QueryRun(top("v DESC NULLS FIRST", "rn < 2")).rows(kRecords)[0],
            R"({"e":"1970-01-01 00:00:10","k":"a","v":null,"n":1})");
}

TEST(WindowRank, TakesTheLastOfTheNewestRows) {
  Records records = {s(1, "a", "1"), s(9, "a", "2"), s(9, "b", "3"), s(5, "a", "4"), s(11000, "a", "5")};
  const std::string first = R"({"e":"1970-01-01 00:00:10","k":"b","v":3,"n":1})";
  for (size_t every : {0, 1, 2}) EXPECT_EQ(QueryRun(top("et DESC", "rn = 1")).rows(records, every)[0], first);
  EXPECT_EQ(QueryRun(top("et DESC", "rn <= 2")).rows(records)[0], R"({"e":"1970-01-01 00:00:10","k":"a","v":2,"n":1})");
  EXPECT_EQ(QueryRun(top("v - v DESC", "rn = 1")).rows(records)[0],
            R"({"e":"1970-01-01 00:00:10","k":"a","v":1,"n":1})")
      << "only for event time";
  EXPECT_EQ(QueryRun(top("PROCTIME()", "rn = 1")).rows(records)[0],
            R"({"e":"1970-01-01 00:00:10","k":"a","v":1,"n":1})");
  EXPECT_EQ(QueryRun(top("PROCTIME() DESC", "rn = 1")).rows(records)[0],
            R"({"e":"1970-01-01 00:00:10","k":"a","v":4,"n":1})");
  EXPECT_FALSE(compile(top("PROCTIME() DESC", "rn <= 2")).ok());
  records.clear();  // so many that the window is trimmed
  for (int i = 0; i < 10000; ++i) records.push_back(s(7, "a", std::to_string(i)));
  EXPECT_EQ(QueryRun(top("et DESC", "rn = 1")).rows(records)[0],
            R"({"e":"1970-01-01 00:00:10","k":"a","v":9999,"n":1})");
}

TEST(WindowRank, NumbersEachPartitionByItself) {
  EXPECT_EQ(
      QueryRun(top("v DESC, et", "rn = 1", "k, ")).rows(kRecords),
      (Rows{R"({"e":"1970-01-01 00:00:10","k":"a","v":5,"n":1})", R"({"e":"1970-01-01 00:00:10","k":"b","v":7,"n":1})",
            R"({"e":"1970-01-01 00:00:10","k":"c","v":6,"n":1})",
            R"({"e":"1970-01-01 00:00:20","k":"a","v":1,"n":1})"}));
}

TEST(WindowRank, KeepsOnlyWhatCanStillBeAmongTheFirst) {
  Records many;
  for (int i = 0; i < 20'000; ++i) many.push_back(s(1, "k" + std::to_string(i), std::to_string((i * 7919) % 20'011)));
  QueryRun run(top("v DESC", "rn <= 3"));
  Rows want = run.rows(many);
  ASSERT_EQ(want.size(), 3u);
  EXPECT_NE(want[0].find("\"v\":20010"), std::string::npos);
  JobCore core(std::make_shared<const CompiledJob>(run.job()));
  core.set_partitions(0, std::vector<PartitionProgress>(1));
  Offset next = 0;
  for (const auto& r : many) ASSERT_TRUE(core.add_records(0, 0, {{next++, r.value}}).ok());
  EXPECT_LT(core.stats().groups, 5000);
}

TEST(WindowRank, TopNOfAggregatesAndTheWindowsAfterIt) {
  std::string script =
      kTables +
      "CREATE VIEW counts AS SELECT k, COUNT(*) AS c, window_start, window_end, window_time FROM TABLE(TUMBLE(TABLE s, "
      "DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY k, window_start, window_end;"
      "INSERT INTO o SELECT window_end, MAX(k), SUM(c), COUNT(*) FROM TABLE(TUMBLE(TABLE counts, "
      "DESCRIPTOR(window_time), INTERVAL '1' MINUTE)) GROUP BY window_start, window_end;";
  EXPECT_EQ(QueryRun(script).rows(kRecords), Rows{R"({"e":"1970-01-01 00:01:00","k":"c","v":6,"n":4})"});
}

TEST(WindowRank, RowsOfAWindowAreGroupedOnceMore) {
  std::string
      script = kTables +
               "INSERT INTO o SELECT we, MAX(k), MAX(c), COUNT(*) FROM (SELECT k, COUNT(*) AS c, window_start AS ws, "
               "window_end AS we FROM TABLE(HOP(TABLE s, DESCRIPTOR(et), INTERVAL '5' SECOND, INTERVAL '10' SECOND)) "
               "GROUP BY k, window_start, window_end) GROUP BY ws, we;";
  EXPECT_EQ(QueryRun(script).rows(kRecords), (Rows{R"({"e":"1970-01-01 00:00:05","k":"c","v":2,"n":3})",
                                                   R"({"e":"1970-01-01 00:00:10","k":"c","v":2,"n":3})",
                                                   R"({"e":"1970-01-01 00:00:15","k":"a","v":1,"n":1})",
                                                   R"({"e":"1970-01-01 00:00:20","k":"a","v":1,"n":1})"}));
}

TEST(WindowRank, UnionAllFeedsOneWindow) {
  std::string script = kTables + source_table("t", "k STRING, v BIGINT") +
                       "CREATE VIEW u AS SELECT et, k, v FROM s UNION ALL SELECT et, k, v * 10 FROM t;"
                       "INSERT INTO o SELECT window_end, k, SUM(v), COUNT(*) FROM TABLE(TUMBLE(TABLE u, "
                       "DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY window_start, window_end, k;";
  Records records = {s(1, "a", "1"), {"t", 0, R"({"ts":2,"k":"a","v":2})"}, s(3, "b", "3")};
  EXPECT_EQ(QueryRun(script).rows(records), (Rows{R"({"e":"1970-01-01 00:00:10","k":"a","v":21,"n":2})",
                                                  R"({"e":"1970-01-01 00:00:10","k":"b","v":3,"n":1})"}));
}

TEST(WindowRank, DistinctRowsOfAWindow) {
  std::string script = kTables +
                       "INSERT INTO o (e, k) SELECT DISTINCT window_end, k FROM (SELECT window_start AS ws, "
                       "window_end, k FROM TABLE(TUMBLE(TABLE s, DESCRIPTOR(et), INTERVAL '10' SECOND)))";
  EXPECT_FALSE(compile(script).ok());
  script = kTables +
           "INSERT INTO o (e, k) SELECT we, k FROM (SELECT DISTINCT k, window_start AS ws, window_end AS we "
           "FROM TABLE(TUMBLE(TABLE s, DESCRIPTOR(et), INTERVAL '10' SECOND)));";
  EXPECT_EQ(QueryRun(script).rows(kRecords), (Rows{R"({"e":"1970-01-01 00:00:10","k":"a","v":null,"n":null})",
                                                   R"({"e":"1970-01-01 00:00:10","k":"b","v":null,"n":null})",
                                                   R"({"e":"1970-01-01 00:00:10","k":"c","v":null,"n":null})",
                                                   R"({"e":"1970-01-01 00:00:20","k":"a","v":null,"n":null})"}));
}

TEST(WindowRank, WithoutAWindowTheRowsChange) {
  auto job = compile(kTables +
                     "INSERT INTO o SELECT et, k, v, rn FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k "
                     "ORDER BY v) AS rn FROM s) WHERE rn = 1;");
  ASSERT_FALSE(job.ok());
  EXPECT_NE(job.error().message().find("only appends"), std::string::npos);
}

}  // namespace window_rank_test
}  // namespace weir::processor
