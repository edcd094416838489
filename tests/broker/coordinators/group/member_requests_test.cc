// Consumer groups (KIP-848), and their migration from and to classic groups.
#include "broker/coordinators/group/member_requests.h"

#include "base/wire/messages/consumer_protocol_assignment.h"
#include "tests/broker/group_client.h"

namespace weir::broker {
namespace {

using Request = wire::ConsumerGroupHeartbeatRequest;
using Response = wire::ConsumerGroupHeartbeatResponse;

struct Consumer {
  std::string id;
  std::optional<std::string> instance{}, regex{}, assignor{};
  int32_t epoch = kJoinEpoch;
  Assignment owned{};
  bool tells_owned = true;
};

struct ConsumerGroups : testing::Test {
  explicit ConsumerGroups(Settings settings = {}) : w(std::move(settings)) { w.create("t", 4); }
  int16_t beat(Consumer& m) {
    Request r{.group_id = "g", .member_id = m.id, .member_epoch = m.epoch, .instance_id = m.instance};
    if (m.tells_owned) r.topic_partitions = by_topic<Request::TopicPartitions>(m.owned);
    r.server_assignor = m.assignor;
    if (m.epoch == kJoinEpoch) {
      r.rebalance_timeout_ms = 10'000;
      r.subscribed_topic_regex = m.regex;
      if (!m.regex) r.subscribed_topic_names = {{"t"}};
    }
    const auto response = w.call<Response>(r, 1);
    if (response.error_code != 0) return response.error_code;
    m.epoch = response.member_epoch;
    if (response.assignment) m.owned = assignment_of(response.assignment->topic_partitions);
    return 0;
  }
  void settle() {
    for (int round = 0; round < 3; ++round)
      for (Consumer* m : {&a, &b}) EXPECT_EQ(beat(*m), 0);
  }
  int16_t leave(Consumer m, int32_t epoch = kLeaveEpoch) { return m.epoch = epoch, beat(m); }
  void restart() {
    w.restart();
    c.find();
  }
  std::string type() { return w.call<wire::ListGroupsResponse>(wire::ListGroupsRequest{}, 5).groups.at(0).group_type; }
  wire::WeirNodeViewResponse::GroupState view() {
    const GroupCoordinator& coordinator = w.node().services().groups;
    return coordinator.view(*coordinator.led().all().at(0)).at(0);
  }
  /// A classic consumer joins the group, which already has members.
  GroupClient::Member join_classic(std::optional<std::string> instance = {}) {
    wire::JoinGroupRequest request{.group_id = "g", .session_timeout_ms = 30'000, .rebalance_timeout_ms = 30'000};
    request.protocol_type = "consumer";
    request.group_instance_id = instance;
    const Buffer bytes = wire::encode_versioned(wire::ConsumerProtocolSubscription{.topics = {"t"}}, 0);
    request.protocols.push_back({"range", {bytes.data(), bytes.data() + bytes.size()}});
    const auto joined = w.call<wire::JoinGroupResponse>(request, instance ? 5 : 3);
    EXPECT_EQ(joined.error_code, 0);
    return {"g", joined.member_id, joined.generation_id};
  }

