// Work on a hot key, counted in calls of stop_if_overdue(): it is linear where it can be, and else can be stopped.
#include <gmock/gmock.h>

#include "base/util/long_step.h"
#include "tests/processor/ops/timed_query.h"

namespace weir::processor {
namespace {

constexpr int kHotRows = 1200;

/// `v` counts down to 0. All rows wait for the end of the input.
uint64_t work_on_hot_key(TimedQuery& query, int rows) {
  const uint64_t before = t_step_checks;
  query.add(TimedQuery::series(rows, [&](int i) { return rows - 1 - i; })).end();
  EXPECT_EQ(query.error, "");
  return t_step_checks - before;
}

/// By how much the work grows with three times the rows.
double growth_of_work(const std::string& sql, int rows, const std::string& last_row = "") {
  TimedQuery small(sql, 2), large(sql, 2);
  const auto more = static_cast<double>(work_on_hot_key(large, rows));
  EXPECT_EQ(large.rows.empty() ? "" : large.rows.back(), last_row) << sql;
  return more / static_cast<double>(work_on_hot_key(small, rows / 3));
}

void expect_linear_work(const std::string& sql, const std::string& last_row) {
  EXPECT_LT(growth_of_work(sql, kHotRows, last_row), 4) << sql;
}

std::string incident_query(const std::string& clauses, const std::string& error = "E.v > 0") {
  return "SELECT * FROM t MATCH_RECOGNIZE (PARTITION BY k ORDER BY et MEASURES COUNT(E.v) AS n, MAX(E.v) AS m " +
         clauses + " DEFINE E AS " + error + ", OK AS OK.v = 0)";
}

TEST(LongSteps, APatternOverALongIncidentIsLinear) {
  const std::string skip = "AFTER MATCH SKIP PAST LAST ROW ", whole = R"({"k":0,"n":1199,"m":1199})";
  expect_linear_work(incident_query(skip + "PATTERN (E{3,} OK) WITHIN INTERVAL '10' MINUTE"), whole);
  expect_linear_work(incident_query(skip + "PATTERN (E{3,} OK) WITHIN INTERVAL '1' SECOND"),
                     R"({"k":0,"n":999,"m":999})");
  expect_linear_work(incident_query(skip + "PATTERN (E{1,5000}? OK)", "LAST(E.v, 1) IS NULL OR E.v < LAST(E.v, 1)"),
                     whole);
  expect_linear_work(incident_query("PATTERN (E{3,} OK)"), R"({"k":0,"n":3,"m":3})");
}

TEST(LongSteps, AnAggregateInDefineTakesEachRowOnceForEachRun) {
  EXPECT_NEAR(growth_of_work(incident_query("PATTERN (E+ OK)", "AVG(E.v) >= 0"), 150), 9, 1);
}

TEST(LongSteps, WindowsThatWaitInLargeNumbersAreLinear) {
  const auto windows = [](const char* kind, const char* intervals) {
    return fmt::format(
        "SELECT COUNT(*) AS n FROM TABLE({}(TABLE t, DESCRIPTOR(et), INTERVAL '0.001' SECOND{})) WHERE MOD(v, 2) = 0 "
        "GROUP BY window_start, window_end",
        kind, intervals);
  };
  expect_linear_work(windows("TUMBLE", ""), R"({"n":1})");
  expect_linear_work(windows("HOP", ", INTERVAL '0.002' SECOND"), R"({"n":1})");
  expect_linear_work(windows("SESSION", ""), R"({"n":1})");
}

TEST(LongSteps, CumulateFoldsItsPanesAndStillTakesLateRows) {
  TimedQuery q(
      "SELECT COUNT(*) AS n, COUNT(DISTINCT v) AS d FROM TABLE(CUMULATE(TABLE t, DESCRIPTOR(et), INTERVAL '0.001' "
      "SECOND, INTERVAL '0.5' SECOND)) GROUP BY window_start, window_end");
  q.add(TimedQuery::series(400, [](int i) { return i / 2; }));
  EXPECT_LT(q.core->stats().groups, 130);
  q.restart().add({{0, -1}}).end();
  ASSERT_EQ(q.rows.size(), 500U);
  for (size_t i = 0; i < 400; ++i) ASSERT_EQ(q.rows[i], fmt::format(R"({{"n":{},"d":{}}})", i + 1, i / 2 + 1));
  EXPECT_EQ(q.rows.back(), R"({"n":401,"d":201})");
}

TEST(LongSteps, DistinctValuesOfALongFrameAreCountedOnce) {
  const std::string
      over = "SELECT COUNT(DISTINCT v * 100000) OVER w AS d, SUM(v) OVER w AS n FROM t WINDOW w AS (ORDER BY et";
  expect_linear_work(over + ")", R"({"d":1200,"n":719400})");
  TimedQuery q(over + " RANGE BETWEEN INTERVAL '1' SECOND PRECEDING AND CURRENT ROW)");
  const uint64_t before = t_step_checks;
  q.add(TimedQuery::series(kHotRows, [](int i) { return i / 2; })).restart().add({{2196, 599}});
  EXPECT_LT(t_step_checks - before, 50U * kHotRows);
  EXPECT_EQ(q.rows.at(kHotRows - 1), R"({"d":501,"n":349599})");
  EXPECT_EQ(q.rows.back(), R"({"d":2,"n":2993})");
}

TEST(LongSteps, AnIntervalJoinLooksOnlyAtItsInterval) {
  expect_linear_work(
      "SELECT b.v FROM t a JOIN t b ON a.k = b.k AND a.et BETWEEN b.et + INTERVAL '1' SECOND AND b.et + INTERVAL '1' "
      "SECOND",
      R"({"v":1000})");
}

TEST(LongSteps, AJoinThatMatchesNothingCanBeStoppedAtEachPair) {
  EXPECT_GT(growth_of_work("SELECT a.v FROM t a LEFT JOIN t b ON a.k = b.k AND a.v + b.v < 0 WHERE b.v > 0", 150), 8);
}

TEST(LongSteps, AStepThatGivesNoRowsEndsWhenItIsOverdue) {
  TimedQuery q(incident_query("PATTERN (E+ OK)", "AVG(E.v) < 15"), 2);
  q.add(TimedQuery::series(100, [](int) { return 10; }));
  const std::atomic<bool> overdue = true;
  t_step_overdue = &overdue;
  EXPECT_THROW(q.end(), std::runtime_error);
  t_step_overdue = nullptr;
}

TEST(LongSteps, RowsBehindAFailingOneDoNotOverrunTheirBatch) {
  const std::string windows = "(SELECT * FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '1' MINUTE)))";
  for (const std::string& from :
       {windows + " a JOIN " + windows +
            " b ON a.k = b.k AND a.window_start = b.window_start AND a.window_end = b.window_end",
        std::string("t a JOIN t b ON a.k = b.k AND a.et BETWEEN b.et - INTERVAL '1' MINUTE AND b.et"),
        "(SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY v) AS n FROM " + windows +
            ") a WHERE n < 9000"}) {
    TimedQuery q("SELECT 1 / a.v FROM " + from, 2);
    EXPECT_THAT(q.add(std::vector<TimedQuery::Record>(5000, {1, 0})).end().error,
                testing::HasSubstr("division by zero"))
        << from;
  }
}

TEST(LongSteps, FunctionsThatSearchAgainAndAgainCanBeStopped) {
  for (const char* call : {"x LIKE '%aab'", "REGEXP_COUNT(x, 'a*b|a')", "INSTR(x, 'b', -1)", "INSTR(x, 'a', 1, 999)",
                           "TRANSLATE(x, 'b', 'c')", "BTRIM(x, 'a')", "ARRAY_DISTINCT(SPLIT(x, ''))"}) {
    TimedQuery q(fmt::format("SELECT {} FROM (SELECT REPEAT('a', v + 500) AS x FROM t)", call));
    EXPECT_GT(work_on_hot_key(q, 1), 490U) << call;
  }
}

TEST(LongSteps, ALongTextIsFoundInALongerOne) {
  TimedQuery q(
      "SELECT LOCATE(REPEAT('a', v) || 'b', x, 2) AS a, LOCATE(REPEAT('a', v) || 'c', x) AS b FROM (SELECT v, "
      "REPEAT('a', 3 * v) || 'b' AS x FROM t)");
  EXPECT_THAT(q.add({{0, 100}}).rows, testing::ElementsAre(R"({"a":201,"b":0})"));
}

TEST(LongSteps, ARegularExpressionThatCouldNotBeStoppedFailsItsRow) {
  const auto run = [](const char* call) {
    TimedQuery q(fmt::format("SELECT {} AS r FROM (SELECT REPEAT(REPEAT('a', 1000), v) AS x FROM t)", call));
    return q.add({{0, 500}}).error.empty() ? q.rows.at(0) : q.error;
  };
  EXPECT_EQ(run("REGEXP(x, 'b{1000}')"), R"({"r":false})");
  EXPECT_THAT(run("REGEXP(x, REPEAT('[ab]{1000}', 5) || 'c')"), testing::HasSubstr("could take too long"));
  EXPECT_THAT(run("REGEXP_EXTRACT(x, '(a*)|' || REPEAT('b{1000}', 5), 1)"), testing::HasSubstr("could take too long"));
}

}  // namespace
}  // namespace weir::processor
