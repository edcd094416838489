#include "broker/coordinators/group/group_migration.h"

#include <algorithm>

#include "base/util/check.h"
#include "base/wire/messages/consumer_protocol_assignment.h"
#include "base/wire/messages/consumer_protocol_subscription.h"
#include "base/wire/records/group_metadata_key.h"

namespace weir::broker {
namespace {

using ClassicMetadata = wire::ConsumerGroupMemberMetadataValue::ClassicMemberMetadata;
using Protocols = std::vector<wire::JoinGroupRequest::JoinGroupRequestProtocol>;

int32_t millis(Duration time) { return static_cast<int32_t>(time / std::chrono::milliseconds(1)); }

ClassicMetadata classic_metadata(int32_t session_timeout_ms, const Protocols& protocols) {
  ClassicMetadata metadata{session_timeout_ms, {}};
  for (const auto& p : protocols) metadata.supported_protocols.push_back({p.name, p.metadata});
  return metadata;
}

const std::vector<uint8_t>* subscription_for(const ClassicMetadata& member, const std::string& protocol) {
  for (const auto& p : member.supported_protocols)
    if (p.name == protocol) return &p.metadata;
  return nullptr;
}

/// The first of the protocols that all classic members support, apart from those in `ignored`.
std::optional<std::string> common_protocol(const ClassicMetadata& candidates, const ConsumerGroup& group,
                                           const std::set<std::string>& ignored) {
  for (const auto& p : candidates.supported_protocols) {
    auto supports = [&](const auto& entry) {
      const auto& classic = entry.second.metadata.classic_member_metadata;
      return !classic || ignored.contains(entry.first) || subscription_for(*classic, p.name);
    };
    if (std::ranges::all_of(group.members(), supports)) return p.name;
  }
  return std::nullopt;
}

/// `Topic` has a `topic` name and `partitions`.
template <class Topic>
Assignment by_id(const std::vector<Topic>& topics, const replication::MetadataImage& image) {
  Assignment assignment;
  for (const Topic& t : topics)
    if (const replication::TopicImage* topic = image.topic(t.topic))
      for (PartitionId partition : t.partitions) assignment.insert({topic->id, partition});
  return assignment;
}

Result<ConsumerGroup::Member> upgraded(const ClassicGroup::Member& m, int32_t epoch,
                                       const replication::MetadataImage& image) {
  TRY_ASSIGN(auto subscription, wire::decode_versioned<wire::ConsumerProtocolSubscription>(m.protocols.at(0).metadata));
  ConsumerGroup::Member member;
  if (!m.assignment.empty()) {
    TRY_ASSIGN(const auto assignment, wire::decode_versioned<wire::ConsumerProtocolAssignment>(m.assignment));
    if (assignment.user_data && !assignment.user_data->empty()) return ErrorCode::unsupported;
    member.target = by_id(assignment.assigned_partitions, image);
  }
  member.current.epoch = member.current.previous_epoch = epoch;
  for (const TopicIdPartition& tp : member.target) member.current.assigned[tp] = epoch;
  std::ranges::sort(subscription.topics);
  member.metadata = {.instance_id = m.instance_id,
                     .rack_id = subscription.rack_id,
                     .client_id = m.client_id,
                     .client_host = m.client_host,
                     .subscribed_topic_names = std::move(subscription.topics),
                     .rebalance_timeout_ms = millis(m.rebalance_timeout),
                     .server_assignor = {},
                     .classic_member_metadata = classic_metadata(millis(m.session_timeout), m.protocols)};
  return member;
}

}  // namespace

Result<CoordinatorRecords> upgrade(const ClassicGroup& group, const replication::MetadataImage& image) {
  const Error refusal(ErrorCode::group_id_not_found, "group",
                      "Group " + group.id() +
                          " is a classic group that cannot be upgraded while it has members: they "
                          "are not consumers, or their assignor is a custom one.");
  if (group.member_count() > 0 && group.protocol_type() != "consumer") return refusal;
  std::map<std::string, ConsumerGroup::Member> members;
  for (const auto& [id, classic] : group.members()) {
    auto member = upgraded(classic, group.generation(), image);
    if (!member) return refusal;
    members[id] = std::move(*member);
  }
  CoordinatorRecords records = ConsumerGroup(group.id()).populate(members, group.generation());
  records.insert(records.begin(), make_tombstone(wire::GroupMetadataKey{group.id()}));
  return records;
}

wire::GroupMetadataValue downgrade(const ConsumerGroup& group, const std::set<std::string>& leaving,
                                   const replication::MetadataImage& image, WallMillis now) {
  wire::GroupMetadataValue value;
  value.protocol_type = "consumer";
  value.leader.reset();  // tells a later coordinator that the rebalance which follows did not complete
  value.generation = group.assignment_epoch();
  value.current_state_timestamp = now;
  for (const auto& [id, member] : group.members()) {
    if (leaving.contains(id)) continue;
    const ClassicMetadata& classic = *member.metadata.classic_member_metadata;
    if (value.members.empty()) value.protocol = common_protocol(classic, group, leaving);
    CHECK(value.protocol.has_value(), "classic members without a common protocol were admitted", id);
    auto& out = value.members.emplace_back();
    out.member_id = id;
    out.group_instance_id = member.metadata.instance_id;
    out.client_id = member.metadata.client_id;
    out.client_host = member.metadata.client_host;
    out.rebalance_timeout = member.metadata.rebalance_timeout_ms;
    out.session_timeout = classic.session_timeout_ms;
    out.subscription = *subscription_for(classic, *value.protocol);
    out.assignment = classic_assignment(member, image);
  }
  return value;
}

Result<MemberUpdate> classic_update(const ConsumerGroup& group, const wire::JoinGroupRequest& request,
                                    const MemberContext& context, const replication::MetadataImage& image) {
  ClassicMetadata classic = classic_metadata(request.session_timeout_ms, request.protocols);
  if (request.protocol_type != "consumer" || !common_protocol(classic, group, {request.member_id}))
    return ErrorCode::inconsistent_group_protocol;
  auto subscription = wire::decode_versioned<wire::ConsumerProtocolSubscription>(request.protocols[0].metadata);
  if (!subscription) return ErrorCode::inconsistent_group_protocol;
  return MemberUpdate{.member_id = request.member_id,
                      .instance_id = request.group_instance_id,
                      .rack_id = subscription->rack_id,
                      .rebalance_timeout_ms = request.rebalance_timeout_ms < 0 ? request.session_timeout_ms
                                                                               : request.rebalance_timeout_ms,
                      .topics = std::move(subscription->topics),
                      .regex = "",
                      .owned = by_id(subscription->owned_partitions, image),
                      .client_id = context.client_id,
                      .client_host = context.client_host,
                      .classic = std::move(classic)};
}

std::vector<uint8_t> classic_assignment(const ConsumerGroup::Member& member, const replication::MetadataImage& image) {
  wire::ConsumerProtocolAssignment assignment;
  for (const TopicIdPartition& tp : member.assigned()) {
    const replication::TopicImage* topic = image.topic(tp.topic_id);
    if (!topic) continue;
    auto& topics = assignment.assigned_partitions;
    if (topics.empty() || topics.back().topic != topic->name) topics.push_back({topic->name, {}});
    topics.back().partitions.push_back(tp.partition);
  }
  const Buffer bytes = wire::encode_versioned(assignment, 0);  // later versions have the same fields
  return {bytes.data(), bytes.data() + bytes.size()};
}

}  // namespace weir::broker
