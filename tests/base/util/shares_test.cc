#include "base/util/shares.h"

#include <gtest/gtest.h>

#include <deque>

namespace weir {
namespace {

size_t take_all(Shares& shares, const std::string& user, size_t limit) {
  while (shares.has_room(user, limit)) shares.take(user);
  return shares.held(user);
}

TEST(Shares, OneUserGetsTheLimitAndOthersAShareOfTheReserve) {
  for (const size_t limit : {1U, 2U, 16U, 100U}) {
    Shares shares;
    EXPECT_EQ(take_all(shares, "first", limit), limit);
    EXPECT_EQ(take_all(shares, "second", limit), std::max<size_t>(1, limit / 8));
    for (int i = 0; i < 100; ++i) take_all(shares, std::to_string(i), limit);
    EXPECT_EQ(shares.total(), 2 * limit);
    shares.release("first");
    EXPECT_EQ(shares.has_room("first", limit), limit == 1);
    EXPECT_TRUE(shares.has_room("late", limit));
  }
}

TEST(Shares, OnlyAUserBelowAShareDisplacesOneAboveIt) {
  Shares shares;
  shares.take("large", 13);
  shares.take("enough", 2);
  shares.take("small");
  EXPECT_EQ(*shares.displaced_by("small", 16), "large");
  EXPECT_EQ(shares.displaced_by("enough", 16), nullptr);
  EXPECT_EQ(shares.displaced_by("large", 16), nullptr);
  shares.release("large", 11);
  EXPECT_EQ(shares.displaced_by("small", 16), nullptr);
}

TEST(Shares, AFloodDisplacesOnlyItsOwnOldestEntries) {
  std::deque<std::pair<std::string, int>> log{{"quiet", -1}};
  for (int i = 0; i < 1000; ++i) {
    log.emplace_back("flood", i);
    Shares::trim(log, 16, [](const auto& entry) { return entry.first; });
    ASSERT_LE(log.size(), 18U);
  }
  EXPECT_EQ(log.front().first, "quiet");
  EXPECT_GE(log.size(), 16U);
  EXPECT_EQ(log[1].second, 1001 - std::ssize(log));
}

}  // namespace
}  // namespace weir
