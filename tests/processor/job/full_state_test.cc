#include <gtest/gtest.h>

#include <algorithm>

#include "tests/processor/job/job_world.h"
#include "tests/processor/live_script.h"

namespace weir::processor {
namespace {

constexpr const char* kLittleMemory = "SET 'weir.job.state.bytes.max' = '8 kb';";

std::vector<LiveScript::Record> keys_with_value(int count, int first_value) {
  std::vector<LiveScript::Record> out;
  out.reserve(static_cast<size_t>(count));
  for (int k = 0; k < count; ++k) out.push_back({k, first_value + k});
  return out;
}

TEST(FullState, FailsEveryOperatorAndGivesNoRow) {
  const std::string tumble = "TABLE(TUMBLE(TABLE a, DESCRIPTOR(et), INTERVAL '1' HOUR))";
  const std::string by_window = " GROUP BY window_start, window_end, k";
  auto first = [](const std::string& over, const std::string& from) {
    return "SELECT k, v FROM (SELECT *, ROW_NUMBER() OVER (" + over + ") AS n FROM " + from + ") WHERE n = 1";
  };
  const std::vector<std::pair<std::string, std::string>> queries = {
      {"a", "SELECT k, COUNT(*) FROM a GROUP BY k"},
      {"a", "SELECT 1, CHAR_LENGTH(LISTAGG(REPEAT(CAST(k AS STRING), 9))) FROM a"},
      {"a", "SELECT k, COUNT(*) FROM " + tumble + by_window},
      {"a",
       "SELECT k, COUNT(*) FROM TABLE(SESSION(TABLE a PARTITION BY k, DESCRIPTOR(et), INTERVAL '1' HOUR))" + by_window},
      {"a", first("PARTITION BY k ORDER BY pt", "a")},
      {"a", first("PARTITION BY k ORDER BY v", "a")},
      {"a", first("PARTITION BY window_start, window_end, k ORDER BY v", tumble)},
      {"a", "SELECT k, SUM(v) OVER (PARTITION BY k ORDER BY et ROWS 5 PRECEDING) FROM a"},
      {"a", "SELECT a.k, b.v FROM a LEFT JOIN b ON a.k = b.k"},
      {"a", "SELECT a.k, b.v FROM a JOIN b ON a.k = b.k AND a.et BETWEEN b.et AND b.et + INTERVAL '1' HOUR"},
      {"u", "SELECT a.k, u.v FROM a JOIN u FOR SYSTEM_TIME AS OF a.et ON a.k = u.k"},
      {"u", "SELECT k, v FROM u WHERE v >= 0"}};
  for (const auto& [table, query] : queries) {
    LiveScript s(kLittleMemory, "x", query);
    const Status added = s.try_add(table, keys_with_value(1000, 0));
    ASSERT_EQ(added.code(), ErrorCode::limit_reached) << query;
    EXPECT_NE(added.error().detail.find("8192 bytes of 'weir.job.state.bytes.max'"), std::string::npos);
    EXPECT_EQ(s.rows(), LiveScript::Rows{}) << query;
  }
}

TEST(FullState, CountsTheOpenRunsOfAPattern) {
  LiveScript s(kLittleMemory, "",
               "SELECT * FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY et MEASURES B.v AS v PATTERN (A+ B) "
               "DEFINE A AS v = 0)");
  Status added;
  int records = 0;
  for (; records < 1000 && added; ++records) added = s.try_add("a", {{1, 0}});
  EXPECT_EQ(added.code(), ErrorCode::limit_reached);
  EXPECT_GT(records, 30);
}

TEST(FullState, EmptiedGroupsAreFreed) {
  LiveScript s(kLittleMemory, "x", "SELECT v, MAX(k) FROM u GROUP BY v");
  s.restarts = false;
  for (int turn = 0; turn < 200; ++turn) s.add("u", keys_with_value(10, 10 * turn));
  EXPECT_EQ(s.rows().size(), 10U);
  EXPECT_EQ(s.rows().at(0), "1990 0");
  EXPECT_EQ(s.stats().groups, 20) << "10 rows and their 10 groups";
}

TEST(FullState, TheLastRowsAsTheyComeNeedNoRoom) {
  LiveScript s(
      kLittleMemory, "x",
      "SELECT k, v FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY pt DESC) AS n FROM a) WHERE n = 1");
  s.add("a", keys_with_value(1000, 0)).add("a", keys_with_value(1000, 5));
  const LiveScript::Rows rows = s.rows();
  ASSERT_EQ(rows.size(), 1000U);
  for (const std::string& row : rows)
    EXPECT_EQ(row, std::to_string(std::stoi(row)) + " " + std::to_string(std::stoi(row) + 5));
  EXPECT_LE(s.stats().state_bytes, 8192);
}

TEST(FullState, TheJobResumesFromItsCheckpointWithMoreMemory) {
  std::vector<std::string> records = {record(0, 0), record(20'000, 0)};
  for (int64_t key = 0; key < 200; ++key) records.push_back(record(20'000, key));
  records.push_back(record(40'000, 0));
  World roomy({records});
  roomy.start();
  ASSERT_EQ(roomy.rows().size(), 201U);

  World w({{records[0], records[1]}});
  JobRunnerOptions little;
  little.core.state_bytes_max = 4096;
  w.start(little);
  w.arrive({records.begin() + 2, records.end()});
  EXPECT_EQ(w.info().state, JobState::failed);
  EXPECT_TRUE(w.info().state_full);
  EXPECT_EQ(w.rows().size(), 1U);
  w.start();
  EXPECT_EQ(w.rows(), roomy.rows());
  EXPECT_EQ(w.sequences(), count_to(201));
}

}  // namespace
}  // namespace weir::processor
