#include "broker/context/name_pattern.h"

#include <gtest/gtest.h>

#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::broker {
namespace {

struct NameSearches : testing::Test {
  static NameSearch::Names names(std::vector<std::string> list) {
    return std::make_shared<const std::vector<std::string>>(std::move(list));
  }
  Result<std::vector<size_t>> find(const std::string& pattern, const NameSearch::Names& among) {
    std::optional<Result<std::vector<size_t>>> result;
    search.find(pattern, among, [&](Result<std::vector<size_t>> found) { result = std::move(found); });
    EXPECT_TRUE(world->run_until([&] { return result.has_value(); }));
    return *result;
  }

  std::unique_ptr<sim::SimWorld> world = sim::SimWorld::single();
  NameSearch search{world->runtime()};
  /// Large, so that a turn takes only a few names, but quick to evaluate.
  const std::string large = "(?:[x-z]{1000}|[u-w]{1000}|a+)";
  const NameSearch::Names many = names(std::vector<std::string>(200, std::string(200, 'a')));
};

TEST_F(NameSearches, APatternMatchesWholeNames) {
  EXPECT_EQ(*find("a.", names({"a", "ab", "abc", "ac"})), (std::vector<size_t>{1, 3}));
  EXPECT_EQ(find("(", names({})).code(), ErrorCode::invalid_regular_expression);
  EXPECT_EQ(find(std::string(70'000, 'a'), names({})).code(), ErrorCode::invalid_regular_expression);
  EXPECT_LT(find(std::string(40'000, 'a') + "(", names({})).error().detail.size(), 1000U) << "it must fit a response";
}

TEST_F(NameSearches, ALongSearchLetsOthersGoFirst) {
  std::vector<size_t> counts;
  auto note = [&](const Result<std::vector<size_t>>& found) { counts.push_back(found->size()); };
  search.find(large, many, note);
  search.find("a", names({"a"}), note);
  ASSERT_TRUE(world->run_until([&] { return counts.size() == 2; }));
  EXPECT_EQ(counts, (std::vector<size_t>{1, 200}));
}

TEST_F(NameSearches, SearchesAreLimitedAndEndWithTheirClients) {
  size_t cancelled = 0;
  for (size_t i = 0; i < NameSearch::kSearchesMax; ++i) {
    search.find(
        large, many, [&](const auto& found) { cancelled += found.code() == ErrorCode::cancelled; },
        [] { return true; });
  }
  EXPECT_EQ(find("a", many).code(), ErrorCode::coordinator_load_in_progress);
  ASSERT_TRUE(world->run_until([&] { return cancelled == NameSearch::kSearchesMax; }));
  EXPECT_TRUE(find("a", many).ok());
}

TEST(NamePattern, AStoredPatternNeedsOnlyTheRightSyntax) {
  EXPECT_TRUE(NamePattern::parse("\\pL{1000}").ok());
  EXPECT_EQ(NamePattern::parse("(").code(), ErrorCode::invalid_regular_expression);
}

}  // namespace
}  // namespace weir::broker
