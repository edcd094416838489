// The rows of a job do not depend on how many records it reads at once.
#include <gtest/gtest.h>

#include "base/util/rng.h"
#include "tests/processor/ops/timed_query.h"

namespace weir::processor {
namespace {

using Rows = std::vector<std::string>;
using Records = std::vector<TimedQuery::Record>;

const std::string kTwice = "SELECT k, v, et FROM t UNION ALL SELECT 1 - k, -v, et FROM t";
const std::string kFirstOfEach = "SELECT k, v, et FROM t QUALIFY ROW_NUMBER() OVER (PARTITION BY v ORDER BY et) = 1";
const std::string kSessions =
    "SELECT k, COUNT(*) AS n, window_time AS ended FROM TABLE(SESSION(TABLE a PARTITION BY k, DESCRIPTOR(et), "
    "INTERVAL '1' SECOND)) GROUP BY window_start, window_end, window_time, k";
const std::string kSessionsInAnHour = "SELECT k, COUNT(*) AS sessions, SUM(n) AS n FROM TABLE(TUMBLE((" + kSessions +
                                      "), DESCRIPTOR(ended), INTERVAL '1' HOUR)) GROUP BY window_start, window_end, k";

/// The rows of `second` over the view `a`, which is `first`.
Rows read_in_batches(const std::string& first, const std::string& second, const Records& records, int64_t batch,
                     bool restarts = false) {
  TimedQuery query("CREATE VIEW a AS " + first + ";\n" + second);
  for (int64_t from = 0; from < std::ssize(records); from += batch) {
    query.add({records.begin() + from, records.begin() + std::min(from + batch, std::ssize(records))});
    if (restarts) query.restart();
  }
  EXPECT_EQ(query.end().error, "");
  return query.rows;
}

/// Times are whole seconds, often equal and sometimes late. The watermark also stops a millisecond off them.
Records records_with_ties(uint64_t seed) {
  SplitMix64 random(seed);
  Records out;
  for (int second = 5, v = 1; v <= 40; ++v) {
    second += static_cast<int>(random.below(2));
    const int late = random.chance(1, 8) ? static_cast<int>(random.below(4)) : 0;
    out.push_back({(second + 1 - late) * 1000, v, static_cast<int>(random.below(2))});
    if (random.chance(1, 3)) out.push_back({(++second + 1) * 1000 + static_cast<int>(random.below(3)) - 1, 0, -1});
  }
  return out;
}

TEST(Reading, ALimitedOverTakesThePunctualRowsOfBothBranchesOfAUnion) {
  const std::string sums =
      "SELECT v, SUM(v) OVER (PARTITION BY k ORDER BY et RANGE BETWEEN INTERVAL '1' HOUR PRECEDING AND CURRENT ROW) "
      "AS s FROM a";
  EXPECT_EQ(read_in_batches(kTwice, sums, {{1000, 1, 0}, {2000, 2, 1}, {3000, 4, 0}}, 3),
            (Rows{R"({"v":1,"s":1})", R"({"v":-1,"s":-1})", R"({"v":-2,"s":-1})", R"({"v":2,"s":1})",
                  R"({"v":4,"s":3})", R"({"v":-4,"s":-3})"}));
}

TEST(Reading, TheBranchesOfAUnionKeepTheOrderOfTheRecords) {
  const std::string list =
      "SELECT LISTAGG(CAST(v AS STRING)) AS l FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(et), INTERVAL '1' HOUR)) "
      "GROUP BY window_start, window_end";
  EXPECT_EQ(read_in_batches(kTwice, list, {{1, 1}, {2, 2}, {3, 3}}, 3), Rows{R"({"l":"1,-1,2,-2,3,-3"})"});
  // More rows than a batch holds.
  const Records many = TimedQuery::series(2100, [](int i) { return i; });
  EXPECT_EQ(read_in_batches(kTwice, list, many, 2100), read_in_batches(kTwice, list, many, 100));
}

TEST(Reading, ARecordThatIsLateBehindAUnionIsReported) {
  const QueryRun run(source_table("t", "k INT, v INT") + sink_table("v INT") + "INSERT INTO o SELECT SUM(v) OVER " +
                     "(ORDER BY et) FROM (" + kTwice + ");");
  JobCore core(std::make_shared<const CompiledJob>(run.job()), {.keep_late = true});
  core.set_partitions(0, std::vector<PartitionProgress>(1));
  ASSERT_TRUE(core.add_records(0, 0, {{0, R"({"ts":5})"}, {1, R"({"ts":1})"}, {2, R"({"ts":9})"}}).ok());
  const std::vector<LateRow> late = core.take_late();
  ASSERT_EQ(late.size(), 1U);
  EXPECT_EQ(late[0].offset, 1);
}

TEST(Reading, ARowThatIsReleasedAtTheEndOfASessionExtendsIt) {
  const Records records = {{1000, 1}, {2000, 2}, {3000, 3}, {4001, 4}};
  for (const int64_t batch : {1, 4})
    EXPECT_EQ(read_in_batches(kFirstOfEach, kSessionsInAnHour, records, batch), Rows{R"({"k":0,"sessions":2,"n":4})"});
}

TEST(Reading, NoPairOfStepsDependsOnTheBatches) {
  const std::string tumble = "FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '1' SECOND))";
  const std::string
      range = "OVER (PARTITION BY k ORDER BY et RANGE BETWEEN INTERVAL '1' SECOND PRECEDING AND CURRENT ROW)";
  const std::vector<std::string> firsts = {
      kTwice,
      "SELECT k, v, et FROM t WHERE v > 9 UNION ALL SELECT k, x, et FROM t CROSS JOIN UNNEST(ARRAY[v, -v]) AS u(x)",
      kFirstOfEach,
      "SELECT k, SUM(v) " + range + " AS v, et FROM t",
      "SELECT k, SUM(v) AS v, window_time AS et " + tumble + " GROUP BY window_start, window_end, window_time, k",
      "SELECT l.k, r.v, l.et FROM t l JOIN t r ON l.k = r.k AND l.et BETWEEN r.et - INTERVAL '1' SECOND AND r.et"};
  const std::vector<std::string> seconds = {
      kSessions,
      kSessionsInAnHour,
      "SELECT v, SUM(v) " + range + " FROM a",
      "SELECT v, LAG(v) OVER (PARTITION BY k ORDER BY et) FROM a",
      "SELECT v FROM a QUALIFY ROW_NUMBER() OVER (PARTITION BY k, et ORDER BY et) = 1",
      ("SELECT LAST_VALUE(v) FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(et), INTERVAL '2' SECOND)) GROUP BY window_start, "
       "window_end, k"),
      "SELECT l.v AS l, r.v AS r FROM a l JOIN a r ON l.k = r.k AND l.et BETWEEN r.et AND r.et + INTERVAL '1' SECOND",
      ("SELECT * FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY et MEASURES x.v AS xv, y.v AS yv PATTERN (x y) DEFINE "
       "y AS y.v < x.v)")};
  uint64_t seed = 0;
  for (const std::string& first : firsts) {
    for (const std::string& second : seconds) {
      SCOPED_TRACE(::testing::Message() << first << "\n" << second);
      const Records records = records_with_ties(++seed);
      const Rows one_by_one = read_in_batches(first, second, records, 1);
      EXPECT_EQ(read_in_batches(first, second, records, 1000), one_by_one);
      EXPECT_EQ(read_in_batches(first, second, records, 7, true), one_by_one);
    }
  }
}

}  // namespace
}  // namespace weir::processor
