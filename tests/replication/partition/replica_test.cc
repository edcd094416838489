#include "replication/partition/replica.h"

#include <gtest/gtest.h>

#include "base/wire/record_batch.h"
#include "tests/broker/fetch/fake_log.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::replication {
namespace {

constexpr BrokerId kSelf = 1;

/// The controller: keeps the requests until the test answers them.
struct Controller final : IsrChanger {
  void change_isr(Change change, std::function<void(Outcome)> done) override {
    changes.push_back(std::move(change));
    answers.push_back(std::move(done));
  }
  void give_up(const TopicPartition&, const Uuid&, std::function<void(ErrorCode)>) override {}
  std::vector<Change> changes;
  std::vector<std::function<void(Outcome)>> answers;
};

struct Watcher final : PartitionWatcher {
  void on_partition_moved() override { ++moves; }
  int moves = 0;
};

/// The replica of a partition of nodes 1 (this one), 2 and 3. A write takes 1 ms to become durable.
struct ReplicaTest : testing::Test {
  ReplicaTest() {
    logs.commit_min = 1ms;
    logs.commit_spread = 0ms;
    for (BrokerId id : {1, 2, 3}) {
      auto b = std::make_shared<BrokerImage>();
      b->id = id;
      b->epoch = 100 + id;
      b->fenced = false;
      brokers[id] = b;
      image.brokers[id] = b;
    }
    open();
  }
  ~ReplicaTest() override { replica->detach(); }
  /// A new process on the same disk.
  void open() {
    if (replica) replica->detach();
    log::PartitionLog* log = logs.find({"t", 0});
    replica = std::make_shared<Replica>(env, log ? *log : **logs.create({"t", 0}, Uuid::from_random(1, 2), {}));
  }
  PartitionImage partition(BrokerId leader, std::vector<BrokerId> isr) const {
    PartitionImage p;
    p.replicas = {1, 2, 3};
    p.isr = std::move(isr);
    p.leader = leader;
    p.leader_epoch = epoch;
    p.partition_epoch = partition_epoch;
    return p;
  }
  /// This node leads in a new epoch.
  void lead(std::vector<BrokerId> isr) {
    ++epoch, ++partition_epoch;
    replica->lead(partition(kSelf, std::move(isr)), image);
    run(1ms);
  }
  void follow(BrokerId leader, std::vector<BrokerId> isr = {1, 2, 3}) {
    ++epoch, ++partition_epoch;
    replica->follow(partition(leader, std::move(isr)));
    run(1ms);
  }
  void run(Duration time) { world->run_for(time); }
  using Code = std::shared_ptr<std::optional<ErrorCode>>;
  Code produce(int16_t acks = -1, Duration timeout = 30s) {
    Code code = std::make_shared<std::optional<ErrorCode>>();
    replica->produce(broker::encode_batches({{0, 0, 1, 1}}), acks, timeout, log::PartitionLog::Origin::client,
                     [code](Result<ProduceOutcome> r) { *code = r.code(); });
    run(2ms);
    return code;
  }
  Code remove(Offset to, Duration timeout = 30s) {
    Code code = std::make_shared<std::optional<ErrorCode>>();
    replica->delete_records(to, timeout, [code](Result<Offset> r) { *code = r.code(); });
    run(2ms);
    return code;
  }
  void fetched(BrokerId id, Offset from, Offset log_start = 0) {
    EXPECT_TRUE(replica->follower_fetched(id, 100 + id, from, log_start).ok());
    run(10us);
  }
  std::vector<BrokerId> proposed() {
    std::vector<BrokerId> ids;
    if (!controller.changes.empty())
      for (const auto& [id, broker_epoch] : controller.changes.back().new_isr) ids.push_back(id);
    controller.changes.clear();
    return ids;
  }

  std::unique_ptr<sim::SimWorld> world = sim::SimWorld::single();
  broker::FakeDisk disk;
  broker::FakeLogSet logs{world->runtime(), disk};
  Controller controller;
  ReplicaEnv env{world->runtime(), controller, kSelf, 10s, 101, false, {}, {}};
  std::map<BrokerId, std::shared_ptr<BrokerImage>> brokers;
  MetadataImage image;
  LeaderEpoch epoch = 0;
  PartitionEpoch partition_epoch = 0;
  std::shared_ptr<Replica> replica;
};

using Ids = std::vector<BrokerId>;

}  // namespace

