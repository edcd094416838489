#include "replication/partition/isr.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/util/rng.h"

namespace weir::replication {
namespace {

MonoTime at(int64_t ms) { return MonoTime{ms * 1'000'000}; }

PartitionImage image(std::vector<BrokerId> isr, PartitionEpoch partition_epoch = 1) {
  PartitionImage p;
  p.replicas = {1, 2, 3};
  p.isr = std::move(isr);
  p.leader = 1;
  p.leader_epoch = 5;
  p.partition_epoch = partition_epoch;
  return p;
}

/// Node 1 leads [1, 2, 3]; lag 100 ms, waits 10 ms for who joins.
struct Leader {
  explicit Leader(std::vector<BrokerId> isr, int32_t min_isr = 1, Offset end = 0)
      : state({.self = 1, .lag_max = 100ms, .join_wait_max = 10ms, .min_insync_replicas = min_isr},
              {image(std::move(isr)), end, end, 0}, at(0)) {
    for (BrokerId id : {2, 3}) state.step(IsrState::BrokerSeen{id, 100 + id, true}, at(0), out);
    out = {};
  }
  void own(Offset end, Offset durable, int64_t ms) { state.step(IsrState::OwnProgress{end, durable}, at(ms), out); }
  void fetch(BrokerId id, Offset from, int64_t ms) {
    state.step(IsrState::FollowerFetched{id, 100 + id, from}, at(ms), out);
  }
  void tick(int64_t ms) { state.step(IsrState::Tick{}, at(ms), out); }
  void answer(ErrorCode error, PartitionImage p, int64_t ms) {
    state.step(IsrState::Answered{error, std::move(p)}, at(ms), out);
  }
  std::vector<BrokerId> proposed() {
    std::vector<BrokerId> ids;
    if (out.propose)
      for (const IsrMember& m : *out.propose) ids.push_back(m.id);
    out.propose.reset();
    return ids;
  }
  IsrState state;
  IsrEffects out;
};

/// Node 2 keeps up with the leader. Node 3 copies at its own pace.
struct RacingLeader : Leader {
  RacingLeader() : Leader({1, 2, 3}) {}
  /// Returns whether it outruns its followers in the end. Without a pace, node 3 does not fetch.
  bool run(int64_t for_ms, Offset written_per_ms, std::optional<Offset> copied_per_ms) {
    for (const int64_t until_ms = ms + for_ms; ms < until_ms;) {
      const Offset end = state.log_end() + written_per_ms;
      own(end, end, ++ms);
      fetch(2, end, ms);
      copied = std::min(end, copied + copied_per_ms.value_or(0));
      if (copied_per_ms) fetch(3, copied, ms);
    }
    return state.outruns_followers(at(ms));
  }
  int64_t ms = 0;
  Offset copied = 0;
};

TEST(Isr, ALeaderOutrunsOnlyFollowersThatCopyAQuarterAsFast) {
  EXPECT_FALSE(RacingLeader().run(20, 10, 3)) << "it has not been behind for long";
  EXPECT_TRUE(RacingLeader().run(30, 10, 3));
  EXPECT_FALSE(RacingLeader().run(90, 10, 2)) << "it is too slow";
  EXPECT_FALSE(RacingLeader().run(30, 10, std::nullopt));
  EXPECT_FALSE(RacingLeader().run(90, 10, 10));
}

TEST(Isr, ALeaderStaysHeldBackAfterItsFollowersHaveCaughtUp) {
  RacingLeader l;
  ASSERT_TRUE(l.run(60, 10, 5));
  EXPECT_TRUE(l.run(90, 5, 100));
  EXPECT_FALSE(l.run(20, 5, 100)) << "nobody has been behind for lag_max";
}

TEST(Isr, ALeaderIsLetGoWhenAFollowerBecomesSlowOrStops) {
  RacingLeader slow, stopped, silent;
  for (RacingLeader* l : {&slow, &stopped, &silent}) ASSERT_TRUE(l->run(60, 100, 50));
  EXPECT_TRUE(slow.run(200, 50, 50)) << "the load lasts";
  slow.run(1, 0, 10'000);
  slow.run(1, 500, 0);
  EXPECT_FALSE(slow.run(110, 10, 10)) << "it keeps up only with a leader that waits for it";
  EXPECT_TRUE(stopped.run(40, 0, std::nullopt));
  EXPECT_FALSE(stopped.run(20, 0, std::nullopt));
  silent.state.step(IsrState::FollowerSilent{3, true}, at(60), silent.out);
  EXPECT_FALSE(silent.state.outruns_followers(at(60)));
}

TEST(Isr, NothingIsCommittedWhileThereAreEligibleLeadersWhateverTheOwnMinimum) {
  Leader l({1, 2});
  PartitionImage shrunk = image({1}, 2);
  shrunk.elr = {2};
  l.state.step(IsrState::ImageSeen{shrunk}, at(1), l.out);
  l.own(10, 10, 2);
  EXPECT_EQ(l.state.high_watermark(), 0);
  l.state.step(IsrState::ImageSeen{image({1}, 3)}, at(3), l.out);
  EXPECT_EQ(l.state.high_watermark(), 10);
}

TEST(Isr, NobodyLagsWhileTheLeaderIsHeldUp) {
  io::Leeway leeway;
  IsrState state({.self = 1, .lag_max = 100ms, .leeway = &leeway}, {image({1, 2}), 5, 5, 0}, at(0));
  leeway.on_turn(at(0), at(0));
  leeway.on_turn(at(5000), at(50));
  IsrEffects out;
  state.step(IsrState::Tick{}, at(5100), out);
  EXPECT_FALSE(out.propose);
  state.step(IsrState::Tick{}, at(5101), out);
  EXPECT_TRUE(out.propose);
}

TEST(Isr, HighWatermarkIsTheLeastDurableOffsetOfTheIsr) {
  Leader l({1, 2, 3});
  l.own(10, 0, 1);
  l.fetch(2, 10, 2);
  l.fetch(3, 10, 2);
  EXPECT_EQ(l.state.high_watermark(), 0);  // the leader's own disk counts too
  l.own(10, 7, 3);
  EXPECT_EQ(l.state.high_watermark(), 7);
  l.own(20, 20, 4);
  EXPECT_EQ(l.state.high_watermark(), 10);
  l.fetch(2, 20, 5);
  EXPECT_EQ(l.state.high_watermark(), 10);
  l.out = {};
  l.fetch(3, 15, 5);
  EXPECT_EQ(l.state.high_watermark(), 15);
  EXPECT_TRUE(l.out.high_watermark_moved);
}

TEST(Isr, HighWatermarkNeverFalls) {
  Leader l({1, 2, 3});
  l.own(10, 10, 1);
  l.fetch(2, 10, 1);
  l.fetch(3, 10, 1);
  ASSERT_EQ(l.state.high_watermark(), 10);
  l.fetch(3, 4, 2);  // lost its disk
  EXPECT_EQ(l.state.high_watermark(), 10);
}

TEST(Isr, SilentMemberIsProposedForRemovalAfterTheLagTimeAndStillCountsUntilThen) {
  Leader l({1, 2, 3});
  l.own(10, 10, 1);
  l.fetch(2, 10, 2);
  l.tick(100);
  EXPECT_TRUE(l.proposed().empty());
  l.tick(102);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2}));
  EXPECT_EQ(l.state.high_watermark(), 0);  // pending: the maximal ISR counts
  l.answer(ErrorCode::none, image({1, 2}, 2), 103);
  EXPECT_EQ(l.state.high_watermark(), 10);
  EXPECT_TRUE(l.out.isr_changed);
}

