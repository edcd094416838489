#include "broker/coordinators/group/turnover.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace weir::broker {
namespace {

/// Each letter is a member that joins or, if it is there, leaves.
int32_t rounds_after(std::string_view changes) {
  Turnover turnover;
  std::map<std::string, int> members;
  for (const char change : changes) {
    const std::string id(1, change);
    if (members.erase(id) == 0) members[id] = 0;
    turnover.follow(members, "", false, 1000);
  }
  return turnover.rounds;
}

TEST(Turnover, OnlyMembersThatAreReplacedAgainMakeFurtherRounds) {
  EXPECT_EQ(rounds_after("abcdawbxcydz"), 1) << "a rolling deployment";
  EXPECT_EQ(rounds_after("abcddcb"), 1) << "scaling up and down";
  EXPECT_EQ(rounds_after("aabbcc"), 3);
  EXPECT_EQ(rounds_after("zaaaaaa"), 3) << "it returns with the same id";
}

TEST(Turnover, ACommandIsNoReader) {
  Turnover turnover;
  turnover.add_committer("weir", 1, 1000);
  EXPECT_TRUE(turnover.committers.empty());
  EXPECT_EQ(turnover.departure.time_ms, 1000);
  turnover.add_committer("flink-0", 2, 2000);
  EXPECT_EQ(turnover.committers.size(), 1U);
  EXPECT_EQ(turnover.departure.time_ms, 0);
}

}  // namespace
}  // namespace weir::broker