TEST_F(ReplicaTest, AFailedDiskEndsAllThatWaitsAndSendsClientsAway) {
  lead({1, 2});
  fetched(2, 0);
  const Code committed = produce(1), waiting = produce();
  fetched(2, 1);
  const Code deletion = remove(1);
  EXPECT_EQ(*committed, ErrorCode::none);
  EXPECT_FALSE(*waiting || *deletion);
  Watcher watcher;
  replica->watch(watcher);
  static_cast<broker::FakeLog&>(replica->log()).fail();
  EXPECT_EQ(*waiting, ErrorCode::kafka_storage_error);
  EXPECT_EQ(*deletion, ErrorCode::kafka_storage_error);
  run(1ms);
  EXPECT_EQ(watcher.moves, 1) << "fetches look for another leader";
  EXPECT_EQ(*produce(), ErrorCode::kafka_storage_error);
  EXPECT_EQ(*remove(1), ErrorCode::kafka_storage_error);
  EXPECT_EQ(replica->check_leader_epoch(-1, true), ErrorCode::kafka_storage_error);
  follow(2);
  EXPECT_FALSE(replica->fetch_position().ready);
}

TEST_F(ReplicaTest, ALeaderCutOffFromTheControllerAndAFollowerDoesNotKnowWhatIsCommitted) {
  lead({1, 2});
  env.has_controller = false;
  EXPECT_TRUE(replica->high_watermark_known()) << "no other replica leads: its follower still fetches";
  replica->follower_silent(3, true);
  EXPECT_TRUE(replica->high_watermark_known()) << "a replica that is not in sync cannot lead";
  replica->follower_silent(2, true);
  EXPECT_FALSE(replica->high_watermark_known());
  env.has_controller = true;
  EXPECT_TRUE(replica->high_watermark_known());
}

TEST_F(ReplicaTest, OnlyABrokerThatStaysIsProposedForTheIsr) {
  lead({1, 2});
  auto offer = [&](bool fenced, bool leaving, bool read_only) {
    brokers[3]->fenced = fenced, brokers[3]->in_controlled_shutdown = leaving, brokers[3]->read_only = read_only;
    replica->brokers_seen(image);
    fetched(3, 0);
    return proposed();
  };
  EXPECT_EQ(offer(true, false, false), Ids{});
  EXPECT_EQ(offer(false, true, false), Ids{});
  EXPECT_EQ(offer(false, false, true), Ids{});
  EXPECT_EQ(offer(false, false, false), (Ids{1, 2, 3}));
}

TEST_F(ReplicaTest, AnAnswerToAnEarlierEpochsProposalIsIgnored) {
  lead({1, 2});
  fetched(3, 0);
  ASSERT_EQ(proposed(), (Ids{1, 2, 3}));
  lead({1, 2});
  fetched(3, 0);
  ASSERT_EQ(proposed(), (Ids{1, 2, 3}));
  controller.answers[0]({ErrorCode::ineligible_replica, {}});
  run(1s);
  replica->tick();
  EXPECT_EQ(proposed(), Ids{}) << "the new proposal is still pending";
}

TEST_F(ReplicaTest, AChangeOfTheIsrIsSeenAtOnce) {
  lead({1, 2});
  fetched(3, 0);
  ASSERT_EQ(controller.changes.size(), 1u);
  EXPECT_EQ(controller.changes[0].new_isr[0], (std::pair<BrokerId, BrokerEpoch>(1, 101)));
  PartitionImage changed = partition(kSelf, {1, 2, 3});
  ++changed.partition_epoch;
  Watcher watcher;
  replica->watch(watcher);
  controller.answers[0]({ErrorCode::none, changed});
  run(10us);
  EXPECT_EQ(replica->view(world->now()).isr, (Ids{1, 2, 3}));
  EXPECT_EQ(replica->partition_epoch(), partition_epoch + 1);
  EXPECT_EQ(watcher.moves, 1);
}

TEST_F(ReplicaTest, AFollowerSeesChangesWithinAnEpochAndTheNextOne) {
  follow(2);
  ++partition_epoch;
  replica->follow(partition(2, {2, 3}));
  EXPECT_EQ(replica->view(world->now()).isr, (Ids{2, 3}));
  EXPECT_EQ(replica->partition_epoch(), partition_epoch);
  follow(2);
  EXPECT_EQ(replica->leader_epoch(), epoch) << "the same node, but it has restarted";
}

