// What a coordinator keeps: across restarts, as time passes, and when topics go.
#include "base/cluster/node_clock.h"
#include "base/wire/messages/delete_groups.h"
#include "base/wire/messages/offset_delete.h"
#include "broker/coordinators/group/member_requests.h"
#include "tests/broker/group_client.h"

namespace weir::broker {
namespace {

using namespace std::chrono_literals;

const TopicPartition kT0{"t", 0}, kU0{"u", 0};
using Names = std::set<std::string>;

/// A retention of one minute, looked at every second.
struct GroupPartition : testing::Test {
  GroupPartition() {
    w.create("t");
    w.create("u");
  }
  void delete_group(const std::string& name) {
    wire::DeleteGroupsRequest request;
    request.groups_names = {name};
    EXPECT_EQ(w.call<wire::DeleteGroupsResponse>(request, 2).results.at(0).error_code, 0);
  }
  void restart() {
    w.restart();
    c.find();
  }
  NodeWorld w{Settings{{"offsets.retention.minutes", "1"}, {"offsets.retention.check.interval.ms", "1000"}}};
  GroupClient c{w};
};

TEST_F(GroupPartition, WhatWasCommittedOutlivesTheProcessAndWhatWasDeletedDoesNot) {
  for (const char* group : {"keep", "drop"}) {
    c.commit(group, kT0, 6);
    c.commit(group, kT0, 7);
    c.commit(group, kU0, 8);
  }
  const auto member = c.join("live", {"t"});
  EXPECT_EQ(c.leave(c.join("former", {"t"})), 0);
  for (const char* group : {"drop", "former"}) delete_group(group);
  restart();
  EXPECT_EQ(c.groups(), (Names{"keep", "live"}));
  EXPECT_EQ(c.committed("keep", kT0), 7);
  EXPECT_EQ(c.committed("keep", kU0), 8);
  EXPECT_EQ(c.committed("drop", kT0), -1);
  EXPECT_EQ(c.committed("drop", kU0), -1);
  EXPECT_EQ(c.heartbeat(member), 0) << "a member goes on where it was";
  // A group of the same name begins from nothing.
  c.commit("drop", kU0, 1);
  restart();
  EXPECT_EQ(c.committed("drop", kT0), -1);
  EXPECT_EQ(c.committed("drop", kU0), 1);
}

TEST_F(GroupPartition, ReadingOffsetsRemovesNoGroupWhateverItsName) {
  const auto member = c.join("__weir_confirm", {"t"});
  c.commit("", kT0, 3);
  EXPECT_EQ(c.committed("__weir_confirm", kT0), -1);
  EXPECT_EQ(c.committed("", kT0), 3);
  restart();
  EXPECT_EQ(c.heartbeat(member), 0);
  EXPECT_EQ(c.committed("", kT0), 3);
}

TEST_F(GroupPartition, MembersExpireAlsoWhenTheCoordinatorWasReplaced) {
  const auto member = c.join("g", {"t"});
  restart();
  EXPECT_EQ(c.heartbeat(member), 0);
  w.world.run_for(9s);
  EXPECT_EQ(c.heartbeat(member), 0) << "its session is 10 s";
  w.world.run_for(11s);
  EXPECT_EQ(c.heartbeat(member), number(ErrorCode::unknown_member_id));
}

TEST_F(GroupPartition, AMemberThatDiedWithTheCoordinatorExpires) {
  c.join("g", {"t"});
  restart();
  EXPECT_EQ(c.groups(), Names{"g"});
  w.world.run_for(12s);
  EXPECT_TRUE(c.groups().empty()) << "nobody asked for it since";
}

TEST_F(GroupPartition, AnEmptyGroupStaysForTheOwnerOfAnId) {
  wire::JoinGroupRequest request;
  request.group_id = "g";
  request.session_timeout_ms = request.rebalance_timeout_ms = 10'000;
  request.protocol_type = "consumer";
  request.protocols.push_back({"range", {}});
  request.member_id = w.call<wire::JoinGroupResponse>(request, 5).member_id;
  w.world.run_for(3s);  // groups are looked at every second
  EXPECT_EQ(w.call<wire::JoinGroupResponse>(request, 5).error_code, 0);
}

TEST_F(GroupPartition, ARetentionOfACommitOutlivesTheProcess) {
  c.commit("now", kT0, 5, -1, "", 4, 0);
  c.commit("short", kT0, 5, -1, "", 4, 20'000);
  c.commit("long", kT0, 5, -1, "", 4, 80'000);
  restart();
  EXPECT_EQ(c.committed("now", kT0), -1);
  EXPECT_EQ(c.committed("short", kT0), 5);
  w.world.run_for(25s);
  EXPECT_EQ(c.committed("short", kT0), -1);
  w.world.run_for(40s);
  EXPECT_EQ(c.committed("long", kT0), 5) << "others expire after a minute";
}

TEST_F(GroupPartition, NoOffsetExpiresByATimeThatIsInDoubt) {
  c.commit("by-hand", kT0, 5);
  sim::SimNode& machine = w.cluster.machine(0);
  const WallMillis last_run_ms = machine.wall();
  machine.step_wall(24h);
  machine.process_clock().start(false);
  machine.process_clock().recall(last_run_ms);
  w.world.run_for(45s);
  EXPECT_EQ(c.committed("by-hand", kT0), 5);
  w.world.run_for(20s);
  EXPECT_EQ(c.committed("by-hand", kT0), -1) << "a minute has passed by either time";
}

TEST_F(GroupPartition, OffsetsStayForAWholeRetentionAfterAJumpForward) {
  sim::SimNode& machine = w.cluster.machine(0);
  machine.step_wall(24h);
  w.world.run_for(25s);
  c.commit("by-hand", kT0, 5);
  w.world.run_for(100s);
  ASSERT_FALSE(machine.process_clock().has_just_jumped());
  EXPECT_EQ(c.committed("by-hand", kT0), 5);
  w.world.run_for(40s);
  EXPECT_EQ(c.committed("by-hand", kT0), -1);
}

TEST_F(GroupPartition, EmptyGroupsAndTheirOffsetsExpire) {
  const auto consumer = c.join("consumer", {"t"}), idle = c.join("idle", {"t"});
  c.commit("consumer", kT0, 5, consumer.generation, consumer.id);
  c.commit("by-hand", kT0, 5);
  c.commit("short", kT0, 5, -1, "", 4, 20'000);  // OffsetCommit v2-4 may bring a retention
  c.stay(consumer, 50s);
  EXPECT_EQ(c.groups(), (Names{"consumer", "by-hand"})) << "one without offsets goes as soon as it is empty";
  c.leave(consumer);
  w.world.run_for(15s);
  EXPECT_EQ(c.groups(), Names{"consumer"});
  EXPECT_EQ(c.committed("by-hand", kT0), -1);
  w.world.run_for(40s);
  EXPECT_EQ(c.committed("consumer", kT0), 5) << "counted from when the last member left";
  w.world.run_for(10s);
  EXPECT_TRUE(c.groups().empty());
  restart();
  EXPECT_TRUE(c.groups().empty()) << "they are gone from the log too";
  EXPECT_EQ(c.committed("consumer", kT0), -1);
}

TEST_F(GroupPartition, ALiveGroupLosesOnlyWhatItDoesNotUse) {
  const auto member = c.join("g", {"t"});
  c.commit("g", kT0, 5, member.generation, member.id);
  c.commit("g", kU0, 5, member.generation, member.id);
  c.stay(member, 55s);
  EXPECT_EQ(c.committed("g", kU0), 5);
  c.stay(member, 10s);
  EXPECT_EQ(c.committed("g", kT0), 5);
  EXPECT_EQ(c.committed("g", kU0), -1);
}

TEST_F(GroupPartition, OffsetsOfADeletedTopicDoNotComeBackWithItsName) {
  c.commit("g", kT0, 5);
  c.commit("g", kU0, 6);
  w.create("v");
  for (const TopicPartition& tp : {kT0, {"v", 0}}) c.commit("retention", tp, 5, -1, "", 4, 3'600'000);
  for (const char* topic : {"t", "v"}) {
    EXPECT_EQ(w.remove(topic), 0);
    EXPECT_EQ(w.create(topic), 0);
  }
  EXPECT_EQ(c.committed("g", kT0), -1);
  EXPECT_EQ(c.committed("g", kU0), 6);
  w.world.run_for(1s);
  restart();
  EXPECT_EQ(c.committed("g", kT0), -1) << "nor from the log";
  for (const TopicPartition& tp : {kT0, {"v", 0}})
    EXPECT_EQ(c.committed("retention", tp), -1) << "such a record has no topic id, so it has to be gone";
  EXPECT_EQ(c.committed("g", kU0), 6);
  c.commit("g", kT0, 1);
  w.world.run_for(3s);
  restart();
  EXPECT_EQ(c.committed("g", kT0), 1) << "a commit to the new topic stays";
}

/// The process ends before it has written that the offsets are gone.
TEST_F(GroupPartition, ATopicDeletedJustBeforeACrash) {
  c.commit("g", kT0, 5);
  c.commit("g", kU0, 6);
  EXPECT_EQ(w.remove("t"), 0);
  restart();
  EXPECT_EQ(w.create("t"), 0);
  EXPECT_EQ(c.committed("g", kT0), -1);
  EXPECT_EQ(c.committed("g", kU0), 6);
}

/// A client that does not wait for its answers, and may ask other nodes.
class OtherClient {
 public:
  explicit OtherClient(NodeWorld& w) : machine_(w.world.add_node("other")), peers_(machine_.start_shard()) {
    for (int i = 0; i < w.cluster.size(); ++i)
      peers_.set_endpoint(i + 1, {sim::SimCluster::host(i), sim::SimCluster::kPort});
  }
  ~OtherClient() { machine_.kill(); }
  template <class Response, class Request>
  std::shared_ptr<std::optional<Result<Response>>> send(BrokerId to, Request request, int16_t version) {
    auto answer = std::make_shared<std::optional<Result<Response>>>();
    peers_.send(
        to, replication::Lane::controller, Request::kApiKey, version,
        [request, version](int32_t correlation) {
          return wire::encode_request(request, version, correlation, "other");
        },
        30s,
        [answer, version](Result<Buffer> body) {
          *answer = body ? wire::decode<Response>(*body, version) : Result<Response>(body.error());
        });
    return answer;
  }

 private:
  sim::SimNode& machine_;
  PeerClient peers_;
};

/// The partition's leadership leaves this node and comes back.
TEST_F(GroupPartition, WhoeverAsksWhileThePartitionMovesIsSentAwayOrTriesAgain) {
  const auto member = c.join("g", {"t"});
  c.commit("g", kT0, 5, member.generation, member.id);
  OtherClient other(w);
  wire::JoinGroupRequest join;
  join.group_id = "g";
  join.session_timeout_ms = join.rebalance_timeout_ms = 10'000;
  join.protocol_type = "consumer";
  join.protocols.push_back({"range", {}});
  auto waiting = other.send<wire::JoinGroupResponse>(1, join, 2);
  w.world.run_for(100ms);
  ASSERT_FALSE(*waiting);
  std::vector<ErrorCode> heartbeats;
  std::vector<int16_t> lists, syncs;
  auto& groups = w.node().services().groups;
  replication::Partition& partition = *w.node().services().replicas.find({"__consumer_offsets", 0});
  auto look = [&] {
    wire::HeartbeatRequest heartbeat;
    heartbeat.group_id = "g";
    heartbeat.member_id = member.id;
    heartbeat.generation_id = member.generation;
    heartbeats.push_back(broker::heartbeat(groups, heartbeat));
    lists.push_back(groups.list({}).error_code);
    wire::SyncGroupRequest sync;
    sync.group_id = "g";
    sync_group(groups, sync, [&](const wire::SyncGroupResponse& r) { syncs.push_back(r.error_code); });
  };
  w.cluster.machine(0).shard(0).post([&] {
    groups.on_leadership(partition, true);  // a new epoch of the same leader
    look();
    groups.on_leadership(partition, false);
    look();
    groups.on_leadership(partition, true);
    look();
  });
  w.world.run_for(1s);
  EXPECT_EQ(heartbeats, (std::vector{ErrorCode::rebalance_in_progress, ErrorCode::not_coordinator, ErrorCode::none}));
  EXPECT_EQ(lists, (std::vector<int16_t>{0, 0, number(ErrorCode::coordinator_load_in_progress)}));
  EXPECT_EQ(syncs, (std::vector{number(ErrorCode::unknown_member_id), number(ErrorCode::not_coordinator),
                                number(ErrorCode::rebalance_in_progress)}));
  ASSERT_TRUE(*waiting);
  EXPECT_EQ((**waiting)->error_code, number(ErrorCode::not_coordinator));
  EXPECT_EQ(c.heartbeat(member), 0) << "what was committed is there again";
  EXPECT_EQ(c.committed("g", kT0), 5);
}

/// Without a majority another node may have become coordinator and taken newer commits.
TEST(GroupCoordinator, ReturnsNoOffsetsAndRemovesNothingWhileItIsCutOff) {
  NodeWorld w(Settings{{"offsets.commit.timeout.ms", "2000"}}, 3);
  w.create("t");
  w.create("__consumer_offsets");
  GroupClient c(w);
  ASSERT_EQ(c.commit("g", kT0, 5), 0);
  ASSERT_EQ(c.commit("drop", kT0, 5), 0);
  OtherClient other(w);
  w.cluster.machine(1).pause();
  w.cluster.machine(2).pause();
  wire::OffsetFetchRequest fetch;
  fetch.group_id = "g";
  fetch.topics->push_back({"t", {0}});
  auto old = other.send<wire::OffsetFetchResponse>(1, fetch, 7);
  fetch.groups.push_back({"g", {}, -1, {{{"t", {}, {0}}}}});
  auto batched = other.send<wire::OffsetFetchResponse>(1, fetch, 8);
  wire::DeleteGroupsRequest remove;
  remove.groups_names = {"drop"};
  auto removed = other.send<wire::DeleteGroupsResponse>(1, remove, 2);
  ASSERT_TRUE(w.world.run_until([&] { return *old && *batched && *removed; }, 20s));
  const int16_t retry = number(ErrorCode::coordinator_not_available);
  EXPECT_EQ((**old)->error_code, retry);
  EXPECT_EQ((**batched)->groups.at(0).error_code, retry);
  EXPECT_EQ((**removed)->results.at(0).error_code, retry);
  w.cluster.machine(1).resume();
  w.cluster.machine(2).resume();
  w.world.run_for(5s);
  EXPECT_EQ(c.committed("g", kT0), 5);
}

TEST(GroupCoordinator, ReadingOffsetsWritesNothingAndNeedsNoCommit) {
  NodeWorld w(Settings{{"min.insync.replicas", "3"}}, 3);
  w.create("t");
  w.create("__consumer_offsets");
  GroupClient c(w);
  ASSERT_EQ(c.commit("g", kT0, 7), 0);
  const replication::Partition& partition = *w.node().services().replicas.find({"__consumer_offsets", 0});
  for (int i = 0; i < 5; ++i) EXPECT_EQ(c.committed("g", kT0), 7);
  EXPECT_EQ(partition.log_end_offset(), 1);

  w.cluster.machine(2).pause();
  EXPECT_EQ(c.commit("g", kT0, 8), number(ErrorCode::coordinator_not_available));
  ASSERT_TRUE(w.world.run_until([&] { return partition.view(w.world.now()).isr.size() == 2; }));
  EXPECT_EQ(c.committed("g", kT0), 7) << "the later offset is in the log, but not committed";
  EXPECT_EQ(partition.log_end_offset(), 2);
  w.cluster.machine(2).resume();
  ASSERT_TRUE(w.world.run_until([&] { return partition.high_watermark() == 2; }));
  EXPECT_EQ(c.committed("g", kT0), 8);
}

/// A request that timed out may still change the log. The coordinator has to know, or its successor answers
/// differently.
TEST(GroupCoordinator, FollowsWhatIsCommittedAfterTheClientGotAnError) {
  NodeWorld w(Settings{{"offsets.commit.timeout.ms", "2000"}}, 3);
  w.create("t");
  w.create("__consumer_offsets");
  GroupClient c(w);
  w.create("u");
  for (const char* group : {"delete", "reset", "commit", "use"}) ASSERT_EQ(c.commit(group, kT0, 5), 0);
  const replication::Partition& partition = *w.node().services().replicas.find({"__consumer_offsets", 0});
  const LeaderEpoch epoch = partition.leader_epoch();
  OtherClient other(w);
  w.cluster.machine(1).pause();
  w.cluster.machine(2).pause();
  wire::OffsetCommitRequest use;
  use.group_id = "use";
  use.topics.push_back({"u", {}, {{0, 7, -1, ""}}});
  auto used = other.send<wire::OffsetCommitResponse>(1, use, 8);
  wire::DeleteGroupsRequest remove;
  remove.groups_names = {"delete", "use"};
  auto removed = other.send<wire::DeleteGroupsResponse>(1, remove, 2);
  wire::OffsetDeleteRequest reset;
  reset.group_id = "reset";
  reset.topics.push_back({"t", {{0}}});
  auto was_reset = other.send<wire::OffsetDeleteResponse>(1, reset, 0);
  wire::OffsetCommitRequest commit;
  commit.group_id = "commit";
  commit.topics.push_back({"t", {}, {{0, 6, -1, ""}}});
  auto committed = other.send<wire::OffsetCommitResponse>(1, commit, 8);
  ASSERT_TRUE(w.world.run_until([&] { return *removed && *was_reset && *committed; }, 20s));
  const int16_t retry = number(ErrorCode::coordinator_not_available);
  EXPECT_EQ((**removed)->results.at(0).error_code, retry);
  EXPECT_EQ((**was_reset)->error_code, retry);
  EXPECT_EQ((**committed)->topics.at(0).partitions.at(0).error_code, retry);
  w.cluster.machine(1).resume();
  w.cluster.machine(2).resume();
  w.world.run_for(5s);
  ASSERT_EQ(partition.leader_epoch(), epoch) << "nothing was loaded again";
  EXPECT_EQ(c.groups(), (Names{"reset", "commit"}));
  EXPECT_EQ(c.committed("use", kT0), -1);
  EXPECT_EQ(c.committed("use", kU0), -1) << "the deletion came after the commit";
  EXPECT_EQ(c.committed("delete", kT0), -1);
  EXPECT_EQ(c.committed("reset", kT0), -1);
  EXPECT_EQ(c.committed("commit", kT0), 6);
}

/// Its record would come before the tombstone of the offset that it replaces.
TEST(GroupExpiry, LeavesAloneWhatIsBeingCommitted) {
  NodeWorld w({{"offsets.retention.minutes", "1"}, {"offsets.retention.check.interval.ms", "1"}}, 3);
  w.create("t");
  w.create("__consumer_offsets");  // led by the node that the client asks
  GroupClient c(w);
  ASSERT_EQ(c.commit("g", kT0, 5), 0);
  w.world.run_for(59500ms);
  OtherClient other(w);
  w.cluster.machine(1).pause();
  w.cluster.machine(2).pause();
  wire::OffsetCommitRequest request;
  request.group_id = "g";
  request.topics.push_back({"t", {}, {{0, 6, -1, ""}}});
  auto answer = other.send<wire::OffsetCommitResponse>(1, request, 8);
  w.world.run_for(1600ms);  // the old offset's minute is over, and a check was made
  EXPECT_FALSE(*answer);
  w.cluster.machine(1).resume();
  w.cluster.machine(2).resume();
  ASSERT_TRUE(w.world.run_until([&] { return answer->has_value(); }));
  ASSERT_TRUE((*answer)->ok());
  ASSERT_EQ((**answer)->topics.at(0).partitions.at(0).error_code, 0);
  w.world.run_for(3s);
  EXPECT_EQ(c.committed("g", kT0), 6);
}

/// The record of a commit with a retention has no topic id, so only its tombstone keeps it from a new topic of that
/// name.
TEST(GroupLoading, OffsetsOfADeletedTopicAreRemovedAsSoonAsTheyCanBe) {
  NodeWorld w({}, 3);
  w.create("t");
  wire::CreateTopicsRequest offsets;
  auto& topic = offsets.topics.emplace_back();
  topic.name = "__consumer_offsets";
  topic.num_partitions = topic.replication_factor = -1;
  topic.assignments.push_back({0, {1, 2}});
  topic.configs.push_back({"min.insync.replicas", "2"});
  ASSERT_EQ(w.call<wire::CreateTopicsResponse>(offsets, 7).topics.at(0).error_code, 0);
  GroupClient c(w);
  ASSERT_EQ(c.commit("g", kT0, 5, -1, "", 4, 3'600'000), 0);
  replication::Partition& partition = *w.node().services().replicas.find({"__consumer_offsets", 0});
  auto in_sync = [&] { return partition.view(w.world.now()).isr.size(); };
  w.cluster.kill(1);
  ASSERT_TRUE(w.world.run_until([&] { return in_sync() == 1; }, 60s));
  EXPECT_EQ(c.committed("g", kT0), 5) << "alone in the ISR, nobody else can have taken over";
  ASSERT_EQ(w.remove("t"), 0);
  w.world.run_for(3s);  // nothing can be written
  w.cluster.start_all();
  ASSERT_TRUE(w.world.run_until([&] { return in_sync() == 2; }, 60s));
  w.world.run_for(3s);
  ASSERT_EQ(w.create("t"), 0);
  auto& groups = w.node().services().groups;
  w.cluster.machine(0).shard(0).post([&] {
    groups.on_leadership(partition, false);
    groups.on_leadership(partition, true);
  });
  w.world.run_for(1s);
  EXPECT_EQ(c.committed("g", kT0), -1);
}

TEST(GroupLoading, AGroupOfTheSameNameIsNotTheDeletedOne) {
  NodeWorld w;
  w.create("t");
  GroupClient c(w);
  EXPECT_EQ(c.leave(c.join("g", {"t"})), 0);
  wire::DeleteGroupsRequest request;
  request.groups_names = {"g"};
  EXPECT_EQ(w.call<wire::DeleteGroupsResponse>(request, 2).results.at(0).error_code, 0);
  EXPECT_EQ(c.commit("g", kT0, 5), 0);
  w.restart();
  c.find();
  const auto groups = w.call<wire::ListGroupsResponse>(wire::ListGroupsRequest{}, 4).groups;
  ASSERT_EQ(groups.size(), 1u);
  EXPECT_EQ(groups[0].protocol_type, "") << "it has never had a member";
}

TEST_F(GroupPartition, ATopicThatIsDeletedWhileItsOffsetsAreLoaded) {
  c.commit("g", kT0, 5, -1, "", 4, 3'600'000);
  c.commit("g", kU0, 6, -1, "", 4, 3'600'000);
  auto& groups = w.node().services().groups;
  replication::Partition& partition = *w.node().services().replicas.find({"__consumer_offsets", 0});
  w.cluster.machine(0).shard(0).post([&] {
    groups.on_leadership(partition, false);
    groups.on_leadership(partition, true);
    groups.on_topics_deleted({"t"});
  });
  w.world.run_for(1s);
  EXPECT_EQ(c.committed("g", kT0), -1);
  EXPECT_EQ(c.committed("g", kU0), 6);
}

TEST(GroupLoading, LeavesOutTopicsThatWereDeletedWithoutACoordinator) {
  NodeWorld w(Settings{{"min.insync.replicas", "1"}}, 3);
  for (const char* topic : {"t", "u", "again"}) w.create(topic);
  wire::CreateTopicsRequest offsets;  // on the first node only
  auto& topic = offsets.topics.emplace_back();
  topic.name = "__consumer_offsets";
  topic.num_partitions = topic.replication_factor = -1;
  topic.assignments.push_back({0, {1}});
  ASSERT_EQ(w.call<wire::CreateTopicsResponse>(offsets, 7).topics.at(0).error_code, 0);
  GroupClient c(w);
  const TopicPartition again{"again", 0};
  for (const auto& [tp, offset] : {std::pair(kT0, 5), {kU0, 6}, {again, 7}}) {
    ASSERT_EQ(c.commit("g", tp, offset), 0);
    // The record of a commit with a retention has no topic id.
    ASSERT_EQ(c.commit("retention", tp, offset, -1, "", 4, 3'600'000), 0);
  }
  OtherClient other(w);
  w.cluster.kill(0);
  w.world.run_for(5s);
  wire::DeleteTopicsRequest remove;
  remove.topics = {{"t", {}}, {"again", {}}};
  auto answer = other.send<wire::DeleteTopicsResponse>(2, remove, 6);
  ASSERT_TRUE(w.world.run_until([&] { return answer->has_value(); }));
  ASSERT_TRUE((*answer)->ok());
  for (const auto& topic : (**answer)->responses) ASSERT_EQ(topic.error_code, 0);
  wire::CreateTopicsRequest create;
  create.topics.emplace_back().name = "again";
  create.topics[0].num_partitions = create.topics[0].replication_factor = 1;
  auto created = other.send<wire::CreateTopicsResponse>(2, create, 7);
  ASSERT_TRUE(w.world.run_until([&] { return created->has_value(); }));
  ASSERT_TRUE((*created)->ok());
  ASSERT_EQ((**created)->topics.at(0).error_code, 0);
  w.cluster.start_all();
  w.world.run_for(5s);
  c.find();
  ASSERT_EQ(w.create("t"), 0);
  EXPECT_EQ(c.committed("g", kT0), -1);
  EXPECT_EQ(c.committed("g", kU0), 6);
  EXPECT_EQ(c.committed("g", again), -1) << "a new topic of the same name";
  EXPECT_EQ(c.committed("retention", kT0), -1);
  EXPECT_EQ(c.committed("retention", kU0), 6);
}

/// More tombstones than one batch holds.
TEST_F(GroupPartition, AGroupWithLongNamesIsDeletedWhole) {
  const std::string name(30'000, 'n');
  w.create("wide", 60);
  for (PartitionId p = 0; p < 60; ++p) EXPECT_EQ(c.commit(name, {"wide", p}, 1), 0);
  delete_group(name);
  EXPECT_TRUE(c.groups().empty());
  restart();
  EXPECT_TRUE(c.groups().empty());
}

}  // namespace
}  // namespace weir::broker
