#include "replication/quorum/quorum_state.h"

#include <limits>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/replication/quorum/one_voter.h"

namespace weir::replication::test {

TEST(QuorumState, ASingleVoterLeadsWhenStarted) {
  One n({}, 1);
  EXPECT_TRUE(n.s.leads());
  EXPECT_TRUE(n.out.became_leader && n.out.persist);
  EXPECT_EQ(n.s.cell(), (ElectionCell{1, 1, 1}));
}

TEST(QuorumState, APreVoteBindsNobodyAndRaisesNoEpoch) {
  One n;
  n.tick();
  QuorumEffects out = n.take();
  EXPECT_EQ(n.s.role(), QuorumRole::prospective);
  EXPECT_EQ(n.s.cell().epoch, 0);
  EXPECT_FALSE(out.persist);
  ASSERT_EQ(out.votes.size(), 2u);
  EXPECT_TRUE(out.votes[0].ask.pre_vote);
  // Granting one promises nothing either: both candidates get it.
  One m;
  EXPECT_TRUE(m.vote(0, 2, {0, 0}, true).granted);
  EXPECT_TRUE(m.vote(0, 3, {0, 0}, true).granted);
  EXPECT_FALSE(m.out.persist);
}

TEST(QuorumState, AVoterVotesOnceAnEpochAndForTheSameAgain) {
  One n;
  EXPECT_TRUE(n.vote(1, 2, {0, 0}, false).granted);
  EXPECT_TRUE(n.take().persist);
  EXPECT_TRUE(n.vote(1, 2, {0, 0}, false).granted);
  EXPECT_FALSE(n.take().persist);
  EXPECT_FALSE(n.vote(1, 3, {0, 0}, false).granted);
  EXPECT_TRUE(n.vote(2, 3, {0, 0}, false).granted);
  EXPECT_EQ(n.s.cell(), (ElectionCell{2, 3, kNoBroker}));
}

TEST(QuorumState, AVoterInDoubtHearsAllOthersAndThenVotesForTheLongestLogInANewEpoch) {
  One n;
  n.s.doubt_last_write(n.now + 30s);
  EXPECT_FALSE(n.vote(1, 2, {1, 4}, true).granted);
  EXPECT_FALSE(n.vote(2, 3, {1, 5}, false).granted) << "it may have voted in this epoch";
  EXPECT_FALSE(n.vote(2, 2, {1, 4}, true).granted) << "it may have acknowledged the fifth record";
  EXPECT_TRUE(n.vote(2, 3, {1, 5}, true).granted);
  EXPECT_TRUE(n.vote(3, 3, {1, 5}, false).granted);
}

TEST(QuorumState, AVoterInDoubtLeadsWithoutAnAbsentOneOnlyAfterTheWait) {
  One n;
  const MonoTime until = n.now + 30s;
  n.s.doubt_last_write(until);
  while (!n.s.leads() && n.now < until + 5s) n.win();
  EXPECT_TRUE(n.s.leads() && n.now >= until);
  EXPECT_FALSE(n.s.in_doubt());
}

TEST(QuorumState, AVoterInDoubtPassesOverALongerLogOnlyOnceThatVoterIsSilent) {
  One n;
  n.s.doubt_last_write(n.now);
  EXPECT_TRUE(n.vote(1, 2, {1, 5}, true).granted);
  EXPECT_FALSE(n.vote(1, 3, {1, 4}, true).granted);
  n.now = n.now + QuorumTiming{}.silent_wait;
  EXPECT_TRUE(n.vote(1, 3, {1, 4}, true).granted);
}

TEST(QuorumState, AVoteOfAnOlderEpochIsFenced) {
  One n({}, 3, {5, kNoBroker, kNoBroker});
  VoteAnswer a = n.vote(4, 2, {9, 9}, false);
  EXPECT_TRUE(a.fenced && !a.granted);
  EXPECT_EQ(a.epoch, 5);
}

TEST(QuorumState, AnEpochThatLeavesNoRoomForTheNextIsNotBelieved) {
  constexpr LeaderEpoch kLast = std::numeric_limits<LeaderEpoch>::max();
  One n({}, 3, {5, kNoBroker, kNoBroker});
  n.take();
  for (LeaderEpoch epoch : {kLast, kLast - 1, kEpochHigh, -1, std::numeric_limits<LeaderEpoch>::min()}) {
    for (bool pre : {true, false}) {
      VoteAnswer a = n.vote(epoch, 2, {0, 0}, pre);
      EXPECT_TRUE(a.refused && !a.granted && !a.fenced) << epoch;
      EXPECT_EQ(a.epoch, 5);
    }
    EXPECT_EQ(n.s.on_begin_epoch(2, epoch, n.now, n.out), ErrorCode::invalid_request) << epoch;
    EXPECT_EQ(n.s.on_end_epoch(2, epoch, {1}, n.now, n.out), ErrorCode::invalid_request) << epoch;
  }
  n.s.on_leader_heard(2, kLast, n.now, n.out);
  n.s.on_fetch_answer(2, 5, {.leader = 2, .epoch = kLast}, n.now, n.out);
  EXPECT_EQ(n.s.cell().epoch, 5);
  EXPECT_FALSE(n.out.persist);
}

TEST(QuorumState, TheHighestEpochThatARequestMayLeapToLeavesElectionsEnough) {
  One n;
  EXPECT_TRUE(n.vote(kEpochHigh - 1, 2, {0, 0}, false).granted);
  n.win();
  ASSERT_TRUE(n.s.leads());
  EXPECT_EQ(n.s.cell().epoch, kEpochHigh);
  EXPECT_EQ(n.s.on_begin_epoch(3, kEpochHigh + kEpochStep + 1, n.now, n.out), ErrorCode::invalid_request);
  EXPECT_EQ(n.s.on_begin_epoch(3, kEpochHigh + kEpochStep, n.now, n.out), ErrorCode::none);
  EXPECT_EQ(n.s.leader(), 3);
  // A voter that was away while many were elected learns of it from the answers to its own requests.
  One late;
  late.s.on_leader_heard(3, kEpochHigh + 5000, late.now, late.out);
  EXPECT_EQ(late.s.cell().epoch, kEpochHigh + 5000);
}

TEST(QuorumState, NobodyCampaignsBeyondTheLastEpoch) {
  One n({}, 3, {kEpochMax, kNoBroker, kNoBroker});
  n.win();
  EXPECT_FALSE(n.s.leads());
  EXPECT_EQ(n.s.cell().epoch, kEpochMax);
  n.tick();
  n.s.check_invariants();
}

TEST(QuorumState, AShorterLogGetsNoVote) {
  One n({{1, 1}, {2, 2}});
  EXPECT_FALSE(n.vote(3, 2, {1, 9}, false).granted);  // longer, of an older epoch
  EXPECT_FALSE(n.vote(3, 2, {2, 1}, false).granted);
  EXPECT_TRUE(n.vote(3, 2, {2, 2}, false).granted);
}

TEST(QuorumState, ASilentLeaderIsContestedSoonWhereItUsuallyAnswers) {
  auto waits = [](int pause_ms) {
    One n;
    n.s.on_begin_epoch(2, 1, n.now, n.out);
    for (int i = 0; i < 20; i++) {
      n.now = n.now + Duration{int64_t{pause_ms} * 1'000'000};
      n.s.on_fetch_answer(2, 1, {.leader = 2, .epoch = 1}, n.now, n.out);
    }
    return n.s.wake_at() - n.now;
  };
  EXPECT_EQ(waits(100), Duration{600'000'000});
  EXPECT_EQ(waits(400), Duration{1'200'000'000});
  EXPECT_EQ(waits(900), Duration{2'000'000'000});
}

TEST(QuorumState, ALeaderIsNotBlamedWhileOurOwnDiskIsBusy) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.s.on_fetch_answer(2, 1, {.leader = 2, .epoch = 1}, n.now, n.out);
  n.log.entries.push_back({1, 0});  // not durable: the next fetch waits
  for (int i = 0; i < 10; i++) n.tick();
  EXPECT_EQ(n.s.role(), QuorumRole::follower);
  n.now = n.s.wake_at() - 1ms;
  n.log.durable = 1;
  n.s.on_durable(n.now, n.out);  // the fetch leaves
  EXPECT_EQ(n.s.wake_at() - n.now, QuorumTiming{}.fetch_timeout);
  n.tick();
  EXPECT_EQ(n.s.role(), QuorumRole::prospective);
}

TEST(QuorumState, TrafficFromTheLeaderStandsInForALateResponseButNotForAFailedOne) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.s.on_fetch_answer(2, 1, {.leader = 2, .epoch = 1}, n.now, n.out);
  const MonoTime due = n.s.wake_at();
  n.s.on_traffic(2, n.now + 100ms);
  n.s.on_traffic(3, n.now + 1s);
  EXPECT_EQ(n.s.wake_at(), due);
  n.s.on_traffic(2, n.now + 1s);
  EXPECT_EQ(n.s.wake_at(), due + 1s);
  n.s.fetch_failed();
  n.s.on_traffic(2, n.now + 1500ms);
  EXPECT_EQ(n.s.wake_at(), due + 1s);
}

TEST(QuorumState, AVoteSurvivesARestart) {
  One n({}, 3, {4, 2, kNoBroker});
  EXPECT_FALSE(n.vote(4, 3, {0, 0}, false).granted);
  EXPECT_TRUE(n.vote(4, 2, {0, 0}, false).granted);
}

TEST(QuorumState, WhoHearsFromTheLeaderRefusesPreVotes) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  EXPECT_TRUE(n.vote(1, 3, {0, 0}, true).granted);  // not heard by a fetch yet (KIP-996)
  n.s.on_fetch_answer(2, 1, {.leader = 2, .epoch = 1}, n.now, n.out);
  EXPECT_FALSE(n.vote(1, 3, {0, 0}, true).granted);
  n.s.on_leader_gone(2, n.now);
  EXPECT_TRUE(n.vote(1, 3, {0, 0}, true).granted);
  EXPECT_LT(n.s.wake_at() - n.now, Duration{50'000'000});
}

TEST(QuorumState, ARejectedPreVoteGoesBackToTheLeader) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.tick();
  ASSERT_EQ(n.s.role(), QuorumRole::prospective);
  VoteAsk ask = n.out.votes.back().ask;
  n.s.on_vote_answer(2, ask, {.epoch = 1, .leader = 2}, n.now, n.out);
  n.s.on_vote_answer(3, ask, {.epoch = 1, .leader = 2}, n.now, n.out);
  EXPECT_EQ(n.s.role(), QuorumRole::follower);
  EXPECT_EQ(n.s.cell().epoch, 1);
}

TEST(QuorumState, TheHighWatermarkNeedsAMajorityOfDurableOffsets) {
  One n;
  n.win();
  ASSERT_TRUE(n.s.leads());
  EXPECT_EQ(n.s.high_watermark(), 0);
  n.s.on_fetch({.replica = 2, .epoch = 1, .offset = 0}, n.now, n.out);
  EXPECT_EQ(n.s.high_watermark(), 0);
  n.s.on_fetch({.replica = 2, .epoch = 1, .offset = 1, .last_epoch = 1}, n.now, n.out);
  EXPECT_EQ(n.s.high_watermark(), 1);
  n.log.entries.push_back({1, 5});  // not durable here yet
  n.s.on_fetch({.replica = 2, .epoch = 1, .offset = 2, .last_epoch = 1}, n.now, n.out);
  EXPECT_EQ(n.s.high_watermark(), 1);
  n.s.on_fetch({.replica = 3, .epoch = 1, .offset = 2, .last_epoch = 1}, n.now, n.out);
  EXPECT_EQ(n.s.high_watermark(), 2);  // two others are a majority without us
}

/// Raft's figure 8: a record of epoch 1 on a majority, counted under a leader of epoch 3 whose own first record is not
/// on one, may still be lost.
TEST(QuorumState, ARecordOfAnOlderEpochIsNotCommittedByCounting) {
  auto committed = [] {
    One n({{1, 1}}, 3, {2, kNoBroker, kNoBroker});
    n.win();
    CHECK(n.s.leads(), "the vote was won");
    n.s.on_fetch({.replica = 2, .epoch = 3, .offset = 1, .last_epoch = 1}, n.now, n.out);
    Offset by_counting = n.s.high_watermark();
    n.s.on_fetch({.replica = 2, .epoch = 3, .offset = 2, .last_epoch = 3}, n.now, n.out);
    EXPECT_EQ(n.s.high_watermark(), 2);
    return by_counting;
  };
  EXPECT_EQ(committed(), 0);
  faults().count_old_epoch = true;
  EXPECT_EQ(committed(), 1) << "the switch breaks what this test watches";
  faults().count_old_epoch = false;
}

TEST(QuorumState, ADivergingFollowerIsToldWhereItsEpochEnds) {
  One n({{1, 1}, {1, 2}, {3, 3}}, 3, {3, kNoBroker, kNoBroker});
  n.win();
  auto diverging = [&](Offset offset, LeaderEpoch last) {
    return n.s.on_fetch({.replica = 2, .epoch = 4, .offset = offset, .last_epoch = last}, n.now, n.out).diverging;
  };
  EXPECT_FALSE(diverging(2, 1));
  EXPECT_EQ(diverging(5, 2), (LogEnd{1, 2}));  // epoch 2 is unknown here
  EXPECT_EQ(diverging(3, 1), (LogEnd{1, 2}));  // longer in epoch 1 than we are
  One f({{1, 1}, {1, 2}, {2, 7}, {2, 8}, {2, 9}});
  EXPECT_EQ(f.s.truncation_point({1, 2}), 2);
  EXPECT_EQ(f.s.truncation_point({2, 3}), 3);
  EXPECT_EQ(f.s.truncation_point({0, 0}), 0);
}

TEST(QuorumState, ALeaderStepsDownForANewerEpochAndIsFencedInItsOwn) {
  One n;
  n.win();
  ASSERT_TRUE(n.s.leads());
  EXPECT_EQ(n.s.on_fetch({.replica = 2, .epoch = 0, .offset = 0}, n.now, n.out).error, ErrorCode::fenced_leader_epoch);
  EXPECT_EQ(n.s.on_fetch({.replica = 2, .epoch = 2, .offset = 0}, n.now, n.out).error, ErrorCode::unknown_leader_epoch);
  n.take();
  EXPECT_EQ(n.s.on_begin_epoch(3, 2, n.now, n.out), ErrorCode::none);
  EXPECT_TRUE(n.out.lost_leadership);
  EXPECT_EQ(n.s.leader(), 3);
  EXPECT_EQ(n.s.on_begin_epoch(2, 1, n.now, n.out), ErrorCode::fenced_leader_epoch);
  EXPECT_EQ(n.s.on_fetch({.replica = 2, .epoch = 2, .offset = 0}, n.now, n.out).error,
            ErrorCode::not_leader_or_follower);
}

TEST(QuorumState, ALeaderWithoutAMajorityGivesUpUnlessItStoodStillItself) {
  One n;
  n.win();
  MonoTime start = n.now;
  n.hold_up(10s);
  n.s.on_tick(n.now, n.out);
  EXPECT_TRUE(n.s.leads());
  while (n.s.leads() && n.now - start < Duration{20'000'000'000}) n.tick();
  EXPECT_FALSE(n.s.leads());
  EXPECT_EQ(n.s.cell().epoch, 1);
}

TEST(QuorumState, AStoppingLeaderNamesTheLongestLogFirst) {
  One n;
  n.win();
  n.s.on_fetch({.replica = 2, .epoch = 1, .offset = 0}, n.now, n.out);
  n.s.on_fetch({.replica = 3, .epoch = 1, .offset = 1, .last_epoch = 1}, n.now, n.out);
  n.take();
  n.s.on_stop(n.now, n.out);
  EXPECT_EQ(n.out.successors, (std::vector<BrokerId>{3, 2}));
  EXPECT_EQ(n.out.ended_epoch, 1);
  EXPECT_EQ(n.s.wake_at(), MonoTime::max());
}

/// A single voter appends before its cell is on disk, so a restart may find records of an epoch that the cell lacks.
TEST(QuorumState, ARestartContinuesFromTheEpochOfTheLog) {
  One n({{5, 1}}, 3, {3, 2, 2});
  EXPECT_EQ(n.s.cell(), (ElectionCell{5, kNoBroker, kNoBroker})) << "the vote was one of epoch 3";
  One same({{5, 1}}, 3, {5, 2, 2});
  EXPECT_EQ(same.s.cell(), (ElectionCell{5, 2, kNoBroker})) << "the vote counts, the leader may have restarted, too";
}

TEST(QuorumState, TheCheckpointedHighWatermarkIsCappedAtTheLogEnd) {
  MemoryQuorumLog log = One::make({{1, 1}, {1, 2}});
  SplitMix64 random{7};
  QuorumEffects out;
  for (auto [stored, expected] : {std::pair<Offset, Offset>{9, 2}, {1, 1}}) {
    QuorumState s({1}, One::set(3), {}, log, random);
    s.start({.epoch = 1}, stored, {}, MonoTime{1}, out);
    EXPECT_EQ(s.high_watermark(), expected);
  }
}

TEST(QuorumState, OnlyVotesOfTheCurrentRoundAndOfVotersCount) {
  One n({{0, 0}}, 5);
  n.tick();
  const VoteAsk pre = n.out.votes.back().ask;
  auto answer = [&](BrokerId from, const VoteAsk& ask, LeaderEpoch epoch) {
    n.s.on_vote_answer(from, ask, {.granted = true, .epoch = epoch}, n.now, n.out);
  };
  answer(9, pre, 0);
  answer(2, pre, 0);
  answer(2, pre, 0);
  EXPECT_EQ(n.s.role(), QuorumRole::prospective) << "a node that is not a voter, and one voter twice";
  answer(3, pre, 0);
  ASSERT_EQ(n.s.role(), QuorumRole::candidate);
  const VoteAsk first = n.out.votes.back().ask;
  answer(4, pre, 0);
  answer(5, pre, 0);
  EXPECT_EQ(n.s.role(), QuorumRole::candidate) << "a pre-vote is not a vote";
  n.tick();
  ASSERT_EQ(n.s.role(), QuorumRole::prospective);
  for (BrokerId voter : {2, 3}) answer(voter, n.out.votes.back().ask, 1);
  ASSERT_EQ(n.s.role(), QuorumRole::candidate);
  ASSERT_EQ(n.s.cell().epoch, 2);
  for (BrokerId voter : {2, 3}) answer(voter, first, 1);
  EXPECT_EQ(n.s.role(), QuorumRole::candidate) << "votes of epoch 1 elect no leader of epoch 2";
  for (BrokerId voter : {4, 5}) answer(voter, n.out.votes.back().ask, 2);
  EXPECT_TRUE(n.s.leads());
}

TEST(QuorumState, AVoterWithALeaderOrACandidacyOfItsOwnVotesForNobodyElseInThatEpoch) {
  One follower;
  follower.s.on_begin_epoch(2, 1, follower.now, follower.out);
  EXPECT_FALSE(follower.vote(1, 3, {0, 0}, false).granted);
  // It still has that leader's word when it has lost contact with it.
  follower.tick();
  ASSERT_EQ(follower.s.role(), QuorumRole::prospective);
  EXPECT_FALSE(follower.vote(1, 3, {0, 0}, false).granted);
  EXPECT_EQ(follower.s.cell(), (ElectionCell{1, kNoBroker, 2}));

  One candidate;
  candidate.tick();
  candidate.grant_pre_votes();
  ASSERT_EQ(candidate.s.role(), QuorumRole::candidate);
  EXPECT_FALSE(candidate.vote(1, 3, {9, 9}, false).granted);
  EXPECT_TRUE(candidate.vote(1, 3, {9, 9}, true).granted);

  One leader;
  leader.win();
  ASSERT_TRUE(leader.s.leads());
  for (bool pre : {true, false}) EXPECT_FALSE(leader.vote(1, 3, {9, 9}, pre).granted);
  EXPECT_TRUE(leader.s.leads());
}

TEST(QuorumState, AHigherEpochInAVoteRequestDeposesEvenWithoutAVote) {
  One n;
  n.win();
  ASSERT_TRUE(n.s.leads());
  n.take();
  EXPECT_FALSE(n.vote(2, 3, {0, 0}, false).granted) << "it lacks the leader's first record";
  EXPECT_EQ(n.s.cell(), (ElectionCell{2, kNoBroker, kNoBroker}));
  EXPECT_TRUE(n.out.lost_leadership && n.out.persist);
}

TEST(QuorumState, OnlyAnAnswerOfTheCurrentLeaderAndEpochKeepsAFollowerWaiting) {
  One n;
  n.s.on_begin_epoch(2, 2, n.now, n.out);
  const MonoTime due = n.s.wake_at();
  EXPECT_EQ(due - n.now, QuorumTiming{}.fetch_timeout);
  n.now = n.now + Duration{500'000'000};
  auto answer = [&](BrokerId from, LeaderEpoch asked_in, ErrorCode error) {
    return n.s.on_fetch_answer(from, asked_in, {.error = error, .leader = 2, .epoch = 2}, n.now, n.out);
  };
  EXPECT_FALSE(answer(3, 2, ErrorCode::none)) << "another node";
  EXPECT_FALSE(answer(2, 1, ErrorCode::none)) << "asked in an earlier epoch";
  EXPECT_FALSE(answer(2, 2, ErrorCode::not_leader_or_follower));
  EXPECT_EQ(n.s.wake_at(), due);
  EXPECT_TRUE(answer(2, 2, ErrorCode::none));
  EXPECT_GT(n.s.wake_at(), due);
}

TEST(QuorumState, AFollowersHighWatermarkIsTheLeadersWithinItsOwnLog) {
  One n({{1, 0}, {1, 1}});
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.take();
  n.s.on_leader_high_watermark(1, n.out);
  EXPECT_EQ(n.s.high_watermark(), 1);
  EXPECT_TRUE(n.take().high_watermark_moved);
  n.s.on_leader_high_watermark(0, n.out);
  EXPECT_EQ(n.s.high_watermark(), 1) << "it never falls";
  EXPECT_FALSE(n.take().high_watermark_moved);
  n.s.on_leader_high_watermark(9, n.out);
  EXPECT_EQ(n.s.high_watermark(), 2);
}

TEST(QuorumState, AnEndedEpochIsContestedInTheOrderOfItsSuccessors) {
  auto waits = [](std::vector<BrokerId> successors, BrokerId from, LeaderEpoch epoch) {
    One n;
    n.s.on_begin_epoch(2, 3, n.now, n.out);
    EXPECT_EQ(n.s.on_end_epoch(from, epoch, successors, n.now, n.out),
              epoch < 3 ? ErrorCode::fenced_leader_epoch : ErrorCode::none);
    return n.s.wake_at() - n.now;
  };
  const QuorumTiming timing;
  EXPECT_EQ(waits({1, 3}, 2, 3), Duration{0});
  EXPECT_EQ(waits({3, 1}, 2, 3), timing.rank_delay);
  EXPECT_EQ(waits({1, 3}, 2, 2), timing.fetch_timeout) << "an epoch that is over already";
  EXPECT_EQ(waits({1, 3}, 3, 3), timing.fetch_timeout) << "node 3 does not lead";
}

TEST(QuorumState, OnlyTheLossOfItsOwnLeaderMakesAFollowerCampaign) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.s.on_fetch_answer(2, 1, {.leader = 2, .epoch = 1}, n.now, n.out);
  const MonoTime due = n.s.wake_at();
  n.s.on_leader_gone(3, n.now);
  EXPECT_EQ(n.s.wake_at(), due);
  EXPECT_FALSE(n.vote(1, 3, {0, 0}, true).granted);
  n.s.on_leader_gone(2, n.now);
  EXPECT_LT(n.s.wake_at(), due);
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  EXPECT_FALSE(n.vote(1, 3, {0, 0}, true).granted) << "the leader itself says that it is there";
}

TEST(QuorumState, AFetchThatNoReplicaCanSendIsRefused) {
  One n;
  n.win();
  for (auto [replica, offset] : {std::pair<BrokerId, Offset>{1, 0}, {-2, 0}, {2, -1}})
    EXPECT_EQ(n.s.on_fetch({.replica = replica, .epoch = 1, .offset = offset}, n.now, n.out).error,
              ErrorCode::invalid_request)
        << replica << " at " << offset;
  EXPECT_EQ(n.s.on_fetch({.replica = kNoBroker, .epoch = 1, .offset = 1, .last_epoch = 1}, n.now, n.out).error,
            ErrorCode::none);
  EXPECT_EQ(n.s.high_watermark(), 0) << "a reader without an id acknowledges nothing";
  EXPECT_EQ(n.s.progress().replicas().size(), 2u);
}

TEST(QuorumState, AnObserverNeitherCommitsNorKeepsALeaderInOffice) {
  One n;
  n.win();
  const MonoTime start = n.now;
  n.s.on_fetch({.replica = 7, .epoch = 1, .offset = 1, .last_epoch = 1}, n.now, n.out);
  EXPECT_EQ(n.s.high_watermark(), 0);
  while (n.s.leads() && n.now - start < Duration{10'000'000'000}) {
    n.tick();
    if (n.s.leads()) n.s.on_fetch({.replica = 7, .epoch = 1, .offset = 1, .last_epoch = 1}, n.now, n.out);
  }
  EXPECT_FALSE(n.s.leads());
  EXPECT_GE(n.now - start, QuorumTiming{}.fetch_timeout * 3 / 2);
}

TEST(QuorumState, ALeaderAnnouncesItsEpochToVotersUntilTheyFetch) {
  One n;
  n.win();
  EXPECT_EQ(n.take().begin_epoch_to, (std::vector<BrokerId>{2, 3}));
  n.s.on_fetch({.replica = 2, .epoch = 1, .offset = 1, .last_epoch = 1}, n.now, n.out);
  n.tick();
  EXPECT_EQ(n.take().begin_epoch_to, std::vector<BrokerId>{3});
  n.s.on_fetch({.replica = 3, .epoch = 1, .offset = 0}, n.now, n.out);
  n.tick();
  EXPECT_TRUE(n.take().begin_epoch_to.empty());
}

TEST(QuorumState, AStoppingVoterNeverCampaignsAndStillVotes) {
  One n;
  n.s.on_stop(n.now, n.out);
  EXPECT_EQ(n.s.wake_at(), MonoTime::max());
  EXPECT_TRUE(n.vote(1, 2, {0, 0}, false).granted);
  EXPECT_EQ(n.s.wake_at(), MonoTime::max());
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.s.on_leader_gone(2, n.now);
  n.tick();
  EXPECT_EQ(n.s.role(), QuorumRole::unattached);
  EXPECT_EQ(n.s.wake_at(), MonoTime::max());
}

/// A node outside the voter set: it follows, asks the voters in turn for the leader, and never campaigns.
TEST(QuorumState, AnObserverLooksForTheLeaderAndNeverCampaigns) {
  MemoryQuorumLog log;
  SplitMix64 random{7};
  QuorumState s({9}, One::set(3), {}, log, random);
  QuorumEffects out;
  MonoTime now{1};
  s.start({}, 0, {}, now, out);
  std::set<BrokerId> asked;
  for (int i = 0; i < 3; i++) asked.insert(s.fetch_from()), s.fetch_failed();
  EXPECT_EQ(asked, (std::set<BrokerId>{1, 2, 3}));
  EXPECT_EQ(s.wake_at(), MonoTime::max());
  s.on_leader_heard(2, 1, now, out);
  EXPECT_EQ(s.fetch_from(), 2);
  s.fetch_failed();
  EXPECT_EQ(s.fetch_from(), 2) << "one failure does not depose the leader";
  now = s.wake_at();
  s.on_tick(now, out);
  EXPECT_EQ(s.role(), QuorumRole::unattached);
  EXPECT_TRUE(out.votes.empty());
}

TEST(QuorumState, NothingHappensBeforeTheTimerIsDue) {
  One n;
  n.s.on_tick(n.s.wake_at() - Duration{1}, n.out);
  EXPECT_EQ(n.s.role(), QuorumRole::unattached);
  EXPECT_TRUE(n.out.votes.empty());
}

/// Otherwise it would append to records that the leader does not have.
TEST(QuorumState, AFollowerThatEndsInAnEpochUnknownToTheLeaderDivergesThoughItsLogIsNoLonger) {
  One n({{1, 1}, {1, 2}, {3, 3}}, 3, {3, kNoBroker, kNoBroker});
  n.win();
  auto diverging = [&](Offset offset, LeaderEpoch last) {
    return n.s.on_fetch({.replica = 2, .epoch = 4, .offset = offset, .last_epoch = last}, n.now, n.out).diverging;
  };
  EXPECT_EQ(diverging(2, 2), (LogEnd{1, 2}));
  EXPECT_EQ(diverging(1, 0), (LogEnd{0, 0})) << "nothing in common";
  EXPECT_EQ(n.s.progress().find(2)->durable_end, kNoOffset) << "a diverging log acknowledges nothing";
}

TEST(QuorumState, ALateGrantDoesNotMakeAFollowerACandidate) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.tick();
  ASSERT_EQ(n.s.role(), QuorumRole::prospective);
  const VoteAsk ask = n.out.votes.back().ask;
  n.s.on_begin_epoch(2, 1, n.now, n.out);  // the leader is there after all
  EXPECT_EQ(n.s.role(), QuorumRole::follower);
  for (BrokerId voter : {2, 3}) n.s.on_vote_answer(voter, ask, {.granted = true, .epoch = 1}, n.now, n.out);
  EXPECT_EQ(n.s.role(), QuorumRole::follower);
}

TEST(QuorumState, ANewerEpochInAnAnswerEndsACandidacy) {
  One n;
  n.tick();
  n.grant_pre_votes();
  ASSERT_EQ(n.s.role(), QuorumRole::candidate);
  const VoteAsk ask = n.out.votes.back().ask;
  n.s.on_vote_answer(3, ask, {.fenced = true, .epoch = 7}, n.now, n.out);
  EXPECT_EQ(n.s.role(), QuorumRole::unattached);
  EXPECT_EQ(n.s.cell(), (ElectionCell{7, kNoBroker, kNoBroker}));
  n.s.on_vote_answer(2, ask, {.granted = true, .epoch = 1}, n.now, n.out);
  EXPECT_FALSE(n.s.leads());
}

TEST(QuorumState, WhatIsHeardOfLeadersOfOlderEpochsOrOfItselfChangesNothing) {
  One n({}, 3, {5, 1, 1});
  n.take();
  for (auto [leader, epoch] : {std::pair<BrokerId, LeaderEpoch>{2, 4}, {1, 5}, {kNoBroker, 5}}) {
    n.s.on_leader_heard(leader, epoch, n.now, n.out);
    EXPECT_EQ(n.s.role(), QuorumRole::unattached) << leader << " in epoch " << epoch;
    EXPECT_EQ(n.s.cell(), (ElectionCell{5, 1, kNoBroker}));
  }
  n.s.on_leader_heard(kNoBroker, 6, n.now, n.out);
  EXPECT_EQ(n.s.cell(), (ElectionCell{6, kNoBroker, kNoBroker}));
  n.s.on_leader_heard(3, 6, n.now, n.out);
  EXPECT_EQ(n.s.leader(), 3);
  EXPECT_TRUE(n.out.leader_changed && n.out.persist);
}

TEST(QuorumState, AFetchSentToAFormerLeaderRevealsTheNewOne) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  EXPECT_FALSE(
      n.s.on_fetch_answer(2, 1, {.error = ErrorCode::fenced_leader_epoch, .leader = 3, .epoch = 2}, n.now, n.out));
  EXPECT_EQ(n.s.leader(), 3);
  EXPECT_EQ(n.s.cell().epoch, 2);
}

TEST(QuorumState, PreVotesAreGrantedToEveryCandidateWithACompleteLog) {
  One n;
  ASSERT_TRUE(n.vote(1, 2, {0, 0}, false).granted);
  EXPECT_TRUE(n.vote(1, 3, {0, 0}, true).granted) << "a vote binds in its own epoch only";
}

TEST(QuorumState, AFollowerGrantsPreVotesAgainstALeaderThatItDoesNotHear) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.s.on_fetch_answer(2, 1, {.leader = 2, .epoch = 1}, n.now, n.out);
  n.now = n.now + QuorumTiming{}.fetch_timeout / 2 - Duration{1};
  EXPECT_FALSE(n.vote(1, 3, {0, 0}, true).granted);
  n.now = n.now + Duration{1};
  EXPECT_TRUE(n.vote(1, 3, {0, 0}, true).granted) << "half of the time that makes this node campaign itself";
  n.s.on_fetch_answer(2, 1, {.leader = 2, .epoch = 1}, n.now, n.out);
  EXPECT_FALSE(n.vote(1, 3, {0, 0}, true).granted);
  n.s.on_begin_epoch(3, 2, n.now, n.out);
  EXPECT_TRUE(n.vote(2, 2, {0, 0}, true).granted) << "it has not heard the new leader yet";
  n.s.on_fetch_answer(3, 2, {.leader = 3, .epoch = 2}, n.now, n.out);
  EXPECT_FALSE(n.vote(2, 2, {0, 0}, true).granted);
  n.s.on_end_epoch(3, 2, {2, 1}, n.now, n.out);
  EXPECT_TRUE(n.vote(2, 2, {0, 0}, true).granted) << "the leader resigned";
}