TEST(Isr, AMemberOnASilentNodeLeavesAsSoonAsRecordsWaitForIt) {
  auto silent = [](Leader& l, bool is, int64_t ms) { l.state.step(IsrState::FollowerSilent{3, is}, at(ms), l.out); };
  Leader l({1, 2, 3}, 2);
  l.own(10, 10, 1);
  l.fetch(2, 10, 2);
  l.fetch(3, 10, 2);
  silent(l, true, 5);
  EXPECT_TRUE(l.proposed().empty()) << "nothing waits for it";
  l.own(20, 20, 6);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2}));
  l.fetch(2, 20, 7);
  EXPECT_EQ(l.state.high_watermark(), 10) << "it counts until the controller agrees";
  l.answer(ErrorCode::none, image({1, 2}, 2), 8);
  EXPECT_EQ(l.state.high_watermark(), 20);
  l.tick(9);
  EXPECT_TRUE(l.proposed().empty());
  silent(l, false, 10);
  l.fetch(3, 20, 11);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 3}));
}

TEST(Isr, AMemberOnASilentNodeStaysWhereMinIsrNeedsIt) {
  Leader l({1, 3}, 2);
  l.own(10, 10, 1);
  l.state.step(IsrState::FollowerSilent{3, true}, at(2), l.out);
  EXPECT_TRUE(l.proposed().empty());
  l.tick(102);  // the lag time holds for everyone
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1}));
}