TEST_F(ReplicaTest, WaitsEndWithTheirTimeOrTheLeadership) {
  lead({1, 2});
  EXPECT_EQ(replica->log().latest_epoch(), epoch) << "before the first append: followers compare epochs";
  const Code late = produce(-1, 1s), moved = produce();
  run(990ms);
  EXPECT_FALSE(*late);
  run(10ms);
  EXPECT_EQ(*late, ErrorCode::request_timed_out);
  EXPECT_FALSE(*moved);
  follow(2);
  EXPECT_EQ(*moved, ErrorCode::not_leader_or_follower);
}

/// Followers wait for records that are not committed yet, and for a new log start.
TEST_F(ReplicaTest, WatchersHearOfEveryMove) {
  lead({1, 2});
  Watcher watcher;
  replica->watch(watcher);
  produce(1);
  EXPECT_EQ(watcher.moves, 1) << "the log end";
  fetched(2, 1);
  EXPECT_EQ(watcher.moves, 2) << "the high watermark";
  remove(1);
  EXPECT_EQ(watcher.moves, 3) << "the log start";
}

TEST_F(ReplicaTest, WhatIsDeletedAlreadyIsAnsweredAtOnce) {
  lead({1});
  for (int i = 0; i < 3; ++i) produce();
  EXPECT_EQ(*remove(0), ErrorCode::none);
  EXPECT_EQ(*remove(2), ErrorCode::none);
  EXPECT_EQ(*remove(2), ErrorCode::none);
  EXPECT_EQ(*remove(1), ErrorCode::none);
}

/// A leader with an older log start would bring deleted records back.
TEST_F(ReplicaTest, DeletedRecordsDoNotComeBackWithAReplicaThatJoins) {
  lead({1});
  for (int i = 0; i < 3; ++i) produce();
  EXPECT_EQ(*remove(1), ErrorCode::none);
  fetched(2, 3, 0);
  EXPECT_EQ(proposed(), std::vector<BrokerId>{}) << "it still has the deleted record";
  fetched(2, 3, 1);
  EXPECT_EQ(proposed(), (std::vector<BrokerId>{1, 2}));
  const Code deletion = remove(2);
  EXPECT_FALSE(*deletion) << "the new member may lead at any time";
  fetched(2, 3, 2);
  EXPECT_EQ(*deletion, ErrorCode::none);
}

TEST_F(ReplicaTest, TheReplicatedOffsetWaitsForReplicasOutsideTheIsr) {
  lead({1});
  for (int i = 0; i < 5; ++i) produce();
  fetched(2, 4);
  EXPECT_EQ(replica->replicated_offset(), 0) << "node 3 has not fetched";
  fetched(3, 2);
  EXPECT_EQ(replica->replicated_offset(), 2);
  fetched(3, 0);
  EXPECT_EQ(replica->replicated_offset(), 0) << "it was emptied";
  fetched(3, 4);
  EXPECT_EQ(replica->replicated_offset(), 4);
  lead({1});
  EXPECT_EQ(replica->replicated_offset(), 0) << "fetches of an earlier epoch do not count";
}

TEST_F(ReplicaTest, BelowThePurgedOffsetAFollowerOnlyContinuesWhatItBeganInThisEpoch) {
  const auto accepts = [&](Offset from) { return replica->follower_fetched(2, 102, from, 0).ok(); };
  lead({1});
  for (int i = 0; i < 5; ++i) produce();
  replica->log().note_purged(4);
  EXPECT_EQ(replica->follower_fetched(2, 102, 2, 0).code(), ErrorCode::offset_out_of_range);
  EXPECT_TRUE(accepts(0));
  EXPECT_TRUE(accepts(2));
  EXPECT_FALSE(accepts(1)) << "this is another copy of its log";
  lead({1});
  EXPECT_FALSE(accepts(3)) << "another leader may have sent it records since";
  EXPECT_TRUE(accepts(4));
}