TEST(QuorumState, AProspectiveCandidateStepsBackForABetterOne) {
  auto role_after_grants = [](BrokerId other, LogEnd log) {
    One n({{1, 1}}, 5, {1, kNoBroker, kNoBroker});
    n.tick();
    const VoteAsk ask = n.out.votes.back().ask;
    EXPECT_EQ(n.vote(1, other, log, true).granted, log >= (LogEnd{1, 1}));
    for (BrokerId voter : {4, 5}) n.s.on_vote_answer(voter, ask, {.granted = true, .epoch = 1}, n.now, n.out);
    return n.s.role();
  };
  EXPECT_EQ(role_after_grants(3, {1, 1}), QuorumRole::candidate) << "equal logs: the smaller id campaigns";
  EXPECT_EQ(role_after_grants(0, {1, 1}), QuorumRole::prospective);
  EXPECT_EQ(role_after_grants(3, {1, 2}), QuorumRole::prospective);
  EXPECT_EQ(role_after_grants(0, {1, 0}), QuorumRole::candidate) << "what is not granted is no reason";
}

TEST(QuorumState, ALostRoundIsFollowedByAnother) {
  One n;
  n.tick();
  const VoteAsk first = n.out.votes.back().ask;
  for (BrokerId voter : {2, 3}) n.s.on_vote_answer(voter, first, {}, n.now, n.out);
  EXPECT_EQ(n.s.role(), QuorumRole::prospective);
  EXPECT_LT(n.s.wake_at() - n.now, QuorumTiming{}.election_timeout);
  n.take();
  n.tick();
  ASSERT_EQ(n.out.votes.size(), 2u);
  n.grant_pre_votes();
  EXPECT_EQ(n.s.role(), QuorumRole::candidate);
}