TEST(Isr, AReplicaOnASilentNodeDoesNotJoinWhateverItHas) {
  Leader l({1, 2, 3});
  l.own(10, 10, 1);
  l.fetch(2, 10, 2);
  l.fetch(3, 10, 2);
  l.state.step(IsrState::FollowerSilent{3, true}, at(3), l.out);
  l.state.step(IsrState::ImageSeen{image({1, 2}, 2)}, at(4), l.out);
  EXPECT_TRUE(l.proposed().empty());
  l.state.step(IsrState::FollowerSilent{3, false}, at(5), l.out);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 3}));
}

TEST(Isr, AReplicaThatStillHasDeletedRecordsDoesNotJoin) {
  Leader l({1, 2});
  l.state.step(IsrState::FollowerFetched{3, 103, 0, true}, at(1), l.out);
  EXPECT_TRUE(l.proposed().empty());
  l.fetch(3, 0, 2);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 3}));
}

/// KIP-207.
TEST(Isr, ANewLeaderKnowsItsHighWatermarkFromTheStartOfItsEpochOn) {
  Leader l({1, 2, 3}, 1, 10);
  EXPECT_FALSE(l.state.high_watermark_known());
  l.fetch(2, 10, 1);
  l.fetch(3, 9, 1);
  EXPECT_EQ(l.state.high_watermark(), 9);
  EXPECT_FALSE(l.state.high_watermark_known()) << "an earlier leader may have committed up to 10";
  l.own(20, 20, 2);
  l.fetch(3, 10, 3);
  EXPECT_TRUE(l.state.high_watermark_known());
}

TEST(Isr, WhoWasPutOutIsNotWaitedForAndComesBackWhenTheControllerTakesIt) {
  Leader l({1, 2, 3});
  l.own(10, 10, 1);
  l.fetch(2, 10, 2);
  l.fetch(3, 0, 3);
  l.state.step(IsrState::ImageSeen{image({1, 2}, 2)}, at(4), l.out);
  EXPECT_EQ(l.state.high_watermark(), 10);
  EXPECT_TRUE(l.proposed().empty());
  l.fetch(3, 10, 8);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 3}));

  // An idle partition has nothing to fetch: what the replica had when it was put out is enough, once the controller
  // takes it.
  Leader idle({1, 2, 3});
  idle.own(10, 10, 1);
  idle.fetch(2, 10, 2), idle.fetch(3, 10, 2);
  idle.state.step(IsrState::ImageSeen{image({1, 2}, 2)}, at(4), idle.out);
  EXPECT_EQ(idle.proposed(), (std::vector<BrokerId>{1, 2, 3}));
  idle.answer(ErrorCode::ineligible_replica, image({1, 2}, 2), 5);
  idle.tick(300);
  EXPECT_EQ(idle.proposed(), (std::vector<BrokerId>{1, 2, 3}));
}

