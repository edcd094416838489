#include <gmock/gmock.h>

#include <random>

#include "tests/processor/ops/timed_query.h"

namespace weir::processor {
namespace {

/// Each condition ends with `more`.
std::string random_pattern(uint32_t seed, const std::string& more) {
  std::mt19937 random(seed);
  const auto pick = [&](const std::vector<std::string>& all) { return all[random() % all.size()]; };
  std::string out =
      "SELECT * FROM t MATCH_RECOGNIZE (ORDER BY et MEASURES FIRST(A.ts) AS a, SUM(B.v) AS b, C.ts AS c AFTER MATCH "
      "SKIP ";
  out += pick({"PAST LAST ROW", "TO NEXT ROW", "TO FIRST C"}) + " PATTERN (";
  out += pick({"A+ B", "A{3,} B+", "A+? B*", "A+? B+?", "A B*?", "A{2,6} B{1,4}?", "A{2,}? B?"});
  out += pick({" C)", " C{2})", " C+?)"});
  out += pick({" DEFINE ", " WITHIN INTERVAL '1' SECOND DEFINE "});
  out += "A AS " + pick({"v < 8", "v > 0", "COALESCE(LAST(A.v, 2), 0) < 8"}) + more;
  out += ", B AS " + pick({"v > 1", "v > 6", "v <> LAST(v, 1)", "B.v >= A.v"}) + more;
  return out + ", C AS " + pick({"v < 2", "v > 4", "C.v < B.v"}) + more + ")";
}

// A condition that counts the rows of its run keeps runs from forming crowds.
TEST(PatternMatcher, CrowdsChangeNeitherRowsNorCheckpoints) {
  const auto state_of = [](const TimedQuery& q) {
    constexpr size_t kVersionAndScriptBytes = 9, kChecksumBytes = 4;
    const std::string all(as_string(q.core->checkpoint().bytes()));
    return all.substr(kVersionAndScriptBytes, all.size() - kVersionAndScriptBytes - kChecksumBytes);
  };
  size_t matches = 0;
  for (uint32_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(random_pattern(seed, ""));
    TimedQuery crowded(random_pattern(seed, "")), alone(random_pattern(seed, " AND COUNT(*) > 0"));
    std::mt19937 random(seed);
    for (int i = 0; i < 40; ++i) {
      const TimedQuery::Record record{i * 130, static_cast<int>(random() % 10)};
      ASSERT_EQ(state_of(crowded.add({record})), state_of(alone.add({record})));
      if (i == 20) crowded.restart();
    }
    ASSERT_EQ(crowded.end().rows, alone.end().rows);
    ASSERT_EQ(crowded.error, "");
    matches += crowded.rows.size();
  }
  EXPECT_GT(matches, 100U);
}

}  // namespace
}  // namespace weir::processor