TEST(QuorumState, CampaignsInQuickSuccessionAreHastyUnlessLeadersDie) {
  for (bool gone : {false, true}) {
    One n;
    for (int round = 0; round < 3; ++round) {
      if (round == 2) n.now = n.now + 5s;
      n.s.on_begin_epoch(2, n.s.cell().epoch + 1, n.now, n.out);
      if (gone) n.s.on_leader_gone(2, n.now);
      n.win(3);
      EXPECT_EQ(n.take().hasty_election, !gone && round == 1) << round;
    }
  }
}

TEST(QuorumState, AStallOfItsOwnDoesNotLengthenLaterWaits) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  for (int i = 0; i < 20; ++i) {
    n.now = n.now + 100ms;
    if (i == 15) n.hold_up(5s);
    n.s.on_fetch_answer(2, 1, {.leader = 2, .epoch = 1}, n.now, n.out);
  }
  EXPECT_EQ(n.s.wake_at(), n.now + 600ms);
}

TEST(QuorumState, AStallOfItsOwnIsNotHeldAgainstTheLeader) {
  for (bool gone : {false, true}) {
    One n;
    n.s.on_begin_epoch(2, 1, n.now, n.out);
    n.s.on_fetch_answer(2, 1, {.leader = 2, .epoch = 1}, n.now, n.out);
    if (gone) n.s.on_leader_gone(2, n.now);
    n.hold_up(3s);
    n.s.on_tick(n.now, n.out);
    EXPECT_EQ(n.s.role(), gone ? QuorumRole::prospective : QuorumRole::follower);
    if (gone) continue;
    EXPECT_GT(n.s.wake_at(), n.now);
    n.tick();
    EXPECT_EQ(n.s.role(), QuorumRole::prospective) << "once only";
  }
}