TEST(Isr, IdlePartitionKeepsItsMembersWithoutFetches) {
  Leader l({1, 2, 3});
  l.own(10, 10, 1);
  l.fetch(2, 10, 2);
  l.fetch(3, 10, 2);
  l.tick(5'000);
  l.own(11, 11, 10'000);  // both were at the end until now
  l.tick(10'050);
  EXPECT_TRUE(l.proposed().empty());
  l.tick(10'102);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1}));
}

TEST(Isr, FollowerUnderConstantLoadIsCaughtUpThoughNeverAtTheEnd) {
  Leader l({1, 2});
  for (int i = 1; i <= 50; ++i) {
    l.own(i * 10, i * 10, i * 10);
    l.fetch(2, i * 10 - 10, i * 10 + 5);  // always what the end was at its fetch before
    l.tick(i * 10 + 6);
  }
  EXPECT_TRUE(l.proposed().empty());
}

TEST(Isr, AMemberThatIsAlwaysThreeResponsesBehindStays) {
  Leader l({1, 2});
  for (int i = 1; i <= 50; ++i) {
    l.own(i * 10 + 30, i * 10 + 30, i * 10);
    l.fetch(2, i * 10, i * 10 + 5);
    l.tick(i * 10 + 6);
  }
  EXPECT_TRUE(l.proposed().empty());
}

TEST(Isr, ReplicaJoinsWhenDurableUpToTheHighWatermarkAndTheEpochStart) {
  Leader l({1, 2}, 1, 50);  // this epoch starts at 50
  l.fetch(2, 50, 1);
  ASSERT_EQ(l.state.high_watermark(), 50);
  l.fetch(3, 49, 2);
  EXPECT_TRUE(l.proposed().empty());
  l.fetch(3, 50, 3);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 3}));
}

TEST(Isr, PendingMemberHoldsTheHighWatermark) {
  Leader l({1, 2});
  l.fetch(3, 0, 1);
  ASSERT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 3}));
  l.own(10, 10, 2);
  l.fetch(2, 10, 3);
  EXPECT_EQ(l.state.high_watermark(), 0);  // KIP-497: the controller may have taken it
  l.answer(ErrorCode::ineligible_replica, {}, 200);
  EXPECT_EQ(l.state.high_watermark(), 10);
}

TEST(Isr, ChangeOfUnknownFateIsSentAgain) {
  Leader l({1, 2});
  l.fetch(3, 0, 1);
  ASSERT_FALSE(l.proposed().empty());
  l.answer(ErrorCode::request_timed_out, {}, 2);
  EXPECT_TRUE(l.state.change_pending());
  ASSERT_TRUE(l.state.wake_at(at(2)).has_value());
  const MonoTime wake = *l.state.wake_at(at(2));
  l.state.step(IsrState::Tick{}, wake, l.out);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 3}));
  l.state.step(IsrState::ImageSeen{image({1, 2, 3}, 2)}, wake, l.out);  // it had been applied
  EXPECT_FALSE(l.state.change_pending());
  EXPECT_EQ(l.state.isr(), (std::vector<BrokerId>{1, 2, 3}));
}

TEST(Isr, StrictMinIsrStopsTheHighWatermark) {
  Leader l({1, 2}, 2);
  l.own(10, 10, 1);
  l.fetch(2, 10, 2);
  ASSERT_EQ(l.state.high_watermark(), 10);
  l.state.step(IsrState::ImageSeen{image({1}, 2)}, at(3), l.out);
  EXPECT_TRUE(l.state.under_min_isr());
  l.own(20, 20, 4);
  EXPECT_EQ(l.state.high_watermark(), 10);
  l.state.step(IsrState::BrokerSeen{2, 102, false}, at(4), l.out);
  l.state.step(IsrState::ImageSeen{image({1, 3}, 3)}, at(5), l.out);
  l.fetch(3, 20, 6);
  EXPECT_EQ(l.state.high_watermark(), 20);
}

TEST(Isr, FencedOrReregisteredBrokerDoesNotJoin) {
  Leader l({1, 2});
  l.state.step(IsrState::BrokerSeen{3, 103, false}, at(1), l.out);
  l.fetch(3, 0, 2);
  EXPECT_TRUE(l.proposed().empty());
  l.state.step(IsrState::BrokerSeen{3, 777, true}, at(3), l.out);  // another incarnation than the one that fetched
  EXPECT_TRUE(l.proposed().empty());
  l.state.step(IsrState::FollowerFetched{3, 777, 0}, at(4), l.out);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 3}));
}

TEST(Isr, ReplicaThatCatchesUpIsWaitedForOnlyAMoment) {
  Leader l({1});
  l.own(10, 10, 0);
  l.fetch(2, 0, 1);
  l.own(20, 20, 2);
  l.fetch(2, 10, 3);  // as far as the end was at its last fetch: caught up, on its way in
  l.proposed();
  l.answer(ErrorCode::operation_not_attempted, {}, 3);
  l.own(30, 30, 4);
  EXPECT_EQ(l.state.high_watermark(), 20);
  auto wake = l.state.wake_at(at(4));
  ASSERT_TRUE(wake.has_value());
  l.state.step(IsrState::Tick{}, at(14), l.out);
  EXPECT_EQ(l.state.high_watermark(), 30);
}

