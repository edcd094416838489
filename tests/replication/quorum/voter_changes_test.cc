#include "replication/quorum/voter_changes.h"

#include <gtest/gtest.h>

#include "replication/quorum/snapshot_file.h"
#include "replication/quorum/voter_records.h"
#include "tests/replication/quorum/quorum_world.h"

namespace weir::replication::test {
namespace {

Voter voter_of(BrokerId id) { return {id, Uuid::from_random(1, static_cast<uint64_t>(id)), {"host", 9093}}; }

VoterSet voters_of(std::vector<BrokerId> ids) {
  VoterSet set;
  for (BrokerId id : ids) set = set.with(voter_of(id));
  return set;
}

/// Node 1, whose log has one committed VotersRecord.
struct Member {
  SplitMix64 random{7};
  MemoryQuorumLog log;
  QuorumState s;
  MonoTime now{10'000'000'000};
  QuorumEffects out;

  explicit Member(const VoterSet& voters) : s({1, voter_of(1).directory_id}, recorded(voters), {}, log, random) {
    log.entries = {{1, 0, voters}};
    log.durable = 1;
    s.start({.epoch = 1}, 1, {}, now, out);
  }
  static VoterHistory recorded(const VoterSet& voters) {
    VoterHistory history{VoterSet()};
    history.add(0, voters);
    return history;
  }
  void tick() { s.on_tick(now = s.wake_at(), out); }
  void grant(BrokerId from) {
    s.on_vote_answer(from, out.votes.back().ask, {.granted = true, .epoch = s.cell().epoch}, now, out);
  }
  /// Wins with the vote of node 2, and appends its first record.
  void lead() {
    if (!s.leads()) tick(), grant(2), grant(2);
    append({});
  }
  void append(const VoterSet& voters) {
    log.entries.push_back({s.cell().epoch, 0, voters});
    log.durable = log.end_offset();
    if (voters.size() > 0) s.on_voters(log.end_offset() - 1, voters, now, out);
    s.on_durable(now, out);
  }
  void fetch(const Voter& by, bool joining = false) {
    s.on_fetch({by.id, s.cell().epoch, log.end_offset(), log.last_epoch(), joining, by.directory_id}, now, out);
  }
  void fetch(BrokerId by) { fetch(voter_of(by)); }
  Result<VoterSet> add(BrokerId id) const { return add_voter(s, voter_of(id), now); }
  Result<VoterSet> remove(BrokerId id) const { return remove_voter(s, id, voter_of(id).directory_id, now); }
};

}  // namespace

TEST(VoterChanges, OneAtATimeAndOnlyAfterARecordOfTheEpochIsCommitted) {
  Member n(voters_of({1, 2, 3}));
  EXPECT_EQ(n.remove(3).code(), ErrorCode::not_leader_or_follower);
  n.lead();
  n.fetch(4), n.fetch(5);
  EXPECT_EQ(n.add(4).code(), ErrorCode::request_timed_out);
  n.fetch(2);
  ASSERT_EQ(*n.add(4), voters_of({1, 2, 3, 4}));
  n.append(*n.add(4));
  n.fetch(2);
  EXPECT_EQ(n.add(5).code(), ErrorCode::request_timed_out) << "two of four are no majority";
  n.fetch(4);
  EXPECT_TRUE(n.add(5).ok());
}

TEST(VoterChanges, ANewVoterMustHaveCaughtUp) {
  Member n(voters_of({1}));
  n.lead();
  EXPECT_EQ(n.add(1).code(), ErrorCode::duplicate_voter);
  EXPECT_EQ(n.add(2).code(), ErrorCode::request_timed_out) << "unknown";
  n.fetch(voter_of(2), true);
  EXPECT_EQ(n.add(2).code(), ErrorCode::request_timed_out) << "its fetches would acknowledge nothing";
  n.fetch({2, Uuid::from_random(9, 9), {}});
  EXPECT_EQ(n.add(2).code(), ErrorCode::request_timed_out) << "another directory";
  n.fetch(2);
  EXPECT_TRUE(n.add(2).ok());
  n.now = n.now + 10s;
  EXPECT_EQ(n.add(2).code(), ErrorCode::request_timed_out) << "no longer running";
}

TEST(VoterChanges, ARemovalMustLeaveARunningMajority) {
  Member n(voters_of({1, 2, 3}));
  n.lead();
  n.fetch(2);
  EXPECT_EQ(n.remove(2).code(), ErrorCode::invalid_request) << "node 3 has not fetched in this epoch";
  n.fetch(voter_of(3), true);
  EXPECT_EQ(n.remove(2).code(), ErrorCode::invalid_request);
  EXPECT_EQ(n.remove(4).code(), ErrorCode::voter_not_found);
  EXPECT_EQ(remove_voter(n.s, 3, voter_of(2).directory_id, n.now).code(), ErrorCode::voter_not_found);
  EXPECT_EQ(*n.remove(3), voters_of({1, 2}));
  Member alone(voters_of({1}));
  alone.lead();
  EXPECT_EQ(alone.remove(1).code(), ErrorCode::invalid_request);
}

TEST(VoterChanges, AVoterWithANewDirectoryAcknowledgesNothing) {
  Member n(voters_of({1, 2, 3}));
  n.lead();
  n.fetch({2, Uuid::from_random(9, 9), {}});
  EXPECT_EQ(n.s.high_watermark(), 1);
  n.fetch(3);
  EXPECT_EQ(n.s.high_watermark(), 2);
}

TEST(VoterChanges, ALeaderThatRemovesItselfCountsOnlyTheOthersAndThenResigns) {
  Member n(voters_of({1, 2, 3}));
  n.lead();
  n.fetch(2), n.fetch(3);
  n.append(*n.remove(1));
  n.fetch(2);
  n.tick();
  EXPECT_EQ(n.s.high_watermark(), 2);
  ASSERT_TRUE(n.s.leads());
  n.fetch(3);
  EXPECT_EQ(n.s.high_watermark(), 3);
  n.tick();
  EXPECT_FALSE(n.s.leads());
  EXPECT_EQ(n.out.end_epoch_to, (std::vector<BrokerId>{2, 3}));
  EXPECT_EQ(n.s.wake_at(), MonoTime::max());
}

/// Otherwise nobody could be elected: the others need its vote, and their logs are shorter.
TEST(VoterChanges, ANodeCampaignsUntilItsRemovalIsCommitted) {
  Member n(voters_of({1, 2, 3, 4}));
  n.s.on_begin_epoch(4, 1, n.now, n.out);
  n.append(voters_of({2, 3, 4}));
  n.tick();
  n.grant(2);
  ASSERT_EQ(n.s.role(), QuorumRole::prospective) << "its own vote does not count";
  n.grant(3), n.grant(2), n.grant(3);
  EXPECT_TRUE(n.s.leads());
}

TEST(VoterChanges, ANodeVotesBeforeItKnowsThatItWasAdded) {
  Member n(voters_of({2, 3}));
  EXPECT_TRUE(n.s.on_vote({2, 2, {1, 5}}, n.now, n.out).granted);
}

TEST(VoterChanges, ANodeThatMissedItsRemovalFindsTheLeaderAgain) {
  Member n(voters_of({1, 2, 3}));
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.tick();
  n.s.on_vote_answer(2, n.out.votes.back().ask, {.epoch = 1, .leader = 2}, n.now, n.out);
  EXPECT_EQ(n.s.fetch_from(), 2);
}

TEST(VoterChanges, TruncationBringsThePreviousVotersBack) {
  Member n(voters_of({1, 2, 3}));
  n.s.on_begin_epoch(2, 1, n.now, n.out);
  n.append(voters_of({1, 2}));
  n.log.truncate(1);
  n.s.on_truncated(n.out);
  EXPECT_EQ(n.s.voters(), voters_of({1, 2, 3}));
}

TEST(VoterChanges, ASecondProcessWithAVotersIdDoesNotDisplaceIt) {
  Member n(voters_of({1, 2, 3}));
  n.lead();
  n.fetch(2);
  n.fetch({2, Uuid::from_random(9, 9), {}});
  EXPECT_TRUE(n.remove(3).ok());
}

TEST(VoterChanges, AnEmptiedFounderFoundsNoSecondClusterIfItHearsOfTheFirst) {
  for (const LeaderEpoch heard : {0, 5}) {
    SplitMix64 random{7};
    MemoryQuorumLog log;
    QuorumState s({1, voter_of(1).directory_id, 1}, VoterHistory(voters_of({1}), true), {}, log, random);
    QuorumEffects out;
    s.start({.joining = true}, 0, {}, {}, out);
    s.on_tick(s.wake_at(), out);
    ASSERT_EQ(s.fetch_from(), bootstrap_server(0));
    s.on_fetch_answer(bootstrap_server(0), 0, {ErrorCode::not_leader_or_follower, kNoBroker, heard, {}}, {}, out);
    s.fetch_failed();
    s.on_tick(s.wake_at(), out);
    EXPECT_EQ(s.leads(), heard == 0);
    EXPECT_GT(s.cell().epoch, 1) << "an earlier founder may have used the first epoch";
  }
}

TEST(VoterRecords, AreReadBackFromALogAndFromASnapshot) {
  const RecordedVoters recorded{{{1, 5}, voters_of({1})}, {{3, 9}, voters_of({1, 2})}};
  EXPECT_EQ(*read_voter_records(write_voter_records(recorded)), recorded);
  SnapshotEncoder encoder(
      {3, 10}, 0, [] { return MetadataRecords(); }, voters_of({1, 2}));
  std::vector<uint8_t> file;
  for (Buffer b = encoder.next(); !b.empty(); b = encoder.next())
    file.insert(file.end(), b.data(), b.data() + b.size());
  ASSERT_TRUE(check_snapshot(file).ok());
  EXPECT_EQ(*snapshot_voters(file), voters_of({1, 2}));
}

TEST(VoterRecords, ASetThatCannotWorkIsRefused) {
  for (const VoterSet& set : {VoterSet(), voters_of({-2}), VoterSet({voter_of(1), voter_of(1)})})
    EXPECT_EQ(read_voter_records(write_voter_records({{{1, 0}, set}})).code(), ErrorCode::malformed);
}

}  // namespace weir::replication::test