TEST(QuorumState, ALeaderThatIsGoneIsNotWaitedForBecauseOfABusyDisk) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.log.entries.push_back({1, 0});
  n.s.on_leader_gone(2, n.now);
  n.tick();
  EXPECT_EQ(n.s.role(), QuorumRole::prospective);
}

TEST(QuorumState, OnlyALeaderCountsReplicasAndOnlyAFollowerBelievesAHighWatermark) {
  One n;
  n.win();
  n.s.on_leader_high_watermark(1, n.out);
  EXPECT_EQ(n.s.high_watermark(), 0) << "this node leads";
  n.log.entries.push_back({1, 1});  // not durable here
  n.s.on_fetch({.replica = 2, .epoch = 1, .offset = 2, .last_epoch = 1}, n.now, n.out);
  ASSERT_EQ(n.s.high_watermark(), 1);
  EXPECT_TRUE(n.take().high_watermark_moved);
  n.s.on_begin_epoch(3, 2, n.now, n.out);
  n.log.durable = 2;
  n.s.on_durable(n.now, n.out);
  EXPECT_EQ(n.s.high_watermark(), 1) << "the new leader may not have that record";
}

TEST(QuorumState, ANewTermCountsNoFetchOfTheLastOne) {
  One n;
  n.win();
  n.s.on_fetch({.replica = 2, .epoch = 1, .offset = 1, .last_epoch = 1}, n.now, n.out);
  ASSERT_EQ(n.s.high_watermark(), 1);
  n.s.on_leader_heard(kNoBroker, 2, n.now, n.out);
  n.win();
  ASSERT_TRUE(n.s.leads());
  EXPECT_EQ(n.s.progress().find(2)->durable_end, kNoOffset);
  EXPECT_FALSE(n.s.progress().find(2)->fetched);
  EXPECT_EQ(n.s.progress().epoch_start(), 1);
}