TEST(Isr, AReplicaThatReturnsIsWaitedForOnlyOnceItHasCaughtUp) {
  Leader l({1, 2});
  l.fetch(2, 0, 1);
  l.state.step(IsrState::BrokerSeen{2, 102, false}, at(2), l.out);
  l.state.step(IsrState::ImageSeen{image({1}, 2)}, at(2), l.out);
  l.own(100, 100, 3);
  l.state.step(IsrState::BrokerSeen{2, 102, true}, at(4), l.out);
  l.fetch(2, 0, 5);
  l.own(110, 110, 6);
  l.fetch(2, 50, 7);
  l.own(120, 120, 8);
  EXPECT_EQ(l.state.high_watermark(), 120) << "it was in sync within the lag time, but has a backlog";
  EXPECT_FALSE(l.state.waits_for(2, at(8)));
  l.fetch(2, 110, 9);
  l.own(130, 130, 10);
  EXPECT_EQ(l.state.high_watermark(), 120);
  EXPECT_TRUE(l.state.waits_for(2, at(10)));
}

TEST(Isr, TheReplicasThatAMoveAddsCountForTheMinimumOnlyWhenItHasEnded) {
  PartitionImage growing = image({1});
  growing.adding_replicas = {2, 3};
  IsrState state({.self = 1, .min_insync_replicas = 2}, {growing, 0, 0, 0}, at(0));
  IsrEffects out;
  state.step(IsrState::OwnProgress{10, 10}, at(1), out);
  EXPECT_FALSE(state.under_min_isr());
  EXPECT_EQ(state.high_watermark(), 10);
  state.step(IsrState::ImageSeen{image({1}, 2)}, at(2), out);
  EXPECT_TRUE(state.under_min_isr());
}

TEST(Isr, ANewLeaderGivesItsMembersTheWholeLagTime) {
  IsrState state({.self = 1, .lag_max = 100ms, .join_wait_max = 10ms, .min_insync_replicas = 9},
                 {image({1, 2, 3}), 5, 5, 9}, at(1000));
  EXPECT_EQ(state.high_watermark(), 5) << "its log is shorter than what it knew as a follower";
  EXPECT_FALSE(state.under_min_isr()) << "more than all replicas cannot be in sync";
  IsrEffects out;
  state.step(IsrState::Tick{}, at(1100), out);
  EXPECT_FALSE(out.propose);
  state.step(IsrState::Tick{}, at(1101), out);
  ASSERT_TRUE(out.propose);
  EXPECT_EQ(out.propose->size(), 1u);
}

TEST(Isr, AReplicaJoinsOnlyFromTheStartOfTheEpochOn) {
  Leader l({1, 2}, 1, 50);
  l.fetch(2, 40, 1);
  ASSERT_EQ(l.state.high_watermark(), 40);
  l.fetch(3, 45, 2);
  EXPECT_TRUE(l.proposed().empty()) << "an earlier leader may have committed more";

  Leader m({1, 2, 3}, 1, 50);
  m.state.step(IsrState::FollowerSilent{3, true}, at(1), m.out);
  m.state.step(IsrState::ImageSeen{image({1, 2}, 2)}, at(2), m.out);
  m.fetch(2, 40, 3);
  m.proposed();
  m.state.step(IsrState::FollowerSilent{3, false}, at(4), m.out);
  m.fetch(3, 45, 5);
  EXPECT_TRUE(m.proposed().empty()) << "it was in sync a moment ago, which does not change that";
}

TEST(Isr, AReplicaThatCannotJoinIsNotWaitedFor) {
  for (auto [epoch, may_join] : {std::pair(102, false), {777, true}}) {
    Leader l({1});
    l.own(10, 10, 1);
    l.fetch(2, 10, 2);  // proposed
    l.answer(ErrorCode::ineligible_replica, {}, 3);
    l.state.step(IsrState::BrokerSeen{2, epoch, may_join}, at(4), l.out);
    l.own(20, 20, 5);
    EXPECT_EQ(l.state.high_watermark(), 20) << epoch;
  }
}

TEST(Isr, AMemberIsCaughtUpAsOfTheFetchBefore) {
  Leader l({1, 2});
  l.own(10, 10, 1);
  l.fetch(2, 0, 10);
  l.own(20, 20, 11);
  l.fetch(2, 10, 100);  // where the log ended at its last fetch
  l.tick(110);
  EXPECT_TRUE(l.proposed().empty());
  l.tick(111);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1}));
}