TEST_F(ReplicaTest, AFollowerTakesTheBoundsOfCompactionFromItsLeader) {
  follow(2);
  wire::RecordBatchBuilder batch({.base_offset = 3});  // the fake log does not take it
  batch.extend_to(4);
  LeaderSaid said;
  said.has_records = true;
  said.replicated_offset = 2;
  said.purged_offset = 9;
  replica->leader_said(said, batch.build());
  EXPECT_EQ(replica->log().purged_offset(), 5) << "no further than the records";
  EXPECT_EQ(replica->replicated_offset(), 2);
  follow(3);
  EXPECT_EQ(replica->replicated_offset(), 0);
}

TEST_F(ReplicaTest, AFetchWithoutABrokerEpochCounts) {
  lead({1, 2});
  produce(1);
  fetched(2, 0);
  EXPECT_TRUE(replica->follower_fetched(2, -1, 1, 0).ok()) << "Fetch below version 15";
  EXPECT_EQ(replica->high_watermark(), 1);
  EXPECT_EQ(replica->follower_fetched(2, -1, 2, 0).code(), ErrorCode::offset_out_of_range);
  EXPECT_EQ(replica->follower_fetched(9, -1, 1, 0).code(), ErrorCode::not_leader_or_follower) << "not a replica";
}

TEST_F(ReplicaTest, TheHighWatermarkOutlivesTheProcessButNotTheRecords) {
  lead({1});
  for (int i = 0; i < 5; ++i) produce();
  ASSERT_EQ(replica->high_watermark(), 5);
  open();
  EXPECT_EQ(replica->high_watermark(), 5);
  disk.logs.begin()->second.batches.resize(3);
  open();
  EXPECT_EQ(replica->high_watermark(), 3);
  ASSERT_TRUE(replica->log().truncate_fully_and_start_at(9).ok());
  open();
  EXPECT_EQ(replica->high_watermark(), 9);
}

/// An error from one leader says nothing about the next one.
TEST_F(ReplicaTest, ANewLeaderIsAskedAfterAShortPause) {
  follow(2);
  LeaderSaid refused;
  refused.error = ErrorCode::not_leader_or_follower;
  const auto first = replica->leader_said(refused, {});
  EXPECT_GT(replica->leader_said(refused, {}), first);
  follow(3);
  EXPECT_EQ(replica->leader_said(refused, {}), first);
}

TEST_F(ReplicaTest, ADeletionEndsInTimeWhateverElseWaits) {
  lead({1, 2});
  produce(1);
  fetched(2, 1);
  const Code alone = remove(1, 1s);
  run(1s);
  EXPECT_EQ(*alone, ErrorCode::request_timed_out);
  const Code late = produce(-1, 20s), deletion = remove(1, 5s);
  run(4s);
  EXPECT_FALSE(*deletion);
  run(1s);
  EXPECT_EQ(*deletion, ErrorCode::request_timed_out);
  EXPECT_FALSE(*late);
  const Code later = remove(1, 8s), soon = produce(-1, 1s);
  run(1s);
  EXPECT_EQ(*soon, ErrorCode::request_timed_out);
  EXPECT_FALSE(*later);
}

TEST_F(ReplicaTest, ADeletionDependsOnWhatFollowersSayInThisEpoch) {
  lead({1, 2});
  produce(1);
  fetched(2, 1);
  const Code moved = remove(1);
  follow(2);
  EXPECT_EQ(*moved, ErrorCode::not_leader_or_follower);
  lead({1, 2});
  fetched(2, 1, 1);
  EXPECT_EQ(*remove(1), ErrorCode::none);
  lead({1, 2});
  const Code deletion = remove(1);
  EXPECT_FALSE(*deletion) << "the follower may have lost its log since";
  fetched(2, 1, 1);
  EXPECT_EQ(*deletion, ErrorCode::none);
}

TEST_F(ReplicaTest, ANewLeaderCommitsAtOnceWhatItsIsrHas) {
  lead({1, 2});
  produce(1);
  ASSERT_EQ(replica->high_watermark(), 0);
  lead({1});
  EXPECT_EQ(replica->high_watermark(), 1);
}

TEST_F(ReplicaTest, RecordsThatDoNotContinueTheLogAreFetchedAgainAfterAPause) {
  follow(2);
  LeaderSaid said;
  said.asked_from = 0;
  said.log_start = 0;
  said.high_watermark = 6;
  said.has_records = true;
  said.first_offset = 5;
  EXPECT_EQ(replica->leader_said(said, broker::encode_batches({{5, 1, 1, 7}})), std::optional<Duration>(500ms));
  EXPECT_EQ(replica->log_end_offset(), 0);
  EXPECT_EQ(replica->high_watermark(), 0);
}

