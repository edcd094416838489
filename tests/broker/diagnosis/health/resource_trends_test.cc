#include "broker/diagnosis/health/resource_trends.h"

#include <gtest/gtest.h>

#include <functional>

namespace weir::broker::health {
namespace {

/// The first finding from look `from` on, for a limit of a million.
std::string first_warning(const std::function<int64_t(int64_t)>& used, int64_t from = 0) {
  ResourceTrends trends;
  for (int64_t look = 0; look < 1000; ++look) {
    trends.look({{"room", used(look), 1'000'000, "Make some."}});
    std::vector<service::Finding> found;
    trends.add_findings(1, found);
    if (look >= from && !found.empty()) return std::to_string(look) + ": " + found[0].detail;
  }
  return "";
}

TEST(ResourceTrends, SayWhenSteadyGrowthReachesTheLimit) {
  EXPECT_EQ(first_warning([](int64_t i) { return 610'000 + 7500 * i; }),
            "3: Node 1 runs out of room in about 8m: 63 % is in use. Make some.");
  EXPECT_EQ(first_warning([](int64_t i) { return 600'000 + 100 * i; }),
            "360: Node 1 runs out of room in about 10h: 63 % is in use. Make some.");
  EXPECT_EQ(first_warning([](int64_t) { return 950'000; }), "0: Node 1 runs out of room: 95 % is in use. Make some.");
}

TEST(ResourceTrends, ABurstWarmingUpAndRetentionAreNoTrend) {
  EXPECT_EQ(first_warning([](int64_t i) { return i + (i < 50 ? 100'000 : 800'000); }), "");
  EXPECT_EQ(first_warning([](int64_t i) { return std::min<int64_t>(3000 * i, 300'000); }), "");
  EXPECT_EQ(first_warning([](int64_t i) { return 600'000 + 5000 * (i % 30); }, 31), "");
}

TEST(ResourceTrends, CachesThatFillAreNoTrend) {
  ResourceTrends trends;
  std::vector<service::Finding> found;
  for (int64_t cached = 0; cached <= 900'000; cached += 20'000) {
    trends.look({{.name = "memory", .used = 50'000 + cached, .limit = 1'000'000, .giving_way = cached}});
    trends.add_findings(1, found);
  }
  EXPECT_TRUE(found.empty());
}

TEST(ResourceTrends, ADiskThatHasOnlyBegunToFillIsANoteWhileThereIsTime) {
  ResourceTrends trends;
  std::vector<service::Finding> found;
  for (int64_t look = 0; look < 30; ++look) {
    trends.look({{ResourceTrends::kDisk, 500'000 + 10'000 * look, 1'000'000}});
    trends.add_findings(1, found);
  }
  EXPECT_EQ(found.at(0).severity, service::Severity::info);
  EXPECT_EQ(found.back().severity, service::Severity::warning);
}

}  // namespace
}  // namespace weir::broker::health