TEST(Isr, AfterARefusalThereIsAPause) {
  Leader l({1, 2});
  l.fetch(2, 0, 0);
  l.fetch(3, 0, 1);
  ASSERT_FALSE(l.proposed().empty());
  l.answer(ErrorCode::ineligible_replica, {}, 5);
  EXPECT_FALSE(l.state.change_pending());
  EXPECT_EQ(l.state.wake_at(at(5)), at(205));
  l.fetch(3, 0, 204);
  EXPECT_TRUE(l.proposed().empty());
  l.tick(205);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 3}));
}

TEST(Isr, AChangeIsSentAgainLessAndLessOften) {
  Leader l({1, 2});
  l.fetch(3, 0, 0);
  int64_t ms = 0;
  for (int pause : {50, 100, 200, 400, 800, 1000, 1000}) {
    ASSERT_EQ(l.proposed().size(), 3u) << pause;
    l.answer(ErrorCode::request_timed_out, {}, ms);
    EXPECT_EQ(l.state.wake_at(at(ms)), at(ms + pause));
    l.tick(ms + pause - 1);
    EXPECT_TRUE(l.proposed().empty());
    l.tick(ms += pause);
  }
  l.proposed();
  l.answer(ErrorCode::none, image({1, 2, 3}, 2), ms);
  l.state.step(IsrState::ImageSeen{image({1, 2}, 3)}, at(ms), l.out);
  l.tick(ms);
  l.proposed();
  l.answer(ErrorCode::request_timed_out, {}, ms);
  EXPECT_EQ(l.state.wake_at(at(ms)), at(ms + 50)) << "counted from the start after a success";
}

/// The controller may have applied an earlier attempt, so the replica counts until newer metadata tells.
TEST(Isr, AnOutdatedProposalStaysPending) {
  Leader l({1, 2});
  l.fetch(3, 0, 1);
  l.proposed();
  l.answer(ErrorCode::invalid_update_version, {}, 2);
  EXPECT_TRUE(l.state.change_pending());
  PartitionImage other_epoch = image({1}, 9);
  other_epoch.leader_epoch = 6;
  for (const PartitionImage& p : {image({1, 2}, 1), image({1}, 0), other_epoch}) {
    l.state.step(IsrState::ImageSeen{p}, at(3), l.out);
    EXPECT_TRUE(l.state.change_pending()) << "no news of this epoch";
    EXPECT_EQ(l.state.isr(), (std::vector<BrokerId>{1, 2}));
  }
  l.answer(ErrorCode::none, image({1}, 0), 4);
  EXPECT_EQ(l.state.isr(), (std::vector<BrokerId>{1, 2})) << "an answer older than the metadata";
  l.own(10, 10, 5);
  l.fetch(2, 10, 6);
  EXPECT_EQ(l.state.high_watermark(), 0);
  l.state.step(IsrState::ImageSeen{image({1, 2}, 2)}, at(700), l.out);
  EXPECT_EQ(l.state.high_watermark(), 10);
}

TEST(Isr, ALaggingReplicaDoesNotJoinThoughItHasAllThatIsCommitted) {
  Leader l({1, 2});
  l.own(10, 10, 1);
  l.fetch(2, 10, 2);
  l.state.step(IsrState::BrokerSeen{3, 103, false}, at(2), l.out);
  l.fetch(3, 10, 3);
  l.own(20, 20, 4);
  l.state.step(IsrState::BrokerSeen{3, 103, true}, at(200), l.out);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1})) << "both are 196 ms behind";
}

TEST(Isr, ASilentMemberThatHoldsUpNothingStays) {
  Leader l({1, 2, 3});
  l.own(10, 10, 1);
  l.fetch(3, 10, 2);
  l.fetch(2, 5, 2);
  l.state.step(IsrState::FollowerSilent{3, true}, at(3), l.out);
  EXPECT_TRUE(l.proposed().empty()) << "it has everything; the other one is waited for";
}

