#include "broker/coordinators/group/streams_requests.h"

#include <fmt/format.h>

#include "base/wire/records/group_metadata_key.h"
#include "broker/context/topic_creator.h"
#include "broker/coordinators/group/heartbeat.h"

namespace weir::broker {
namespace {

using Request = wire::StreamsGroupHeartbeatRequest;
using Response = wire::StreamsGroupHeartbeatResponse;

// Kafka's default. The offsets that members report are not used, but 0 would have them sent with each heartbeat.
constexpr int32_t kTaskOffsetIntervalMs = 60'000;

std::vector<wire::StreamsTaskIds> listed(const StreamsTasks& tasks) {
  return by_subtopology<wire::StreamsTaskIds>(tasks);
}

Status check_request(const Services& node, const Request& r) {
  TRY(check_feature(node, "streams.version"));
  if (r.member_id.empty()) return invalid_heartbeat("MemberId can't be empty.");
  if (r.group_id.empty()) return invalid_heartbeat("GroupId can't be empty.");
  if (r.rack_id == "") return invalid_heartbeat("RackId can't be empty.");
  if (r.instance_id)
    return invalid_heartbeat(
        "Static membership is not supported in streams groups. Remove group.instance.id, or set "
        "group.protocol=classic.");
  if (r.warmup_tasks && !r.warmup_tasks->empty()) return invalid_heartbeat("Warm-up tasks are not supported.");
  if (r.member_epoch < kLeaveEpoch) return invalid_heartbeat("MemberEpoch is invalid.");
  if (!r.active_tasks != !r.standby_tasks || !r.active_tasks != !r.warmup_tasks)
    return invalid_heartbeat("If one task-type is non-null, all must be non-null.");
  if (r.member_epoch != kJoinEpoch)
    return r.topology ? invalid_heartbeat("Topology can only be provided when (re-)joining.") : Status();
  if (r.rebalance_timeout_ms < 0) return invalid_heartbeat("RebalanceTimeoutMs must be provided in first request.");
  if (!r.active_tasks || !r.active_tasks->empty() || !r.standby_tasks->empty())
    return invalid_heartbeat("The tasks must be empty when (re-)joining.");
  if (!r.topology) return invalid_heartbeat("Topology must be non-null when (re-)joining.");
  if (r.topology->epoch < 0) return invalid_heartbeat("The topology's epoch can't be negative.");
  return {};
}

void create_internal_topics(GroupCoordinator& groups, const std::string& id, const ConfiguredTopology& topics) {
  for (const wire::StreamsTopicInfo& missing : topics.missing) {
    wire::CreateTopicsRequest::CreatableTopic topic;
    topic.name = missing.name;
    topic.num_partitions = missing.partitions;
    topic.replication_factor = missing.replication_factor == 0 ? int16_t{-1} : missing.replication_factor;
    for (const auto& [key, value] : missing.topic_configs) topic.configs.push_back({key, value});
    groups.node().topics.ensure(std::move(topic), [&groups, id, name = missing.name](const Status& created) {
      const auto led = groups.find(id);
      StreamsGroup* group = led ? (*led)->find_as<StreamsGroup>(id) : nullptr;
      if (group && !created)
        group->transient.creation_error = fmt::format("{} cannot be created: {}", name, created.error().message());
    });
  }
}

std::vector<Response::Status> statuses(const StreamsGroup& group, const StreamsGroup::Member& member,
                                       const Services& node) {
  std::vector<Response::Status> all;
  auto add = [&](StreamsStatus status, std::string detail) {
    all.push_back({static_cast<int8_t>(status), std::move(detail)});
  };
  const StreamsGroup::Transient& transient = group.transient;
  if (member.metadata.topology_epoch < group.topology().epoch)
    add(StreamsStatus::stale_topology, fmt::format("The member's topology epoch {} is behind the group's, which is {}.",
                                                   member.metadata.topology_epoch, group.topology().epoch));
  if (node.runtime.now() < transient.assign_at)
    add(StreamsStatus::assignment_delayed, "The group waits for more members (streams.initial.rebalance.delay.ms).");
  if (const auto& problem = group.configured(node.image()).problem)
    add(problem->status, problem->detail + (transient.creation_error.empty() ? "" : "; " + transient.creation_error));
  if (!transient.shut_down_by.empty())
    add(StreamsStatus::shutdown_application,
        "Member " + transient.shut_down_by + " had a fatal error and asked the whole application to shut down.");
  return all;
}

/// For interactive queries.
std::vector<Response::EndpointToPartitions> endpoints(const StreamsGroup& group,
                                                      const replication::MetadataImage& image) {
  auto partitions = [&](const StreamsTasks& tasks) {
    std::vector<Response::TopicPartition> topics;
    for (const TopicPartition& tp : group.partitions_of(tasks, image)) {
      if (topics.empty() || topics.back().topic != tp.topic) topics.push_back({tp.topic, {}});
      topics.back().partitions.push_back(tp.partition);
    }
    return topics;
  };
  std::vector<Response::EndpointToPartitions> all;
  for (const auto& [id, m] : group.members())
    if (const auto& endpoint = m.metadata.user_endpoint)
      all.push_back({*endpoint, partitions(m.current.assigned.active), partitions(m.current.assigned.standby)});
  return all;
}

/// Adds or updates the member; it may create the group, or convert an empty classic one.
Result<StreamsGroup*> admit(LedGroups& led, const Request& r, const MemberContext& context) {
  const StreamsGroup blank(r.group_id);
  const StreamsGroup* existing = led.find_as<StreamsGroup>(r.group_id);
  const auto* classic = led.find_as<ClassicGroup>(r.group_id);
  const bool replaces = classic && classic->member_count() == 0;
  if (!existing && (r.member_epoch != kJoinEpoch || (led.find(r.group_id) && !replaces)))
    return not_of_kind(r.group_id, "streams");
  const StreamsGroup& before = existing ? *existing : blank;
  const bool is_first = before.members().empty(), is_new = !before.members().contains(r.member_id);
  if (r.topology || r.rack_id || r.process_id || r.user_endpoint || r.client_tags)
    TRY(check_member_size(led, r.member_id, wire::encode_flat(r, 0).size() + context.client_id.size(),
                          before.kept_bytes()));
  if (r.topology) TRY(check_topology(r.topology->subtopologies));
  TRY_ASSIGN(CoordinatorRecords records, before.admit(r, context.client_id, context.client_host,
                                                      static_cast<size_t>(led.node().config.group_streams_max_size)));
  if (replaces) records.insert(records.begin(), make_tombstone(wire::GroupMetadataKey{r.group_id}));
  TRY(Status(led.write(records)));
  led.stepped(r.group_id, why_rebalance(r.member_id, is_new ? "joined" : "moved to another process"));
  StreamsGroup* group = led.find_as<StreamsGroup>(r.group_id);
  const MonoTime now = led.node().runtime.now();
  group->heard(r.member_id, now);
  if (is_first)
    group->transient = {now + std::chrono::milliseconds(led.config_of(r.group_id).streams_initial_rebalance_delay_ms)};
  return group;
}

Result<Response> leave(LedGroups& led, const Request& r) {
  auto* group = led.find_as<StreamsGroup>(r.group_id);
  if (!group) return not_of_kind(r.group_id, "streams");
  TRY(group->find(r.member_id));
  if (r.shutdown_application) group->transient.shut_down_by = r.member_id;
  TRY(Status(led.remove_members(r.group_id, {r.member_id}, why_rebalance(r.member_id, "left"))));
  return Response{.member_id = r.member_id, .member_epoch = kLeaveEpoch};
}

Result<Response> decide(GroupCoordinator& groups, LedGroups& led, const Request& r, const MemberContext& context) {
  if (r.member_epoch == kLeaveEpoch) return leave(led, r);
  const Services& node = led.node();
  const config::GroupConfig config = led.config_of(r.group_id);
  TRY_ASSIGN(StreamsGroup * group, admit(led, r, context));
  if (r.shutdown_application) group->transient.shut_down_by = r.member_id;
  const bool delayed = node.runtime.now() < group->transient.assign_at;
  TRY(Status(led.write(group->retarget(node.image(), config.streams_num_standby_replicas, delayed))));
  led.stepped(r.group_id, "the group became ready, or its topics or configs changed");
  const StreamsGroup::Member& member = group->members().at(r.member_id);
  const TaskAssignment before = member.current.assigned;
  TRY(Status(led.write(group->reconcile(r))));

  const ConfiguredTopology& topics = group->configured(node.image());
  if (topics.missing.empty()) group->transient.creation_error.clear();
  Response response{.member_id = r.member_id,
                    .member_epoch = member.current.epoch,
                    .heartbeat_interval_ms = config.streams_heartbeat_interval_ms,
                    .task_offset_interval_ms = kTaskOffsetIntervalMs,
                    .status = statuses(*group, member, node),
                    .endpoint_information_epoch = group->endpoint_epoch()};
  Status may_create;  // all of them or none, as in Kafka
  for (const wire::StreamsTopicInfo& missing : topics.missing)
    if (may_create) may_create = require_for_topic(context.rights, auth::Operation::create, missing.name);
  for (Response::Status& status : *response.status)
    if (!may_create && status.status_code == static_cast<int8_t>(StreamsStatus::missing_internal_topics))
      status.status_detail += "; " + may_create.error().detail;
  const bool creating = !topics.missing.empty() && may_create && group->transient.creation_error.empty();
  if (delayed || creating || member.current.state == StreamsGroup::MemberState::unreleased)
    response.heartbeat_interval_ms = std::min(response.heartbeat_interval_ms, kWaitingIntervalMs);
  // A member that reports its tasks may have missed a response.
  const TaskAssignment& assigned = member.current.assigned;
  if (r.active_tasks || r.member_epoch != response.member_epoch || assigned != before ||
      member.current.state == StreamsGroup::MemberState::unrevoked) {
    response.active_tasks = listed(assigned.active);
    response.standby_tasks = listed(assigned.standby);
    response.warmup_tasks.emplace();
  }
  if (r.endpoint_information_epoch != response.endpoint_information_epoch)
    response.partitions_by_user_endpoint = endpoints(*group, node.image());
  if (may_create) create_internal_topics(groups, r.group_id, topics);
  return response;
}

}  // namespace

void heartbeat(GroupCoordinator& groups, const Request& request, const MemberContext& context, Reply<Response> reply) {
  run_heartbeat(
      groups, request.group_id, check_request(groups.node(), request),
      [&](LedGroups& led) { return decide(groups, led, request, context); }, std::move(reply));
}

void describe_streams_group(const StreamsGroup& group, const replication::MetadataImage& image,
                            wire::StreamsGroupDescribeResponse::DescribedGroup& out) {
  out.group_epoch = group.epoch();
  out.assignment_epoch = group.assignment_epoch();
  out.assignor_name = kStreamsAssignor;
  const std::map<std::string, int32_t>& partitions = group.configured(image).partitions;
  auto sized = [&](std::vector<wire::StreamsTopicInfo> topics) {
    for (wire::StreamsTopicInfo& topic : topics)
      if (partitions.contains(topic.name)) topic.partitions = partitions.at(topic.name);
    return topics;
  };
  auto& subtopologies = out.topology.emplace(wire::StreamsGroupDescribeResponse::Topology{}).subtopologies.emplace();
  out.topology->epoch = group.topology().epoch;
  for (const wire::StreamsSubtopology& s : group.topology().subtopologies)
    subtopologies.push_back({s.subtopology_id, s.source_topics, s.repartition_sink_topics,
                             sized(s.state_changelog_topics), sized(s.repartition_source_topics)});
  for (const auto& [member_id, m] : group.members()) {
    out.members.push_back({.member_id = member_id,
                           .member_epoch = m.current.epoch,
                           .rack_id = m.metadata.rack_id,
                           .client_id = m.metadata.client_id,
                           .client_host = m.metadata.client_host,
                           .topology_epoch = m.metadata.topology_epoch,
                           .process_id = m.metadata.process_id,
                           .user_endpoint = m.metadata.user_endpoint,
                           .client_tags = m.metadata.client_tags,
                           .assignment = {listed(m.current.assigned.active), listed(m.current.assigned.standby)},
                           .target_assignment = {listed(m.target.active), listed(m.target.standby)}});
  }
}

}  // namespace weir::broker
