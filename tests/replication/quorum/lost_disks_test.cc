// QuorumState of voters whose disks lost records or were replaced.
#include <gtest/gtest.h>

#include "tests/replication/quorum/one_voter.h"

namespace weir::replication::test {
namespace {

TEST(QuorumState, AVoterThatLostRecordsVotesAsIfItHadThemAndDoesNotCampaign) {
  One n({{1, 0}}, 3, {}, {1, 3});
  n.tick();
  EXPECT_EQ(n.s.role(), QuorumRole::unattached);
  EXPECT_TRUE(n.take().votes.empty());
  EXPECT_FALSE(n.vote(2, 2, {1, 2}, false).granted) << "as long as its own log, but not as what it had";
  EXPECT_TRUE(n.vote(3, 3, {1, 3}, false).granted);
  // With what it lost it is a voter like any other.
  n.log.entries = {{1, 0}, {1, 1}, {1, 2}};
  n.log.durable = 3;
  n.tick();
  EXPECT_EQ(n.s.role(), QuorumRole::prospective);
}

/// A voter whose directory began empty.
struct Joining : One {
  explicit Joining(std::vector<Entry> entries = {}, int voters = 3)
      : One(std::move(entries), voters, {.joining = true}) {}
  /// A fetch at the log's end was answered: with `records` new entries, then what the leader says is committed.
  void fetched(std::vector<Entry> records, Offset high_watermark) {
    EXPECT_TRUE(s.on_fetch_answer(2, s.cell().epoch, {.leader = 2, .epoch = s.cell().epoch}, now, out));
    if (records.empty()) s.on_end_reached();
    for (const Entry& e : records) log.entries.push_back(e);
    s.on_leader_high_watermark(high_watermark, out);
    log.durable = log.end_offset();
    s.on_durable(now, out);
  }
};

TEST(QuorumState, AVoterWithAnEmptyLogVotesForNobodyWhoHasRecords) {
  // The leader that held 500 records is gone, the other voter was paused and has 3 of them.
  Joining emptied;
  for (bool pre : {true, false}) EXPECT_FALSE(emptied.vote(5, 3, {4, 3}, pre).granted);
  // Nor does it help another emptied one now, nor campaign.
  EXPECT_FALSE(emptied.vote(5, 2, {0, 0}, true).granted);
  emptied.tick();
  EXPECT_EQ(emptied.s.role(), QuorumRole::unattached);
  EXPECT_TRUE(emptied.s.cell().joining);
}

TEST(QuorumState, AnEmptiedVoterVotesOnceTheOthersCommittedSomethingSince) {
  Joining n;
  n.s.on_begin_epoch(2, 4, n.now, n.out);
  EXPECT_TRUE(n.s.seeks_end());
  n.fetched({{1, 0}, {4, 1}}, 2);
  n.fetched({}, 2);
  // It has all there is, but the leader may have been deposed with a vote that this node has forgotten.
  EXPECT_TRUE(n.s.cell().joining);
  EXPECT_FALSE(n.s.seeks_end());
  n.take();
  n.fetched({{4, 2}}, 2);
  EXPECT_TRUE(n.s.cell().joining) << "not committed yet";
  n.fetched({}, 3);
  EXPECT_FALSE(n.s.cell().joining);
  EXPECT_TRUE(n.take().persist);
  n.s.on_leader_gone(2, n.now);
  EXPECT_TRUE(n.vote(5, 3, {4, 3}, false).granted);
}

TEST(QuorumState, ANewLeaderIsCaughtUpWithAgain) {
  Joining n;
  n.s.on_begin_epoch(2, 4, n.now, n.out);
  n.fetched({{4, 1}}, 1);
  n.fetched({}, 1);
  n.s.on_begin_epoch(3, 5, n.now, n.out);
  EXPECT_TRUE(n.s.seeks_end()) << "where the last leader's log ended says nothing about this one's";
}

TEST(QuorumState, AnEmptiedVoterThatIsReadmittedVotes) {
  Joining n;
  n.s.readmit(n.now, n.out);
  EXPECT_TRUE(n.take().persist);
  EXPECT_FALSE(n.s.cell().joining);
  // The next leader's epoch is none that the lost nodes may have used.
  EXPECT_GT(n.s.cell().epoch, 5);
  EXPECT_TRUE(n.vote(5, 3, {4, 3}, false).fenced);
  EXPECT_FALSE(n.vote(n.s.cell().epoch, 3, {4, 3}, true).granted) << "node 2 may be starting, with a longer log";
  n.now = n.now + QuorumTiming{}.silent_wait;
  EXPECT_TRUE(n.vote(n.s.cell().epoch + 1, 3, {4, 3}, false).granted);
}

TEST(QuorumState, AnAdmittedVoterSupportsTheLongestLogAlsoAfterARestart) {
  One n({{1, 0}}, 5, {1 + kAdmissionLeap, kNoBroker, kNoBroker});
  n.now = n.now + QuorumTiming{}.silent_wait;
  EXPECT_TRUE(n.vote(n.s.cell().epoch, 2, {1, 9}, true).granted);
  EXPECT_FALSE(n.vote(n.s.cell().epoch, 3, {1, 5}, true).granted);
  n.win();
  EXPECT_FALSE(n.s.leads());
}

TEST(QuorumState, FetchesOfAJoiningVoterCommitNothing) {
  One n;
  n.win();
  n.now = n.now + Duration{1'000'000'000};
  n.s.on_fetch({.replica = 3, .epoch = 1, .offset = 1, .last_epoch = 1, .joining = true}, n.now, n.out);
  EXPECT_EQ(n.s.high_watermark(), 0);
  EXPECT_EQ(n.s.progress().majority_heard_at(n.s.voters(), n.now), n.now - 1s);
  n.s.on_fetch({.replica = 3, .epoch = 1, .offset = 1, .last_epoch = 1}, n.now, n.out);
  EXPECT_EQ(n.s.high_watermark(), 1);
}

TEST(QuorumState, AJoiningVoterThatHasEverythingNeedsAnotherRecord) {
  One n;
  n.win();
  auto needs_record = [&](BrokerId replica, Offset offset, bool joining) {
    const LeaderEpoch last = offset > 0 ? 1 : 0;
    return n.s
        .on_fetch({.replica = replica, .epoch = 1, .offset = offset, .last_epoch = last, .joining = joining}, n.now,
                  n.out)
        .needs_record;
  };
  EXPECT_FALSE(needs_record(3, 1, true)) << "the leader's first record is not committed yet, and will do";
  EXPECT_FALSE(needs_record(2, 1, false)) << "a voter like any other";
  ASSERT_EQ(n.s.high_watermark(), 1);
  EXPECT_FALSE(needs_record(3, 0, true));
  EXPECT_TRUE(needs_record(3, 1, true));
  EXPECT_TRUE(needs_record(7, 1, true)) << "an observer may become a voter";
  n.log.entries.push_back({1, 1});
  EXPECT_FALSE(needs_record(3, 1, true)) << "one is on its way";
}

TEST(QuorumState, EmptyVotersFoundAClusterWhenAllAgree) {
  Joining n;
  n.tick();
  const VoteAsk ask = n.out.votes.back().ask;
  ASSERT_TRUE(ask.pre_vote);
  n.s.on_vote_answer(2, ask, {.granted = true}, n.now, n.out);
  EXPECT_EQ(n.s.role(), QuorumRole::prospective) << "the third may hold the cluster's metadata";
  n.s.on_vote_answer(3, ask, {.granted = true}, n.now, n.out);
  ASSERT_EQ(n.s.role(), QuorumRole::candidate);
  n.s.on_vote_answer(3, n.out.votes.back().ask, {.granted = true, .epoch = 1}, n.now, n.out);
  EXPECT_TRUE(n.s.leads());
  EXPECT_EQ(n.s.cell(), (ElectionCell{1, 1, 1}));
  // Whoever elects the founder is one of the cluster's voters from then on.
  Joining voter;
  EXPECT_TRUE(voter.vote(1, 1, {0, 0}, false).granted);
  EXPECT_FALSE(voter.s.cell().joining);
}

TEST(QuorumState, AnEmptyLogIsNeverElectedByAMereMajority) {
  for (const bool admitted : {false, true}) {
    for (const bool rejected : {false, true}) {
      Joining n;
      if (admitted) n.s.readmit(n.now, n.out);
      for (const MonoTime began = n.now; n.now - began < 60s;) {
        n.tick();
        const VoteAsk ask = n.out.votes.back().ask;
        n.s.on_vote_answer(2, ask, {.granted = true, .epoch = ask.epoch}, n.now, n.out);
        if (rejected) n.s.on_vote_answer(3, ask, {.granted = false, .epoch = ask.epoch}, n.now, n.out);
        ASSERT_EQ(n.s.role(), QuorumRole::prospective) << admitted << rejected;
      }
    }
  }
}

TEST(QuorumState, AnAdmittedVoterThatKnowsOfRecordsElectsNoEmptyLog) {
  Joining n({}, 2);
  n.s.readmit(n.now, n.out);
  n.s.on_records_elsewhere(7, n.now);
  EXPECT_FALSE(n.vote(n.s.cell().epoch, 2, {0, 0}, true).granted);
}

TEST(QuorumState, EmptyVotersFoundNothingWhileAnotherNodeHasRecords) {
  Joining n;
  n.tick();
  n.s.on_fetch({.replica = 7, .epoch = 0, .offset = 40, .last_epoch = 2}, n.now, n.out);
  n.grant_pre_votes();
  EXPECT_EQ(n.s.role(), QuorumRole::prospective);
}

/// The records that it lost may have added other voters.
TEST(QuorumState, ASingleVoterThatLostRecordsDoesNotLead) {
  One n({{1, 0}}, 1, {}, {1, 3});
  n.tick();
  EXPECT_FALSE(n.s.leads());
}

TEST(QuorumState, AVoterThatLostRecordsDoesNotCampaignWhenItsLeaderDies) {
  One n({{1, 0}}, 3, {}, {1, 3});
  n.s.on_begin_epoch(2, 2, n.now, n.out);
  n.s.on_leader_gone(2, n.now);
  n.tick();
  EXPECT_EQ(n.s.role(), QuorumRole::unattached);
  EXPECT_TRUE(n.out.votes.empty());
}

TEST(QuorumState, AnEmptiedVoterNeedsAllThatIsCommittedOnItsDisk) {
  Joining n;
  n.s.on_begin_epoch(2, 4, n.now, n.out);
  n.fetched({{1, 0}, {4, 1}}, 2);
  n.fetched({}, 2);
  n.s.on_leader_high_watermark(4, n.out);
  EXPECT_TRUE(n.s.cell().joining) << "it lacks two records that are committed";
  n.log.entries.insert(n.log.entries.end(), {{4, 2}, {4, 3}});
  n.s.on_leader_high_watermark(4, n.out);
  EXPECT_TRUE(n.s.cell().joining) << "a crash would lose them";
  n.log.durable = 4;
  n.s.on_durable(n.now, n.out);
  EXPECT_FALSE(n.s.cell().joining);
}

TEST(QuorumState, AnEmptyVoterFoundsNothingAlone) {
  Joining n;
  const MonoTime began = n.now;
  while (n.now - began < Duration{20'000'000'000}) {
    n.tick();
    ASSERT_EQ(n.s.role(), QuorumRole::prospective);
  }
  EXPECT_EQ(n.s.cell().epoch, 0);
}

TEST(QuorumState, AStoppingLeaderNamesAJoiningVoterLast) {
  One n;
  n.win();
  n.s.on_fetch({.replica = 2, .epoch = 1, .offset = 1, .last_epoch = 1, .joining = true}, n.now, n.out);
  n.s.on_fetch({.replica = 3, .epoch = 1, .offset = 0}, n.now, n.out);
  n.s.on_stop(n.now, n.out);
  EXPECT_EQ(n.out.successors, (std::vector<BrokerId>{3, 2}));
  n.s.on_tick(n.now + Duration{60'000'000'000}, n.out);
  EXPECT_EQ(n.s.role(), QuorumRole::unattached) << "and does not campaign again";
}

}  // namespace
}  // namespace weir::replication::test