TEST(Isr, AProposalNamesTheEpochsOfItsMembers) {
  Leader l({1});
  l.state.set_self_epoch(101);
  l.fetch(2, 0, 1);
  ASSERT_TRUE(l.out.propose);
  EXPECT_EQ(*l.out.propose, (std::vector<IsrMember>{{1, 101}, {2, 102}}));
  Leader old({1});
  old.state.set_self_epoch(101);
  old.state.step(IsrState::FollowerFetched{2, -1, 0}, at(1), old.out);  // Fetch below version 15 has no epoch
  ASSERT_TRUE(old.out.propose);
  EXPECT_EQ(*old.out.propose, (std::vector<IsrMember>{{1, 101}, {2, 102}})) << "as registered";
}

/// Whatever happens: the high watermark never falls, never passes a committed member's durable end, and stands below
/// min ISR.
TEST(Isr, RandomisedHistoriesKeepTheInvariants) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SplitMix64 rng(seed);
    const auto min_isr = static_cast<int32_t>(1 + rng.below(2));
    IsrState s({.self = 1, .lag_max = 100ms, .join_wait_max = 10ms, .min_insync_replicas = min_isr},
               {image({1, 2, 3}), 0, 0, 0}, at(0));
    PartitionImage controller = image({1, 2, 3});
    std::optional<std::vector<BrokerId>> asked;
    Offset end = 0, durable = 0, hw = 0;
    int64_t ms = 0;
    for (int i = 0; i < 400; ++i) {
      ms += static_cast<int64_t>(rng.below(20));
      IsrEffects out;
      switch (rng.below(7)) {
        case 0:
          end += static_cast<Offset>(rng.below(10));
          s.step(IsrState::OwnProgress{end, durable}, at(ms), out);
          break;
        case 1:
          durable += static_cast<Offset>(rng.below(static_cast<uint64_t>(end - durable + 1)));
          s.step(IsrState::OwnProgress{end, durable}, at(ms), out);
          break;
        case 2:
        case 3: {
          const auto id = static_cast<BrokerId>(2 + rng.below(2));
          Offset known = 0;
          for (const auto& f : s.followers())
            if (f.id == id) known = std::max<Offset>(f.durable_end, 0);
          s.step(
              IsrState::FollowerFetched{id, 100,
                                        known + static_cast<Offset>(rng.below(static_cast<uint64_t>(end - known + 1)))},
              at(ms), out);
          break;
        }
        case 4:
          s.step(IsrState::BrokerSeen{static_cast<BrokerId>(2 + rng.below(2)), 100, rng.chance(3, 4)}, at(ms), out);
          break;
        case 5:
          s.step(IsrState::Tick{}, at(ms), out);
          break;
        case 6: {
          if (!asked) break;
          if (rng.chance(1, 3)) {
            s.step(IsrState::Answered{ErrorCode::request_timed_out, {}}, at(ms), out);
            break;
          }
          controller.isr = *asked;
          ++controller.partition_epoch;
          asked.reset();
          if (rng.chance(1, 2))
            s.step(IsrState::Answered{ErrorCode::none, controller}, at(ms), out);
          else
            s.step(IsrState::ImageSeen{controller}, at(ms), out);
          break;
        }
      }
      if (out.propose) {
        asked.emplace();
        for (const IsrMember& m : *out.propose) asked->push_back(m.id);
      }
      ASSERT_EQ(s.check_invariants(), "") << "seed " << seed << " step " << i;
      ASSERT_GE(s.high_watermark(), hw) << "seed " << seed;
      if (s.high_watermark() > hw) {
        ASSERT_FALSE(s.under_min_isr()) << "seed " << seed;
        ASSERT_LE(s.high_watermark(), durable);
        for (const auto& f : s.followers()) {
          const bool counted = s.in_isr(f.id) ||
                               (asked && std::find(asked->begin(), asked->end(), f.id) != asked->end());
          if (counted) {
            ASSERT_LE(s.high_watermark(), f.durable_end) << "seed " << seed << " step " << i;
          }
        }
      }
      hw = s.high_watermark();
    }
  }
}

/// KIP-497: the controller may have applied the change already, so the new member counts for as long as it takes.
TEST(Isr, APendingMemberHoldsTheHighWatermarkUntilTheOutcomeIsKnown) {
  Leader l({1, 2});
  l.fetch(3, 0, 1);
  ASSERT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 3}));
  l.own(10, 10, 2);
  l.fetch(2, 10, 60);
  EXPECT_EQ(l.state.high_watermark(), 0) << "long after a replica that only may join is waited for";
  l.fetch(3, 6, 61);
  EXPECT_EQ(l.state.high_watermark(), 6);
}

