#include "broker/coordinators/group/group_coordinator.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/util/gather.h"
#include "base/wire/messages/consumer_protocol_assignment.h"
#include "broker/context/topic_settings.h"
#include "broker/coordinators/group/share_offset_requests.h"
#include "broker/coordinators/group/streams_requests.h"

namespace weir::broker {
namespace {

/// The partitions that the group's leader assigned to a member, as far as they exist. Only assignments of consumers can
/// be parsed.
Assignment assigned_to(const ClassicGroup::Member& member, const ClassicGroup& group,
                       const replication::MetadataImage& image) {
  Assignment out;
  if (group.protocol_type() != "consumer") return out;
  const auto assignment = wire::decode_versioned<wire::ConsumerProtocolAssignment>(member.assignment);
  if (!assignment) return out;
  for (const auto& assigned : assignment->assigned_partitions) {
    const replication::TopicImage* topic = image.topic(assigned.topic);
    for (PartitionId p : assigned.partitions)
      if (topic && static_cast<size_t>(p) < topic->partitions.size()) out.insert({topic->id, p});
  }
  return out;
}

std::vector<TopicPartition> named(const Assignment& assignment, const replication::MetadataImage& image) {
  std::vector<TopicPartition> out;
  for (const TopicIdPartition& tp : assignment)
    if (const auto* topic = image.topic(tp.topic_id)) out.push_back({topic->name, tp.partition});
  return out;
}

void add_members(Group& group, const Services& node, wire::WeirNodeViewResponse::GroupState& view) {
  const auto add = [&](const std::string& id, const auto& client, const std::optional<std::string>& instance_id,
                       std::vector<TopicPartition> assigned) {
    view.members.push_back({id, client.client_id, client.client_host, instance_id, {}});
    for (TopicPartition& tp : assigned) view.members.back().assigned.push_back({std::move(tp.topic), tp.partition});
  };
  if (const auto* classic = group.as<ClassicGroup>()) {
    view.protocol = classic->protocol().value_or("");
    view.generation = classic->generation();
    for (const auto& [id, m] : classic->members())
      add(id, m, m.instance_id, named(assigned_to(m, *classic, node.image()), node.image()));
  } else if (const auto* consumer = group.as<ConsumerGroup>()) {
    view.protocol = consumer->assignor(default_assignor(node.config));
    for (const auto& [id, m] : consumer->members())
      add(id, m.metadata, m.metadata.instance_id, named(m.assigned(), node.image()));
  } else if (const auto* streams = group.as<StreamsGroup>()) {
    view.protocol = kStreamsAssignor;
    for (const auto& [id, m] : streams->members())
      add(id, m.metadata, {}, streams->partitions_of(m.current.assigned.active, node.image()));
  } else {
    view.protocol = kShareAssignor;
    for (const auto& [id, m] : group.as<ShareGroup>()->members())
      add(id, m.metadata, {}, named(m.assigned, node.image()));
  }
}

}  // namespace

std::string default_assignor(const config::BrokerConfig& config) {
  return config.group_consumer_assignors.empty() ? "uniform" : config.group_consumer_assignors.front();
}

GroupCoordinator::GroupCoordinator(const config::BrokerConfig& config) {
  GroupOptions& options = limits_.options;
  options.session_timeout_min = std::chrono::milliseconds(config.group_min_session_timeout_ms);
  options.session_timeout_max = std::chrono::milliseconds(config.group_max_session_timeout_ms);
  options.initial_rebalance_delay = std::chrono::milliseconds(config.group_initial_rebalance_delay_ms);
  options.members_max = static_cast<size_t>(config.group_max_size);
}

void GroupCoordinator::on_topics_deleted(const std::set<std::string>& topics) {
  for (const auto& [partition, led] : led_.all()) led->on_topics_deleted(topics);
}

Result<LedGroups*> GroupCoordinator::find(const std::string& group) const {
  if (std::exchange(limits_read_at_, node_->image().offset) != node_->image().offset)
    limits_.options.allow_records_of(
        topic_settings(node_->image(), node_->config, kOffsetsTopic).log.max_message_bytes);
  return group.size() > kKeyBytesMax ? ErrorCode::invalid_group_id : led_.find(node_->image(), group);
}

Result<LedGroups*> GroupCoordinator::find_for_member(const std::string& group) const {
  return group.empty() ? ErrorCode::invalid_group_id : find(group);
}

void GroupCoordinator::end_transaction(PartitionId partition, ProducerIdAndEpoch producer, log::TxnMarker marker,
                                       CoordinatorRuntime::Done done) {
  const auto led = led_.find(partition);
  led ? (*led)->commit({{{}, std::nullopt, producer, marker}}, std::move(done)) : done(led.code());
}

wire::ListGroupsResponse GroupCoordinator::list(const wire::ListGroupsRequest& request) const {
  auto filter = [](const std::vector<std::string>& names) {
    std::set<std::string> out;
    for (const std::string& name : names) out.insert(ascii_lower(name));
    return out;
  };
  auto wanted = [](const std::set<std::string>& names, const char* value) {
    return names.empty() || names.contains(ascii_lower(value));
  };
  const std::set<std::string> states = filter(request.states_filter), types = filter(request.types_filter);
  wire::ListGroupsResponse response;
  for (const auto& [partition, led] : led_.all()) {
    if (!led->loaded()) {
      response.error_code = error_number(ErrorCode::coordinator_load_in_progress);
      continue;
    }
    for (const auto& [id, group] : led->groups())
      if (wanted(states, group->state_name()) && wanted(types, group->type_name()))
        response.groups.push_back({id, group->protocol_type(), group->state_name(), group->type_name()});
  }
  return response;
}

template <class K, class Described>
const K* GroupCoordinator::find_to_describe(const std::string& id, const char* kind, Described& out) const {
  out.group_id = id;
  const auto led = std::is_same_v<K, ClassicGroup> ? find(id) : find_for_member(id);
  out.error_code = error_number(led.code());
  if (!led) return nullptr;
  if (const K* group = (*led)->template find_as<K>(id)) return out.group_state = group->state_name(), group;
  out.error_code = error_number(ErrorCode::group_id_not_found);
  out.error_message = (*led)->find(id) ? fmt::format("Group {} is not a {} group.", id, kind)
                                       : fmt::format("Group {} not found.", id);
  return nullptr;
}

wire::DescribeGroupsResponse GroupCoordinator::describe(const wire::DescribeGroupsRequest& request,
                                                        int16_t version) const {
  wire::DescribeGroupsResponse response;
  for (const std::string& id : distinct(request.groups)) {
    auto& out = response.groups.emplace_back();
    const auto* group = find_to_describe<ClassicGroup>(id, "classic", out);
    if (out.error_code == error_number(ErrorCode::group_id_not_found)) {
      out.group_state = "Dead";
      if (version < 6) out.error_code = 0;  // KIP-1043 made it an error
    }
    if (!group) continue;
    out.protocol_type = group->protocol_type();
    const bool stable = group->state() == ClassicGroup::State::stable;
    if (stable) out.protocol_data = group->protocol().value_or("");
    for (const auto& [member_id, m] : group->members()) {
      out.members.push_back({member_id, m.instance_id, m.client_id, m.client_host,
                             stable ? group->member_metadata(m) : std::vector<uint8_t>{},
                             stable ? m.assignment : std::vector<uint8_t>{}});
    }
  }
  return response;
}

wire::ConsumerGroupDescribeResponse GroupCoordinator::describe(
    const wire::ConsumerGroupDescribeRequest& request) const {
  using Topic = wire::ConsumerGroupDescribeResponse::TopicPartitions;
  wire::ConsumerGroupDescribeResponse response;
  for (const std::string& id : distinct(request.group_ids)) {
    auto& out = response.groups.emplace_back();
    const auto* group = find_to_describe<ConsumerGroup>(id, "consumer", out);
    if (!group) continue;
    out.group_epoch = group->epoch();
    out.assignment_epoch = group->assignment_epoch();
    out.assignor_name = group->assignor(default_assignor(node_->config));
    for (const auto& [member_id, m] : group->members()) {
      out.members.push_back({member_id,
                             m.metadata.instance_id,
                             m.metadata.rack_id,
                             m.current.epoch,
                             m.metadata.client_id,
                             m.metadata.client_host,
                             m.metadata.subscribed_topic_names,
                             m.metadata.subscribed_topic_regex,
                             {by_named_topic<Topic>(m.assigned(), node_->image())},
                             {by_named_topic<Topic>(m.target, node_->image())},
                             m.classic() ? int8_t{0} : int8_t{1}});
    }
  }
  return response;
}

wire::ShareGroupDescribeResponse GroupCoordinator::describe(const wire::ShareGroupDescribeRequest& request) const {
  using Topic = wire::ShareGroupDescribeResponse::TopicPartitions;
  wire::ShareGroupDescribeResponse response;
  for (const std::string& id : distinct(request.group_ids)) {
    auto& out = response.groups.emplace_back();
    const auto* group = find_to_describe<ShareGroup>(id, "share", out);
    if (!group) continue;
    out.group_epoch = out.assignment_epoch = group->epoch();
    out.assignor_name = kShareAssignor;
    for (const auto& [member_id, m] : group->members()) {
      out.members.push_back({member_id,
                             m.metadata.rack_id,
                             m.epoch,
                             m.metadata.client_id,
                             m.metadata.client_host,
                             m.metadata.subscribed_topic_names,
                             {by_named_topic<Topic>(m.assigned, node_->image())}});
    }
  }
  return response;
}

wire::StreamsGroupDescribeResponse GroupCoordinator::describe(const wire::StreamsGroupDescribeRequest& request) const {
  wire::StreamsGroupDescribeResponse response;
  for (const std::string& id : distinct(request.group_ids)) {
    auto& out = response.groups.emplace_back();
    if (const auto* group = find_to_describe<StreamsGroup>(id, "streams", out))
      describe_streams_group(*group, node_->image(), out);
  }
  return response;
}

void GroupCoordinator::remove(const wire::DeleteGroupsRequest& request, Reply<wire::DeleteGroupsResponse> reply) {
  const Gather response(std::move(reply));
  for (const std::string& id : distinct(request.groups_names)) {
    response->results.push_back({id, 0});
    remove_group(id, [at = response->results.size() - 1, part = response.part()](ErrorCode code) {
      part->results[at].error_code = error_number(code);
      if (code == ErrorCode::non_empty_group)
        part->results[at].error_message = "The group is not empty. Stop its members first.";
      part.done();
    });
  }
  response.seal();
}

void GroupCoordinator::remove_group(const std::string& id, CoordinatorRuntime::Done done) {
  const auto led = find(id);
  if (!led) return done(led.code());
  Group* group = (*led)->find(id);
  if (!group)
    return (*led)->at_commit(
        [done](ErrorCode code) { done(code == ErrorCode::none ? ErrorCode::group_id_not_found : code); });
  if (!group->empty()) return done(ErrorCode::non_empty_group);
  // The delivery state goes first: nobody would know of it once the group is gone.
  if (const auto* share = group->as<ShareGroup>(); share && !share->partitions().empty()) {
    return delete_share_state(*this, id, share->partitions(), [this, id, done](ErrorCode code) {
      code == ErrorCode::none ? remove_group(id, done) : done(code);
    });
  }
  const ErrorCode code = (*led)->remove_group(id);
  code == ErrorCode::none ? (*led)->at_commit(std::move(done)) : done(code);
}

std::vector<wire::WeirNodeViewResponse::GroupState> GroupCoordinator::view(const LedGroups& led) const {
  std::vector<wire::WeirNodeViewResponse::GroupState> out;
  for (const auto& [id, group] : led.groups()) {
    out.push_back({id, group->state_name(), group->type_name(), "", group->epoch(), group->last_rebalance.reason,
                   group->last_rebalance.at});
    auto& view = out.back();
    add_members(*group, *node_, view);
    const Turnover& turnover = group->turnover;
    view.rebalances = turnover.rebalances;
    view.rounds = turnover.rounds;
    view.committers = turnover.committers;
    if (turnover.departure.time_ms > 0) view.departures.push_back(turnover.departure);
    const auto* offsets = led.offsets().of(id);
    if (!offsets) continue;
    for (const auto& [tp, value] : *offsets) {
      view.offsets.push_back({tp.topic, tp.partition, value.offset, value.commit_timestamp});
      view.committed_ms = std::max(view.committed_ms, value.commit_timestamp);
    }
  }
  return out;
}

}  // namespace weir::broker
