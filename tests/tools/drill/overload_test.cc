#include "tools/drill/overload.h"

#include <gmock/gmock.h>

#include "tools/drill/flood.h"

namespace weir::drill {
namespace {

TEST(Overload, OneStallShowsInThePercentile) {
  std::vector<int64_t> took_ms(1000, 3);
  EXPECT_EQ(waits_of(took_ms, 10).p99_ms, 3);
  took_ms.push_back(2000);
  EXPECT_GT(waits_of(took_ms, 10).p99_ms, 1800);
  EXPECT_EQ(waits_of(took_ms, 10).longest_ms, 2000);
}

TEST(Overload, CountsOnlyLostLeadersAndReplicasAfterTheStart) {
  const std::vector<LeaderChange> changes{{0, 0, 3, {1, 2, 3}},   {10, 0, 1, {1, 2, 3}}, {100, 1, kNoBroker, {}},
                                          {110, 1, 2, {1, 2, 3}}, {200, 0, 1, {1, 2}},   {300, 0, 1, {1, 2, 3}},
                                          {400, 1, 3, {1, 3}}};
  Overload overload;
  overload.count(changes, 50);
  EXPECT_EQ(overload.leader_changes, 1);
  EXPECT_EQ(overload.isr_shrinks, 2);
}

TEST(Overload, ABrokenPromiseFailsAndAMissedTargetIsANote) {
  const Overload good{.slowest_percent = 90, .writes = {40, 900}, .commits = {40, 900}, .elections = 0};
  EXPECT_THAT(good.problems(), testing::IsEmpty());
  EXPECT_THAT(good.notes(), testing::IsEmpty());
  Overload slow = good;
  slow.commits.p99_ms = 600;
  slow.slowest_percent = 40;
  EXPECT_THAT(slow.problems(), testing::IsEmpty());
  EXPECT_THAT(slow.notes(), testing::SizeIs(2));
  Overload broken = good;
  broken.elections = 1;
  broken.writes.longest_ms = 6000;
  broken.slowest_percent = 5;
  EXPECT_THAT(broken.problems(), testing::SizeIs(3));
}

TEST(Overload, TheFloodLeavesMostOfTheDiskFree) {
  EXPECT_EQ(Flood::budget_for(12'000), 1000);
  EXPECT_LE(3 * Flood::budget_for(int64_t{1} << 42), int64_t{32} << 30);
}

}  // namespace
}  // namespace weir::drill
