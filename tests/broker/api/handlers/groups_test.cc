#include "base/wire/messages/delete_groups.h"
#include "base/wire/messages/describe_groups.h"
#include "base/wire/messages/offset_delete.h"
#include "tests/broker/group_client.h"

namespace weir::broker {
namespace {

const TopicPartition kT0{"t", 0};

TEST(FindCoordinator, ByTypeAndVersion) {
  NodeWorld w;
  auto ask = [&](int8_t type, int16_t version) {
    wire::FindCoordinatorRequest request;
    request.key = "k";
    request.key_type = type;
    if (version >= 4) request.coordinator_keys = {"k"};
    auto answer = w.call<wire::FindCoordinatorResponse>(request, version);
    if (version < 4)
      return wire::FindCoordinatorResponse::Coordinator{"k",         answer.node_id,    answer.host,
                                                        answer.port, answer.error_code, answer.error_message};
    return answer.coordinators.at(0);
  };
  for (int16_t version : {0, 2, 3, 4, 6}) {
    EXPECT_EQ(ask(0, version).error_code, 0) << version;
    EXPECT_EQ(ask(0, version).node_id, 1) << version;
    if (version >= 4) {
      EXPECT_EQ(ask(0, version).error_message, "") << "some clients cannot read null";
    }
  }
  for (int16_t version : {2, 3, 4, 6}) EXPECT_EQ(ask(1, version).node_id, 1) << "of transactions, " << version;
  EXPECT_EQ(ask(9, 4).error_code, number(ErrorCode::invalid_request));
}

TEST(FindCoordinator, CreatesTheOffsetsTopicAsConfigured) {
  for (int nodes : {2, 3}) {
    NodeWorld w(Settings{{"offsets.topic.num.partitions", "7"}, {"offsets.topic.replication.factor", "2"}}, nodes);
    wire::FindCoordinatorRequest request;
    request.key = "g";
    ASSERT_EQ(w.call<wire::FindCoordinatorResponse>(request, 2).error_code, 0);
    const auto* topic = w.node().services().image().topic("__consumer_offsets");
    ASSERT_TRUE(topic);
    EXPECT_EQ(topic->partitions.size(), 7u);
    EXPECT_EQ(topic->partitions[0].replicas.size(), 2u);
  }
}

TEST(FindCoordinator, AFactorThatIsSetIsNeverLowered) {
  const std::pair<const char*, const char*> kinds[] = {
      {"offsets.topic.replication.factor", "__consumer_offsets"},
      {"transaction.state.log.replication.factor", "__transaction_state"},
      {"share.coordinator.state.topic.replication.factor", "__share_group_state"}};
  for (int8_t type = 0; type < 3; ++type) {
    const auto [setting, topic] = kinds[type];
    NodeWorld w(Settings{{setting, "3"}});
    wire::FindCoordinatorRequest request{.key_type = type, .coordinator_keys = {"g:id:0"}};
    const auto answer = w.call<wire::FindCoordinatorResponse>(request, 6).coordinators.at(0);
    EXPECT_EQ(answer.error_code, number(ErrorCode::coordinator_not_available));
    EXPECT_NE(answer.error_message->find(std::string(setting) + " is 3"), std::string::npos) << *answer.error_message;
    EXPECT_FALSE(w.node().services().image().topic(topic));
    request.key_type = type == 1 ? 2 : 1;
    EXPECT_EQ(w.call<wire::FindCoordinatorResponse>(request, 6).coordinators.at(0).error_code, 0) << "a default yields";
  }
}

TEST(JoinGroup, TheSizeOfAMemberFollowsTheLargestRecordOfTheOffsetsTopic) {
  NodeWorld w;
  GroupClient c(w);
  auto join = [&](const char* group, size_t bytes) {
    wire::JoinGroupRequest request{.group_id = group, .session_timeout_ms = 10'000, .protocol_type = "connect"};
    for (const char* name : {"first", "second"}) request.protocols.push_back({name, std::vector<uint8_t>(bytes)});
    return w.call<wire::JoinGroupResponse>(request, 3).error_code;
  };
  EXPECT_EQ(join("a", 900'000), 0) << "only one protocol is stored";
  EXPECT_EQ(join("b", 1'500'000), number(ErrorCode::message_too_large));
  ASSERT_EQ(w.configure(replication::ConfigType::topic, "__consumer_offsets", {{"max.message.bytes", "2000000"}}), 0);
  EXPECT_EQ(join("b", 1'500'000), 0);
}

TEST(OffsetCommit, ErrorsOfGroupsAndTopics) {
  NodeWorld w(Settings{{"offset.metadata.max.bytes", "10"}});
  w.create("t", 2);
  GroupClient c(w);
  EXPECT_EQ(c.commit("g", kT0, 5, 1, "m", 8), number(ErrorCode::illegal_generation));
  EXPECT_EQ(c.commit("g", kT0, 5, 1, "m", 9), number(ErrorCode::group_id_not_found));
  EXPECT_TRUE(c.groups().empty()) << "a refused commit makes no group";
  EXPECT_EQ(c.commit("g", {"u", 0}, 5), number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(c.commit("g", {"t", 2}, 5), number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(c.commit("g", {"t", -1}, 5), number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(c.commit("g", kT0, 5), 0);
  EXPECT_EQ(c.committed("g", kT0), 5);
  EXPECT_EQ(c.committed("g", {"t", 1}), -1);
  EXPECT_EQ(c.committed("other", kT0), -1);
  EXPECT_EQ(c.commit("", kT0, 6), 0) << "an empty group id may hold offsets";
  EXPECT_EQ(c.committed("", kT0), 6);

  wire::OffsetCommitRequest request;
  request.group_id = "g";
  request.topics.push_back({"", Uuid::from_random(1, 2), {{0, 1, -1, ""}}});
  EXPECT_EQ(w.call<wire::OffsetCommitResponse>(request, 10).topics.at(0).partitions.at(0).error_code,
            number(ErrorCode::unknown_topic_id));
  request.topics = {{"t", {}, {{0, 1, -1, std::string(11, 'x')}, {1, 1, -1, std::string(10, 'x')}}}};
  const auto partitions = w.call<wire::OffsetCommitResponse>(request, 8).topics.at(0).partitions;
  EXPECT_EQ(partitions.at(0).error_code, number(ErrorCode::offset_metadata_too_large));
  EXPECT_EQ(partitions.at(1).error_code, 0);
}

TEST(OffsetFetch, GivesAllThatWasCommitted) {
  NodeWorld w;
  w.create("t");
  GroupClient c(w);
  wire::OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.topics.push_back({"t", {}, {{0, 5, 3, "note"}}});
  ASSERT_EQ(w.call<wire::OffsetCommitResponse>(commit, 8).topics.at(0).partitions.at(0).error_code, 0);
  for (int start = 0; start < 2; ++start) {
    wire::OffsetFetchRequest fetch;
    fetch.groups.push_back({"g", {}, -1, std::nullopt});
    const auto topics = w.call<wire::OffsetFetchResponse>(fetch, 8).groups.at(0).topics;
    ASSERT_EQ(topics.size(), 1u);
    const auto& p = topics[0].partitions.at(0);
    EXPECT_EQ(p.committed_offset, 5);
    EXPECT_EQ(p.committed_leader_epoch, 3);
    EXPECT_EQ(p.metadata, "note");
    fetch.groups[0].group_id = "other";
    EXPECT_TRUE(w.call<wire::OffsetFetchResponse>(fetch, 8).groups.at(0).topics.empty());
    w.restart();
    c.find();
  }
}

TEST(OffsetFetch, TopicsAndGroupsAreListedOnce) {
  NodeWorld w;
  w.create("t", 2);
  w.create("u");
  GroupClient c(w);
  for (const TopicPartition& tp : {kT0, {"t", 1}, {"u", 0}}) ASSERT_EQ(c.commit("g", tp, 5), 0);
  wire::OffsetFetchRequest fetch;
  fetch.groups = {{"g", {}, -1, std::nullopt}, {"g", {}, -1, std::nullopt}};
  const auto groups = w.call<wire::OffsetFetchResponse>(fetch, 8).groups;
  ASSERT_EQ(groups.size(), 1u);
  ASSERT_EQ(groups[0].topics.size(), 2u);
  EXPECT_EQ(groups[0].topics[0].partitions.size(), 2u);
  fetch.groups = {{"g", {}, -1, {{{"t", {}, {0, 1, 0, 0}}}}}};
  EXPECT_EQ(w.call<wire::OffsetFetchResponse>(fetch, 8).groups.at(0).topics.at(0).partitions.size(), 2u);
}

TEST(ListGroups, FiltersIgnoreCase) {
  NodeWorld w;
  w.create("t");
  GroupClient c(w);
  c.join("live", {"t"});
  c.commit("offsets", kT0, 5);
  auto names = [&](std::vector<std::string> states, std::vector<std::string> types) {
    wire::ListGroupsRequest request;
    request.states_filter = std::move(states);
    request.types_filter = std::move(types);
    std::set<std::string> out;
    for (const auto& g : w.call<wire::ListGroupsResponse>(request, 5).groups) out.insert(g.group_id);
    return out;
  };
  using Names = std::set<std::string>;
  EXPECT_EQ(names({}, {}), (Names{"live", "offsets"}));
  EXPECT_EQ(names({"sTable"}, {}), Names{"live"});
  EXPECT_EQ(names({"Empty", "Dead"}, {"Classic"}), Names{"offsets"});
  EXPECT_EQ(names({}, {"consumer"}), Names{});
}

TEST(JoinGroup, FollowsTheSettingsOfTheBroker) {
  NodeWorld w(Settings{{"group.min.session.timeout.ms", "9000"},
                       {"group.max.session.timeout.ms", "11000"},
                       {"group.initial.rebalance.delay.ms", "5000"},
                       {"group.max.size", "1"}});
  GroupClient c(w);
  const MonoTime began = w.world.now();
  c.join("g", {"t"});
  EXPECT_GE(w.world.now() - began, 5s);
  EXPECT_LT(w.world.now() - began, 6s);
  wire::JoinGroupRequest request;
  request.group_id = "g";
  request.protocol_type = "consumer";
  request.protocols.push_back({"range", {}});
  auto code = [&](int32_t session_ms) {
    request.session_timeout_ms = request.rebalance_timeout_ms = session_ms;
    return w.call<wire::JoinGroupResponse>(request, 5).error_code;
  };
  EXPECT_EQ(code(8999), number(ErrorCode::invalid_session_timeout));
  EXPECT_EQ(code(11'001), number(ErrorCode::invalid_session_timeout));
  EXPECT_EQ(code(10'000), number(ErrorCode::group_max_size_reached));
  request.group_id = "other";
  request.member_id = "unknown";
  EXPECT_EQ(code(10'000), number(ErrorCode::unknown_member_id));
  EXPECT_EQ(c.groups(), std::set<std::string>{"g"}) << "a refused join makes no group";
}

TEST(JoinGroup, AnIdThatNobodyUsesLeavesNoGroupBehind) {
  NodeWorld w;
  w.create("t");
  GroupClient c(w);
  c.commit("offsets", kT0, 5);
  wire::JoinGroupRequest request;
  request.session_timeout_ms = request.rebalance_timeout_ms = 10'000;
  request.protocol_type = "consumer";
  request.protocols.push_back({"range", {}});
  for (const char* group : {"offsets", "nothing"}) {
    request.group_id = group;
    EXPECT_EQ(w.call<wire::JoinGroupResponse>(request, 5).error_code, number(ErrorCode::member_id_required));
  }
  EXPECT_EQ(c.groups().size(), 2u);
  w.world.run_for(11s);
  EXPECT_EQ(c.groups(), std::set<std::string>{"offsets"});
}

TEST(LeaveGroup, SeveralMembersFromVersion3On) {
  NodeWorld w;
  GroupClient c(w);
  const auto member = c.join("g", {"t"});
  wire::LeaveGroupRequest request;
  request.group_id = "g";
  request.members = {{"nobody", {}, {}}, {member.id, {}, {}}};
  const auto answer = w.call<wire::LeaveGroupResponse>(request, 3);
  EXPECT_EQ(answer.error_code, 0);
  ASSERT_EQ(answer.members.size(), 2u);
  EXPECT_EQ(answer.members[0].error_code, number(ErrorCode::unknown_member_id));
  EXPECT_EQ(answer.members[1].error_code, 0);
  EXPECT_EQ(c.heartbeat(member), number(ErrorCode::unknown_member_id));
}

TEST(JoinGroup, GroupsNeedAName) {
  NodeWorld w;
  GroupClient c(w);
  wire::JoinGroupRequest request;
  request.session_timeout_ms = 10'000;
  request.protocol_type = "consumer";
  request.protocols.push_back({"range", {}});
  EXPECT_EQ(w.call<wire::JoinGroupResponse>(request, 5).error_code, number(ErrorCode::invalid_group_id));
  EXPECT_EQ(c.heartbeat({"", "m", 1}), number(ErrorCode::invalid_group_id));
  EXPECT_EQ(c.heartbeat({"g", "m", 1}), number(ErrorCode::unknown_member_id));
}

TEST(SyncGroup, TheProtocolIsMandatoryFromVersion5On) {
  NodeWorld w;
  GroupClient c(w);
  const auto member = c.join("g", {"t"});
  wire::SyncGroupRequest request;
  request.group_id = "g";
  request.member_id = member.id;
  request.generation_id = member.generation;
  auto code = [&](int16_t version) { return w.call<wire::SyncGroupResponse>(request, version).error_code; };
  EXPECT_EQ(code(4), 0);
  EXPECT_EQ(code(5), number(ErrorCode::inconsistent_group_protocol));
  request.protocol_type = "consumer";
  EXPECT_EQ(code(5), number(ErrorCode::inconsistent_group_protocol));
  request.protocol_name = "range";
  EXPECT_EQ(code(5), 0);
  request.protocol_name = "sticky";
  EXPECT_EQ(code(5), number(ErrorCode::inconsistent_group_protocol));
}

TEST(DeleteGroups, OnlyEmptyOnes) {
  NodeWorld w;
  w.create("t");
  GroupClient c(w);
  auto remove = [&](std::vector<std::string> names) {
    wire::DeleteGroupsRequest request;
    request.groups_names = std::move(names);
    std::map<std::string, int16_t> out;
    for (const auto& r : w.call<wire::DeleteGroupsResponse>(request, 2).results) out[r.group_id] = r.error_code;
    return out;
  };
  const auto member = c.join("live", {"t"});
  c.commit("offsets", kT0, 5);
  EXPECT_EQ(remove({"live", "offsets", "none", "offsets"}),
            (std::map<std::string, int16_t>{{"live", 68}, {"offsets", 0}, {"none", 69}}));
  EXPECT_EQ(c.groups(), std::set<std::string>{"live"});
  EXPECT_EQ(c.committed("offsets", kT0), -1);
  EXPECT_EQ(c.leave(member), 0);
  EXPECT_EQ(remove({"live"}), (std::map<std::string, int16_t>{{"live", 0}}));
  EXPECT_TRUE(c.groups().empty());
}

TEST(OffsetDelete, NotWhatMembersSubscribeTo) {
  NodeWorld w;
  w.create("t");
  w.create("old");
  GroupClient c(w);
  auto remove = [&](const std::string& group) {
    wire::OffsetDeleteRequest request;
    request.group_id = group;
    request.topics = {{"t", {{0}, {1}}}, {"old", {{0}}}, {"none", {{0}}}};
    const auto answer = w.call<wire::OffsetDeleteResponse>(request, 0);
    std::vector<int16_t> out{answer.error_code};
    for (const auto& t : answer.topics) {
      for (const auto& p : t.partitions) out.push_back(p.error_code);
    }
    return out;
  };
  EXPECT_EQ(remove("g"), std::vector<int16_t>{number(ErrorCode::group_id_not_found)});
  const auto member = c.join("g", {"t"});
  for (const char* topic : {"t", "old"}) EXPECT_EQ(c.commit("g", {topic, 0}, 5, member.generation, member.id), 0);
  const int16_t subscribed = number(ErrorCode::group_subscribed_to_topic);
  EXPECT_EQ(remove("g"), (std::vector<int16_t>{0, subscribed, 3, 0, 3}));
  EXPECT_EQ(c.committed("g", kT0), 5);
  EXPECT_EQ(c.committed("g", {"old", 0}), -1);
  c.join("workers", {}, "connect");
  EXPECT_EQ(remove("workers"), std::vector<int16_t>{number(ErrorCode::non_empty_group)});
}

TEST(DescribeGroups, AnUnknownGroupIsDeadOrAnError) {
  NodeWorld w;
  GroupClient c(w);
  c.join("g", {"t"});
  auto describe = [&](const std::string& group, int16_t version) {
    wire::DescribeGroupsRequest request;
    request.groups = {group};
    return w.call<wire::DescribeGroupsResponse>(request, version).groups.at(0);
  };
  EXPECT_EQ(describe("g", 5).group_state, "Stable");
  EXPECT_EQ(describe("g", 5).members.at(0).client_id, "client");
  EXPECT_EQ(describe("g", 5).members.at(0).client_host.substr(0, 1), "/") << "as Java prints an address";
  EXPECT_EQ(describe("g", 5).protocol_data, "range");
  EXPECT_FALSE(describe("g", 5).members.at(0).member_assignment.empty());
  EXPECT_EQ(describe("none", 5).error_code, 0);
  EXPECT_EQ(describe("none", 5).group_state, "Dead");
  EXPECT_EQ(describe("none", 6).error_code, number(ErrorCode::group_id_not_found));
}

}  // namespace
}  // namespace weir::broker