TEST(QuorumState, AVoterThatStopsFetchingIsToldOfTheEpochAgain) {
  One n;
  n.win();
  for (BrokerId id : {2, 3}) n.s.on_fetch({.replica = id, .epoch = 1, .offset = 0}, n.now, n.out);
  const MonoTime silent_since = n.now;
  n.take();
  std::vector<BrokerId> told;
  while (told.empty() && n.now - silent_since < Duration{5'000'000'000}) {
    n.tick();
    n.s.on_fetch({.replica = 2, .epoch = 1, .offset = 0}, n.now, n.out);
    told = n.take().begin_epoch_to;
  }
  EXPECT_EQ(told, std::vector<BrokerId>{3});
  EXPECT_GE(n.now - silent_since, QuorumTiming{}.fetch_timeout / 2);
  EXPECT_LE(n.now - silent_since, QuorumTiming{}.fetch_timeout);
}

TEST(QuorumState, TheLeadersOwnDiskMayBeTheLastOfAMajority) {
  One n;
  n.win();
  n.log.entries.push_back({1, 1});
  n.s.on_fetch({.replica = 2, .epoch = 1, .offset = 2, .last_epoch = 1}, n.now, n.out);
  ASSERT_EQ(n.s.high_watermark(), 1);
  n.log.durable = 2;
  n.take();
  n.s.on_durable(n.now, n.out);
  EXPECT_EQ(n.s.high_watermark(), 2);
  EXPECT_TRUE(n.out.high_watermark_moved);
}

TEST(QuorumState, AVoterGivesItsCandidateAWholeElectionTimeout) {
  One n;
  n.tick();
  ASSERT_EQ(n.s.role(), QuorumRole::prospective);
  ASSERT_TRUE(n.vote(1, 2, {0, 0}, false).granted);
  EXPECT_EQ(n.s.role(), QuorumRole::unattached) << "it gives up its own candidacy";
  EXPECT_GE(n.s.wake_at() - n.now, QuorumTiming{}.election_timeout);
  One candidate;
  candidate.tick();
  candidate.grant_pre_votes();
  ASSERT_EQ(candidate.s.role(), QuorumRole::candidate);
  EXPECT_GE(candidate.s.wake_at() - candidate.now, QuorumTiming{}.election_timeout);
}

TEST(QuorumState, ALeaderThatAnswersAgainIsNotGone) {
  One n;
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.s.on_leader_gone(2, n.now);
  n.s.on_fetch_answer(2, 1, {.leader = 2, .epoch = 1}, n.now, n.out);
  EXPECT_FALSE(n.vote(1, 3, {0, 0}, true).granted);
}

}  // namespace weir::replication::test