/// The leader would look for it in the wrong place of its history.
TEST_F(ReplicaTest, AnEpochThatWasLedWithoutRecordsIsNotTheLastOne) {
  lead({1});
  produce();
  const LeaderEpoch written = epoch;
  lead({1});
  follow(2);
  EXPECT_EQ(replica->log().latest_epoch(), epoch - 1);
  EXPECT_EQ(replica->fetch_position().last_epoch, written);
}

TEST_F(ReplicaTest, AFollowerLeavesTheIsrWhenItIsSilentOrLagsTooLong) {
  lead({1, 2});
  EXPECT_FALSE(replica->follower_silent(3, true)) << "it is not a member";
  fetched(3, 0);
  EXPECT_EQ(proposed(), Ids{});
  EXPECT_FALSE(replica->follower_silent(3, false)) << "it joins";
  EXPECT_EQ(proposed(), (Ids{1, 2, 3}));
  lead({1, 2});
  produce(1);
  EXPECT_TRUE(replica->follower_silent(2, true));
  EXPECT_EQ(proposed(), Ids{1});
  lead({1, 2});
  produce(1);
  run(9s);
  replica->tick();
  EXPECT_EQ(proposed(), Ids{});
  run(2s);
  replica->tick();
  EXPECT_EQ(proposed(), Ids{1}) << "replica.lag.time.max.ms is 10 s";
}

TEST_F(ReplicaTest, AStuckDiskSendsClientsAwayIfAnotherCanLead) {
  lead({1, 2});
  const Code waiting = produce();
  Watcher watcher;
  replica->watch(watcher);
  replica->disk_stuck_changed();
  EXPECT_FALSE(*waiting) << "nothing is wrong";
  env.disk_stuck = true;
  replica->disk_stuck_changed();
  EXPECT_EQ(*waiting, ErrorCode::kafka_storage_error);
  run(10us);
  EXPECT_EQ(watcher.moves, 1);
  EXPECT_EQ(*produce(), ErrorCode::kafka_storage_error);
  lead({1});
  EXPECT_EQ(*produce(), ErrorCode::none) << "there is nobody else";
}

TEST_F(ReplicaTest, WhoeverWaitsHearsThatTheReplicaIsGone) {
  lead({1, 2});
  const Code waiting = produce();
  Watcher watcher;
  replica->watch(watcher);
  replica->retire();
  EXPECT_EQ(*waiting, ErrorCode::not_leader_or_follower);
  run(10us);
  EXPECT_EQ(watcher.moves, 1);
  EXPECT_EQ(replica->check_leader_epoch(-1, false), ErrorCode::not_leader_or_follower);
}

/// Another leader has the records. Alone in the ISR, this node has to say that they are damaged.
TEST_F(ReplicaTest, ADamagedRecordIsWorthAnotherTryIfAnotherReplicaHasIt) {
  lead({1, 2});
  EXPECT_EQ(replica->read_error(ErrorCode::corrupt_message), ErrorCode::kafka_storage_error);
  EXPECT_EQ(replica->read_error(ErrorCode::offset_out_of_range), ErrorCode::offset_out_of_range);
  lead({1});
  EXPECT_EQ(replica->read_error(ErrorCode::corrupt_message), ErrorCode::corrupt_message);
}

TEST_F(ReplicaTest, ReadCommittedFailsWhileTransactionsAreInDoubt) {
  lead({1});
  produce(1);
  static_cast<broker::FakeLog&>(replica->log()).suspect = true;
  const auto read = [&](Isolation isolation) {
    std::optional<ErrorCode> code;
    replica->read(0, 1 << 20, true, isolation, [&](Result<log::ReadResult> r) { code = r.code(); });
    return code;
  };
  EXPECT_EQ(read(Isolation::read_committed), ErrorCode::corrupt_message);
  EXPECT_EQ(read(Isolation::read_uncommitted), ErrorCode::none);
}