  NodeWorld w;
  GroupClient c{w};
  Consumer a{"a"}, b{"b"};
};

TEST_F(ConsumerGroups, AHeartbeatWaitsForChangesOfMembersButNotForOffsets) {
  settle();
  w.node().services().replicas.set_frozen(true);
  const int16_t timed_out = number(ErrorCode::coordinator_not_available);
  EXPECT_EQ(c.commit("other", {"t", 0}, 1), timed_out);
  EXPECT_EQ(beat(a), 0);
  EXPECT_EQ(leave(b), timed_out);
  EXPECT_EQ(beat(a), timed_out);
}

TEST_F(ConsumerGroups, APartitionMovesOnlyAfterItsOwnerHasRevokedIt) {
  beat(a);
  beat(b);
  EXPECT_EQ(a.owned.size(), 4u);
  beat(a);  // is told to revoke two
  restart();
  beat(b);
  EXPECT_EQ(a.owned.size(), 2u);
  EXPECT_TRUE(b.owned.empty());
  beat(a);  // confirms
  beat(b);
  EXPECT_EQ(b.owned.size(), 2u);
  EXPECT_EQ(a.epoch, b.epoch);
}

TEST_F(ConsumerGroups, AMemberThatDoesNotRevokeInTimeIsRemoved) {
  beat(a);
  for (int second = 0; second < 16; ++second, w.world.run_for(1s)) {
    Consumer stuck = a;
    beat(stuck);
    beat(b);
  }
  EXPECT_EQ(b.owned.size(), 4u);
  EXPECT_EQ(beat(a), number(ErrorCode::unknown_member_id));
}

TEST_F(ConsumerGroups, AMemberMayHaveMissedOneResponseButNoMore) {
  settle();
  leave(b);
  Consumer unaware = a;
  beat(a);
  EXPECT_EQ(beat(unaware), 0);
  EXPECT_EQ(unaware.owned.size(), 4u);
  unaware.epoch = 1;
  EXPECT_EQ(beat(unaware), number(ErrorCode::fenced_member_epoch));
}

TEST_F(ConsumerGroups, AStaticMemberGetsItsPartitionsBackWithoutARebalance) {
  a.instance = "host";
  settle();
  Consumer next{"next", "host"};
  EXPECT_EQ(beat(next), number(ErrorCode::unreleased_instance_id));
  EXPECT_EQ(leave(a, kStaticLeaveEpoch), 0);
  EXPECT_EQ(beat(next), 0);
  EXPECT_EQ(next.owned, a.owned);
  EXPECT_EQ(next.epoch, b.epoch);
  EXPECT_EQ(beat(a), number(ErrorCode::fenced_instance_id));
}

TEST_F(ConsumerGroups, ARegularExpressionFollowsTheTopics) {
  a.regex = "(";
  EXPECT_EQ(beat(a), number(ErrorCode::invalid_regular_expression));
  a.regex = "t.+";
  beat(a);
  EXPECT_TRUE(a.owned.empty());
  w.create("t2", 2);
  beat(a);
  EXPECT_EQ(a.owned, (Assignment{{w.id_of("t2"), 0}, {w.id_of("t2"), 1}}));
  w.remove("t2");
  w.world.run_for(100ms);
  beat(a);
  EXPECT_TRUE(a.owned.empty());
}

TEST_F(ConsumerGroups, ARegularExpressionMayListHundredsOfTopics) {
  a.regex = "(^t)";
  for (uint64_t i = 0; i < 600; ++i)
    *a.regex += "|(^" + std::to_string(i * 0x9e3779b97f4a7c15) + "-payments-emea\\.events\\.v1)";
  EXPECT_EQ(beat(a), 0);
  EXPECT_EQ(a.owned.size(), 4u);
}

TEST_F(ConsumerGroups, ANewCoordinatorRevokesNothingBeforeItHasMatchedARegularExpression) {
  a.regex = "t";
  beat(a);
  const GroupClient::Member classic = join_classic();
  beat(a);
  const int32_t epoch = view().generation;
  restart();
  c.heartbeat(classic);  // does not wait for the search
  beat(a);
  EXPECT_EQ(view().generation, epoch);
  EXPECT_EQ(a.owned.size(), 2u);
}

TEST_F(ConsumerGroups, ASubscriptionMayBeAsLargeAsARecord) {
  Request r{.group_id = "g", .member_id = "a", .rebalance_timeout_ms = 10'000};
  r.topic_partitions.emplace();
  r.subscribed_topic_names.emplace();
  for (int i = 0; i < 40'000; ++i) r.subscribed_topic_names->push_back("topic-" + std::to_string(i));
  EXPECT_EQ(w.call<Response>(r, 1).error_code, 0);
  r.subscribed_topic_names->resize(45'000, std::string(200, 'x'));
  EXPECT_NE(w.call<Response>(r, 1).error_message.value_or("").find("max.message.bytes"), std::string::npos);
}

TEST_F(ConsumerGroups, ADowngradedGroupRebalancesAlsoUnderTheNextCoordinator) {
  beat(a);
  const GroupClient::Member classic = join_classic();
  EXPECT_EQ(type(), "consumer");
  leave(a);
  EXPECT_EQ(type(), "classic");
  EXPECT_EQ(c.heartbeat(classic), number(ErrorCode::rebalance_in_progress));
  restart();
  EXPECT_EQ(c.heartbeat(classic), number(ErrorCode::rebalance_in_progress)) << "nobody has the partitions";
}

TEST_F(ConsumerGroups, TheLastMemberOfTheNewProtocolMayReturnAsAClassicOne) {
  a.instance = "host";
  beat(a);
  leave(a, kStaticLeaveEpoch);
  const GroupClient::Member classic = join_classic("host");
  EXPECT_EQ(type(), "classic");
  EXPECT_EQ(c.heartbeat(classic), number(ErrorCode::rebalance_in_progress));
}

TEST_F(ConsumerGroups, AHeartbeatWithoutPartitionsConfirmsNoRevocation) {
  beat(a);
  beat(b);
  a.tells_owned = false;
  settle();
  EXPECT_TRUE(b.owned.empty());
  a.tells_owned = true;
  settle();
  EXPECT_EQ(b.owned.size(), 2u);
}

TEST_F(ConsumerGroups, MembersChooseTheAssignor) {
  b.assignor = "range";
  beat(b);
  settle();
  EXPECT_EQ(a.owned, (Assignment{{w.id_of("t"), 0}, {w.id_of("t"), 1}})) << "uniform would leave these with b";
}

TEST_F(ConsumerGroups, OnlyAGroupOfConsumersIsUpgraded) {
  const GroupClient::Member worker = c.join("g", {"t"}, "connect");
  EXPECT_EQ(beat(a), number(ErrorCode::group_id_not_found));
  EXPECT_EQ(c.heartbeat(worker), 0);
}

TEST_F(ConsumerGroups, TheReasonOfARebalanceIsKept) {
  beat(a);
  EXPECT_EQ(view().rebalance_reason, "member a joined");
  const GroupClient::Member classic = join_classic();
  wire::LeaveGroupRequest request{.group_id = "g", .members = {{classic.id, std::nullopt, "it is closing"}}};
  w.call<wire::LeaveGroupResponse>(request, 5);
  EXPECT_TRUE(view().rebalance_reason.ends_with("it is closing")) << "KIP-800";
}

TEST_F(ConsumerGroups, AnAssignmentIsShownWithoutPartitionsThatDoNotExist) {
  const GroupClient::Member member = join_classic();
  const Buffer bytes = wire::encode_versioned(wire::ConsumerProtocolAssignment{{{"t", {1, 1, 4, -1}}, {"none", {0}}}},
                                              0);
  wire::SyncGroupRequest sync{.group_id = "g", .generation_id = member.generation, .member_id = member.id};
  sync.assignments.push_back({member.id, {bytes.data(), bytes.data() + bytes.size()}});
  ASSERT_EQ(w.call<wire::SyncGroupResponse>(sync, 3).error_code, 0);
  EXPECT_EQ(view().members.at(0).assigned, (std::vector<wire::WeirNodeViewResponse::GroupState::Assigned>{{"t", 1}}));
}

TEST_F(ConsumerGroups, AThousandMembersShareThePartitions) {
  std::vector<Consumer> members;
  for (int i = 0; i < 1000; ++i) members.push_back({std::to_string(i)});
  for (int round = 0; round < 3; ++round)
    for (Consumer& m : members) ASSERT_EQ(beat(m), 0);
  restart();
  size_t owners = 0;
  for (Consumer& m : members) {
    ASSERT_EQ(beat(m), 0);
    EXPECT_EQ(m.epoch, members[0].epoch);
    owners += m.owned.size() == 1;
  }
  EXPECT_EQ(owners, 4u);
}

TEST_F(ConsumerGroups, TenThousandGroupsAreLoadedAfterARestart) {
  for (int i = 0; i < 10'000; ++i) ASSERT_EQ(c.commit(std::to_string(i), {"t", 0}, i), 0);
  restart();
  EXPECT_EQ(c.groups().size(), 10'000u);
  EXPECT_EQ(c.committed("9999", {"t", 0}), 9999);
}

struct UpgradeOnly : ConsumerGroups {
  UpgradeOnly() : ConsumerGroups(Settings{{"group.consumer.migration.policy", "upgrade"}}) {}
};

TEST_F(UpgradeOnly, AGroupOfClassicMembersStaysAConsumerGroup) {
  beat(a);
  join_classic();
  leave(a);
  join_classic();
  EXPECT_EQ(type(), "consumer");
}

TEST(HeldUpCoordinator, GivesMembersAMomentToBeHeard) {
  NodeWorld w;
  GroupClient groups(w);
  const GroupClient::Member gone = groups.join("gone", {}), alive = groups.join("alive", {});
  w.cluster.machine(0).pause();
  w.world.run_for(15s);
  w.cluster.machine(0).resume();
  w.world.run_for(100ms);
  EXPECT_EQ(groups.heartbeat(alive), 0);
  w.world.run_for(2s);
  EXPECT_EQ(groups.heartbeat(gone), number(ErrorCode::unknown_member_id));
}

}  // namespace
}  // namespace weir::broker
