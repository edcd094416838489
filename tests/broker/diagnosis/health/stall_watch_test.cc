#include "broker/diagnosis/health/stall_watch.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

namespace weir::broker::health {
namespace {

using WatchedReplicas = std::vector<StallWatch::Replica>;
using StallTurns = std::vector<std::string>;

/// The seconds at which the findings of node 1 change, with the new ones.
StallTurns stall_turns(const std::function<WatchedReplicas(int64_t)>& replicas_at,
                       const std::function<int64_t(int64_t)>& throttled_at = nullptr) {
  StallWatch watch(1);
  StallTurns turns;
  std::string last;
  for (int64_t s = 0; s < 300; ++s) {
    for (const StallWatch::Replica& replica : replicas_at(s)) watch.add(replica);
    watch.look([&](BrokerId) { return throttled_at ? throttled_at(s) : 0; });
    std::vector<service::Finding> found;
    watch.add_findings(found);
    std::string now;
    for (const service::Finding& f : found) now += " " + f.kind + " " + f.subject;
    if (std::exchange(last, now) != now) turns.push_back(std::to_string(s) + now);
  }
  return turns;
}

StallWatch::Replica isr_member(BrokerId node, Offset durable_end, Offset high_watermark, Offset log_end) {
  return {{"t", 0}, node, true, durable_end, high_watermark, log_end};
}
StallWatch::Replica copy_on(BrokerId node, PartitionId partition, Offset durable_end) {
  return {{"old", partition}, node, false, durable_end, 1000, 1000};
}

TEST(StallWatch, NamesTheMemberThatRecordsWaitForFromTheirArrival) {
  const auto waiting_for = [](BrokerId late, BrokerId other) {
    return stall_turns([=](int64_t s) {
      const Offset end = s < 100 ? 7 : s, held = s < 120 ? 7 : end;
      return WatchedReplicas{isr_member(late, held, held, end), isr_member(other, end, held, end)};
    });
  };
  EXPECT_EQ(waiting_for(2, 1), (StallTurns{"105 partitions_stalled 1-2", "120"}));
  EXPECT_EQ(waiting_for(1, 2), (StallTurns{"105 partitions_stalled 1-1", "120"}));
}

TEST(StallWatch, LeavingTheIsrAndReturningIsNoAdvance) {
  const StallTurns turns = stall_turns([](int64_t s) {
    StallWatch::Replica replica = isr_member(2, 7, 7, 9);
    replica.in_sync = s != 2 && s != 4;
    return WatchedReplicas{replica};
  });
  EXPECT_EQ(turns, StallTurns{"5 partitions_stalled 1-2"});
}

TEST(StallWatch, ANewLeaderWaitsForAFollowerThatNeverFetches) {
  const auto with = [](Offset high_watermark) {
    return stall_turns([=](int64_t) { return WatchedReplicas{isr_member(2, kNoOffset, high_watermark, 9)}; });
  };
  EXPECT_EQ(with(kNoOffset), StallTurns{"5 partitions_stalled 1-2"});
  EXPECT_EQ(with(9), StallTurns()) << "no record waits";
}

TEST(StallWatch, SlowMembersAndFrozenHighWatermarksAreNotStalls) {
  EXPECT_EQ(stall_turns([](int64_t s) { return WatchedReplicas{isr_member(2, s / 4, s / 4, 1000)}; }), StallTurns());
  EXPECT_EQ(stall_turns([](int64_t) {
              return WatchedReplicas{isr_member(1, 9, 3, 9), isr_member(2, 8, 3, 9)};
            }),
            StallTurns());
}

TEST(StallWatch, CopyingIsJudgedForEachNodeAndNotForEachPartition) {
  const auto in_turn = [](int64_t s) {
    WatchedReplicas all{copy_on(3, 0, s < 50 ? kNoOffset : s)};
    for (PartitionId p = 0; p < 40; ++p) all.push_back(copy_on(2, p, s / 8 > p ? 1 : 0));
    return all;
  };
  EXPECT_EQ(stall_turns(in_turn), (StallTurns{"10 replicas_stalled 1-3", "50"}));
}

TEST(StallWatch, ACopyThatCompletesIsProgress) {
  const auto in_turn = [](int64_t s) {
    WatchedReplicas all;
    for (PartitionId p = 0; p < 40; ++p) all.push_back(copy_on(2, p, s / 8 > p ? 1000 : 0));
    return all;
  };
  EXPECT_EQ(stall_turns(in_turn), StallTurns());
}

TEST(StallWatch, PartitionsInSyncDoNotHideACopyThatStarves) {
  EXPECT_EQ(stall_turns([](int64_t s) {
              return WatchedReplicas{isr_member(2, s, s, s + 1), copy_on(2, 0, 5)};
            }),
            StallTurns{"10 replicas_stalled 1-2"});
}

TEST(StallWatch, AThrottleGetsItsTime) {
  const auto standing = [](int64_t) { return WatchedReplicas{copy_on(2, 0, 5)}; };
  EXPECT_EQ(stall_turns(standing, [](int64_t) { return 100; }), StallTurns{"110 replicas_stalled 1-2"});
  EXPECT_EQ(stall_turns(standing, [](int64_t s) { return s < 50 ? 100 : 0; }), StallTurns{"60 replicas_stalled 1-2"});
}

}  // namespace
}  // namespace weir::broker::health