TEST_F(ReplicaTest, ReadsEndWhereTheirIsolationSays) {
  lead({1, 2});
  for (int i = 0; i < 4; ++i) produce(1);
  fetched(2, 3);
  static_cast<broker::FakeLog&>(replica->log()).unstable = 2;
  auto end = [&](Isolation isolation) {
    Offset next = kNoOffset;
    replica->read(0, 1 << 20, true, isolation, [&](Result<log::ReadResult> r) { next = r->next_offset; });
    return next;
  };
  EXPECT_EQ(end(Isolation::read_committed), 2);
  EXPECT_EQ(end(Isolation::read_uncommitted), 3);
  EXPECT_EQ(end(Isolation::log_end), 4);
  ErrorCode code = ErrorCode::none;
  auto read = [&](Offset from) {
    replica->read(from, 1 << 20, true, Isolation::log_end, [&](Result<log::ReadResult> r) { code = r.code(); });
    return code;
  };
  ASSERT_TRUE(replica->log().advance_log_start(2).ok());
  EXPECT_EQ(read(1), ErrorCode::offset_out_of_range);
  EXPECT_EQ(read(2), ErrorCode::none);
  EXPECT_EQ(read(4), ErrorCode::none) << "the next record";
  EXPECT_EQ(read(5), ErrorCode::offset_out_of_range);
}

TEST_F(ReplicaTest, AWatcherMayLeaveWhileAllAreTold) {
  struct Leaver final : PartitionWatcher {
    void on_partition_moved() override {
      for (PartitionWatcher* w : leave) partition->unwatch(*w);
      ++moves;
    }
    Partition* partition = nullptr;
    std::vector<PartitionWatcher*> leave;
    int moves = 0;
  };
  lead({1});
  Leaver a, b;
  Watcher c;
  a.partition = b.partition = replica.get();
  a.leave = {&a, &b};
  for (PartitionWatcher* w :
       {static_cast<PartitionWatcher*>(&a), static_cast<PartitionWatcher*>(&b), static_cast<PartitionWatcher*>(&c)})
    replica->watch(*w);
  produce();
  EXPECT_EQ(a.moves, 1);
  EXPECT_EQ(b.moves, 0);
  EXPECT_GE(c.moves, 1);
  const int before = c.moves;
  produce();
  EXPECT_EQ(a.moves, 1);
  EXPECT_GT(c.moves, before);
  replica->unwatch(c);
  EXPECT_FALSE(c.watching());
}

TEST_F(ReplicaTest, EpochsOfClientsAreComparedFirst) {
  follow(2);
  EXPECT_EQ(replica->check_leader_epoch(epoch, false), ErrorCode::none);
  EXPECT_EQ(replica->check_leader_epoch(epoch, true), ErrorCode::not_leader_or_follower);
  EXPECT_EQ(replica->check_leader_epoch(epoch + 1, true), ErrorCode::unknown_leader_epoch);
  EXPECT_EQ(replica->check_leader_epoch(epoch - 1, true), ErrorCode::fenced_leader_epoch);
  replica->stand_by(partition(kNoBroker, {1}));
  EXPECT_EQ(replica->check_leader_epoch(epoch, false), ErrorCode::not_leader_or_follower);
}

TEST_F(ReplicaTest, ProduceIsRefusedByItsLeaderEpochAcksAndMinIsr) {
  follow(2);
  EXPECT_EQ(*produce(), ErrorCode::not_leader_or_follower);
  replica->set_min_insync_replicas(2);
  lead({1});
  EXPECT_EQ(*produce(2), ErrorCode::invalid_required_acks);
  EXPECT_EQ(*produce(-1), ErrorCode::not_enough_replicas);
  EXPECT_EQ(replica->log_end_offset(), 0) << "refused before it is written";
  EXPECT_EQ(*produce(1), ErrorCode::none) << "min.insync.replicas is for acks=all";
  EXPECT_EQ(replica->high_watermark(), 0) << "strict min ISR";
  replica->set_min_insync_replicas(1);
  EXPECT_EQ(replica->high_watermark(), 1);
  EXPECT_EQ(*produce(-1), ErrorCode::none);
  lead({1, 2});
  EXPECT_EQ(*produce(0), ErrorCode::none) << "nothing is waited for";
  EXPECT_FALSE(*produce(-1));
}

TEST_F(ReplicaTest, AProposalNamesThePartitionAndItsEpochs) {
  lead({1, 2});
  fetched(3, 0);
  ASSERT_EQ(controller.changes.size(), 1u);
  const auto& change = controller.changes[0];
  EXPECT_EQ(change.tp, (TopicPartition{"t", 0}));
  EXPECT_EQ(change.topic_id, Uuid::from_random(1, 2));
  EXPECT_EQ(change.leader_epoch, epoch);
  EXPECT_EQ(change.partition_epoch, partition_epoch);
}