TEST(Isr, AMemberThatFetchesButNeverCatchesUpLeaves) {
  Leader l({1, 2});
  l.own(1000, 1000, 1);
  for (int i = 1; i <= 12; ++i) {
    l.own(1000 + i * 100, 1000 + i * 100, i * 10);
    l.fetch(2, i * 10, i * 10 + 1);
    if (i < 10) {
      EXPECT_TRUE(l.proposed().empty()) << i;
    }
  }
  EXPECT_EQ(l.proposed(), std::vector<BrokerId>{1});
}

TEST(Isr, MetadataOfTheSameEpochReplacesReplicasAndPartitionEpoch) {
  Leader l({1, 2, 3});
  l.own(10, 10, 1);
  PartitionImage moved = image({1, 2}, 4);
  moved.replicas = {1, 2, 4};
  l.state.step(IsrState::ImageSeen{moved}, at(2), l.out);
  EXPECT_EQ(l.state.partition_epoch(), 4) << "the next proposal names it";
  EXPECT_TRUE(l.state.is_replica(2) && l.state.is_replica(4));
  EXPECT_FALSE(l.state.is_replica(3) || l.state.is_replica(1));
  l.fetch(2, 10, 3);
  EXPECT_EQ(l.state.high_watermark(), 10) << "node 3 is not waited for";
  l.state.step(IsrState::BrokerSeen{4, 104, true}, at(4), l.out);
  l.fetch(4, 10, 5);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2, 4}));
  // AlterPartition's response names no replicas.
  PartitionImage answer = image({1, 2, 4}, 5);
  answer.replicas = {};
  l.answer(ErrorCode::none, answer, 6);
  EXPECT_TRUE(l.state.is_replica(2) && l.state.is_replica(4));
  EXPECT_EQ(l.state.partition_epoch(), 5);
}

TEST(Isr, AnAnswerOfAnotherLeaderEpochIsNotAdopted) {
  Leader l({1, 2});
  l.fetch(3, 0, 1);
  l.proposed();
  PartitionImage other = image({2, 3}, 7);
  other.leader_epoch = 6;
  l.answer(ErrorCode::none, other, 2);
  EXPECT_EQ(l.state.isr(), (std::vector<BrokerId>{1, 2}));
  EXPECT_TRUE(l.state.change_pending());
  EXPECT_EQ(l.state.wake_at(at(2)), at(1002)) << "asked again if no newer metadata comes";
}

TEST(Isr, NothingIsSentAgainOnceTheOutcomeIsKnown) {
  for (ErrorCode outcome : {ErrorCode::none, ErrorCode::ineligible_replica, ErrorCode::unknown_server_error}) {
    Leader l({1, 2});
    l.fetch(3, 0, 0);
    l.answer(ErrorCode::request_timed_out, {}, 1);
    ASSERT_EQ(l.state.wake_at(at(1)), at(51));
    if (outcome == ErrorCode::unknown_server_error)
      l.state.step(IsrState::ImageSeen{image({1, 2, 3}, 2)}, at(2), l.out);  // newer metadata instead of an answer
    else
      l.answer(outcome, image({1, 2, 3}, 2), 2);
    l.proposed();
    EXPECT_EQ(l.state.wake_at(at(2)), outcome == ErrorCode::ineligible_replica ? std::optional(at(202)) : std::nullopt);
    l.tick(60);
    EXPECT_TRUE(l.proposed().empty());
  }
  Leader stale({1, 2});
  stale.fetch(3, 0, 0);
  stale.answer(ErrorCode::invalid_update_version, {}, 1);
  EXPECT_EQ(stale.state.wake_at(at(1)), at(1001));
}

TEST(Isr, AMemberAddedByTheControllerHasTheWholeLagTime) {
  Leader l({1, 2});
  l.own(10, 10, 1);
  l.fetch(2, 10, 990);
  l.state.step(IsrState::ImageSeen{image({1, 2, 3}, 2)}, at(1000), l.out);
  l.proposed();
  l.tick(1100);
  EXPECT_TRUE(l.proposed().empty());
  l.tick(1101);
  EXPECT_EQ(l.proposed(), (std::vector<BrokerId>{1, 2}));
}

}  // namespace
}  // namespace weir::replication
