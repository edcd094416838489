// Timers that were set before a checkpoint go off after the restore, although their operator gets no further row.
#include <gmock/gmock.h>

#include "tests/processor/ops/timed_query.h"

namespace weir::processor {
namespace {

/// With and without a restore, time alone has to give as many rows and free as much state, each at the same moment.
void expect_restored_timers(const std::string& query, size_t rows) {
  SCOPED_TRACE(query);
  TimedQuery running(query), restored(query);
  for (TimedQuery* q : {&running, &restored}) q->set_clock(1000).add({{1000, 1}, {1100, 2}, {1200, 3}});
  restored.restart();
  const size_t rows_before = restored.rows.size();
  const int64_t groups_before = restored.core->stats().groups;
  for (int now = 1500; now <= 9000; now += 500) {
    for (TimedQuery* q : {&running, &restored}) q->set_clock(now).add({{now, 0, -1}});
    ASSERT_EQ(restored.rows, running.rows) << now;
    ASSERT_EQ(restored.core->stats().groups, running.core->stats().groups) << now;
  }
  EXPECT_EQ(restored.error, "");
  EXPECT_EQ(restored.rows.size() - rows_before, rows);
  EXPECT_TRUE(rows > 0 || restored.core->stats().groups < groups_before);
}

constexpr const char* kTwoSecondWindows = "TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '2' SECOND))";
/// Its rows wait two seconds for the watermark.
const std::string kDelayedView = source_table("slow", "k INT, v INT", "2") +
                                 "CREATE VIEW d AS SELECT * FROM slow WHERE k >= 0;";

TEST(RestoredTimers, WithinReleasesAMatchThatAnEarlierRunHoldsBack) {
  for (const char* time : {"et", "pt"})
    expect_restored_timers(fmt::format("SELECT * FROM t MATCH_RECOGNIZE (ORDER BY {} MEASURES A.v AS a PATTERN (A B*? "
                                       "C) WITHIN INTERVAL '2' SECOND DEFINE C AS A.v = 2)",
                                       time),
                           1);
}

TEST(RestoredTimers, WithinFreesRuns) {
  expect_restored_timers(
      "SELECT * FROM t MATCH_RECOGNIZE (ORDER BY et MEASURES A.v AS a PATTERN (A+ B) WITHIN INTERVAL '2' SECOND DEFINE "
      "A AS v > 0)",
      0);
}

TEST(RestoredTimers, WindowsClose) {
  for (const char* time : {"et", "pt"}) {
    for (const auto& [window, more, rows] : {std::tuple("TUMBLE", "", 1U),
                                             {"SESSION", "", 1U},
                                             {"HOP", ", INTERVAL '4' SECOND", 2U},
                                             {"CUMULATE", ", INTERVAL '6' SECOND", 3U}})
      expect_restored_timers(fmt::format("SELECT COUNT(*) FROM TABLE({}(TABLE t, DESCRIPTOR({}), INTERVAL '2' "
                                         "SECOND{})) GROUP BY window_start, window_end",
                                         window, time, more),
                             rows);
  }
}

TEST(RestoredTimers, QueriesOverWindowsClose) {
  expect_restored_timers(fmt::format("SELECT v FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, "
                                     "window_end ORDER BY v) AS n FROM {}) WHERE n <= 2",
                                     kTwoSecondWindows),
                         2);
  expect_restored_timers(fmt::format("SELECT a.v FROM (SELECT * FROM {0}) a JOIN (SELECT * FROM {0}) b ON a.v = b.v "
                                     "AND a.window_start = b.window_start AND a.window_end = b.window_end",
                                     kTwoSecondWindows),
                         3);
  expect_restored_timers(fmt::format("SELECT COUNT(*) FROM (SELECT window_start, window_end FROM {0} UNION ALL SELECT "
                                     "window_start, window_end FROM {0}) GROUP BY window_start, window_end",
                                     kTwoSecondWindows),
                         1);
}

TEST(RestoredTimers, IntervalJoinsEndTheirRows) {
  for (const auto& [kind, rows] : {std::pair("INNER", 0U), {"LEFT", 3U}, {"FULL", 6U}})
    expect_restored_timers(fmt::format("SELECT a.v FROM t a {} JOIN t b ON a.v = b.k AND a.et BETWEEN b.et - INTERVAL "
                                       "'2' SECOND AND b.et + INTERVAL '2' SECOND",
                                       kind),
                           rows);
}

TEST(RestoredTimers, ARangeFreesItsFrame) {
  expect_restored_timers(
      "SELECT SUM(v) OVER (ORDER BY et RANGE BETWEEN INTERVAL '2' SECOND PRECEDING AND CURRENT ROW) FROM t", 0);
}

TEST(RestoredTimers, RowsThatWaitForTheWatermarkAreReleased) {
  for (const char* query :
       {"SELECT et FROM d ORDER BY et", "SELECT SUM(v) OVER (ORDER BY et) FROM d",
        "SELECT v FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY v ORDER BY et) AS n FROM d) WHERE n = 1",
        "SELECT COUNT(*) FROM TABLE(TUMBLE_ROWS(TABLE d, DESCRIPTOR(et), 1)) GROUP BY window_start, window_end",
        "SELECT * FROM d MATCH_RECOGNIZE (ORDER BY et MEASURES A.v AS a PATTERN (A) DEFINE A AS v > 0)",
        "SELECT a.v FROM d a JOIN t b ON a.v = b.v AND a.et BETWEEN b.et AND b.et + INTERVAL '1' SECOND"})
    expect_restored_timers(kDelayedView + query, 3);
  expect_restored_timers(
      kDelayedView +
          "CREATE VIEW versions AS SELECT k, v, et FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY et DESC) "
          "AS n FROM s) WHERE n = 1; SELECT r.v FROM d JOIN versions FOR SYSTEM_TIME AS OF d.et AS r ON d.k = r.k",
      3);
}

}  // namespace
}  // namespace weir::processor