TEST_F(ReplicaTest, NewerMetadataOfTheSameEpochMayCommitWhatWaits) {
  lead({1, 2});
  const Code waiting = produce();
  ASSERT_FALSE(*waiting);
  ++partition_epoch;
  replica->lead(partition(kSelf, {1}), image);
  run(1ms);
  EXPECT_EQ(*waiting, ErrorCode::none);
  EXPECT_EQ(replica->high_watermark(), 1);
  EXPECT_EQ(replica->partition_epoch(), partition_epoch);
}

TEST_F(ReplicaTest, OnlyCommittedRecordsAreDeletedAndOnlyOnceAllMembersHaveDeletedThem) {
  lead({1, 2});
  produce(1), produce(1);
  fetched(2, 1);
  EXPECT_EQ(*remove(2), ErrorCode::offset_out_of_range) << "above the high watermark";
  EXPECT_EQ(*remove(-1), ErrorCode::offset_out_of_range);
  const Code deletion = remove(1);
  fetched(2, 1, 0);
  EXPECT_FALSE(*deletion);
  fetched(2, 1, 1);
  EXPECT_EQ(*deletion, ErrorCode::none);
  const Code moved = remove(1);
  EXPECT_EQ(*moved, ErrorCode::none);
  follow(2);
  EXPECT_EQ(*remove(1), ErrorCode::not_leader_or_follower);
}

/// KIP-903: a fetch that was sent before the follower restarted acknowledges nothing.
TEST_F(ReplicaTest, AFetchOfAnEarlierBrokerEpochIsRefused) {
  lead({1, 2, 3});
  produce(1);
  fetched(3, 0);  // with epoch 103, which says nothing about node 2
  fetched(2, 0);
  EXPECT_EQ(replica->follower_fetched(2, 101, 1, 0).code(), ErrorCode::not_leader_or_follower);
  fetched(3, 1);
  EXPECT_EQ(replica->high_watermark(), 0);
  fetched(2, 1);
  EXPECT_EQ(replica->high_watermark(), 1);
  follow(2);
  EXPECT_EQ(replica->follower_fetched(3, 103, 1, 0).code(), ErrorCode::not_leader_or_follower);
}

TEST_F(ReplicaTest, AFollowerAcknowledgesOnlyWhatIsOnItsDisk) {
  follow(2);
  LeaderSaid said;
  said.asked_from = 0;
  said.log_start = 0;
  said.high_watermark = 1;
  said.has_records = true;
  said.first_offset = 0;
  EXPECT_FALSE(replica->leader_said(said, broker::encode_batches({{0, 1, 1, 7}, {1, 1, 1, 8}, {2, 1, 1, 9}})));
  EXPECT_EQ(replica->log_end_offset(), 3);
  EXPECT_EQ(replica->high_watermark(), 1);
  EXPECT_FALSE(replica->fetch_position().ready);
  EXPECT_EQ(replica->fetch_position().from, 0);
  run(2ms);
  EXPECT_TRUE(replica->fetch_position().ready);
  EXPECT_EQ(replica->fetch_position().from, 3);
  EXPECT_EQ(replica->fetch_position().last_epoch, 1);
  // The leader's log ends earlier in that epoch. Its high watermark counts once the logs agree.
  LeaderSaid differs;
  differs.asked_from = 3;
  differs.high_watermark = 2;
  differs.diverging = log::EpochEnd{1, 2};
  replica->leader_said(differs, {});
  EXPECT_EQ(replica->log_end_offset(), 2);
  EXPECT_EQ(replica->high_watermark(), 1);
  replica->leader_committed(9);
  EXPECT_EQ(replica->high_watermark(), 2) << "its own log end";
  // The leader has deleted all of this meanwhile.
  LeaderSaid far;
  far.error = ErrorCode::offset_out_of_range;
  far.asked_from = 2;
  far.log_start = 30;
  replica->leader_said(far, {});
  EXPECT_EQ(replica->log_start_offset(), 30);
  EXPECT_EQ(replica->high_watermark(), 30);
  EXPECT_EQ(replica->fetch_position().from, 30);
}

}  // namespace weir::replication
