#include "broker/coordinators/group/member_requests.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "broker/coordinators/group/group_migration.h"
#include "broker/coordinators/group/heartbeat.h"
#include "broker/coordinators/group/share_offset_requests.h"

namespace weir::broker {
namespace {

using std::chrono::milliseconds;

std::string new_member_id(Services& node) {
  Random& random = node.runtime.random();
  const uint64_t high = random.next();
  return Uuid::from_random(high, random.next()).to_string();
}

Status check_size(const LedGroups& led, const MemberUpdate& update, size_t group_bytes) {
  size_t brought = update.client_id.size();
  for (const auto* text : {&update.instance_id, &update.rack_id, &update.regex}) brought += *text ? (*text)->size() : 0;
  if (update.topics)
    for (const std::string& name : *update.topics) brought += 2 + name.size();
  if (update.classic)
    for (const auto& p : update.classic->supported_protocols) brought += 4 + p.name.size() + p.metadata.size();
  return check_member_size(led, update.member_id, brought, group_bytes);
}

// --- consumer groups

Status retarget(LedGroups& led, const std::string& id) {
  const Services& node = led.node();
  TRY(Status(led.write(
      led.find_as<ConsumerGroup>(id)->retarget(node.image(), node.groups.patterns(), default_assignor(node.config)))));
  led.stepped(id, "a subscribed topic was created, deleted or enlarged");
  return {};
}

/// The records that turn a classic group into a consumer group.
Result<CoordinatorRecords> conversion_records(LedGroups& led, const std::string& id) {
  const auto* classic = led.find_as<ClassicGroup>(id);
  const std::string& policy = led.node().config.group_consumer_migration_policy;
  if (!classic || (classic->member_count() > 0 && policy != "bidirectional" && policy != "upgrade"))
    return not_of_kind(id, "consumer");
  return upgrade(*classic, led.node().image());
}

/// Takes a member through one heartbeat; it may create the group.
Result<const ConsumerGroup::Member*> step_consumer(LedGroups& led, const std::string& id, const MemberUpdate& update,
                                                   const std::optional<std::string>& reason = {}) {
  const auto members_max = static_cast<size_t>(led.node().config.group_consumer_max_size);
  const ConsumerGroup blank(id);
  if (!led.find_as<ConsumerGroup>(id)) {
    if (update.epoch != kJoinEpoch) return not_of_kind(id, "consumer");
    TRY(check_size(led, update, 0));
    TRY(blank.admit(update, members_max));  // a member that is refused anyway must not change the group's kind
    if (led.find(id)) {
      TRY_ASSIGN(const CoordinatorRecords records, conversion_records(led, id));
      TRY(Status(led.write(records)));
    }
  }
  const ConsumerGroup* existing = led.find_as<ConsumerGroup>(id);
  const ConsumerGroup& before = existing ? *existing : blank;
  const auto known = before.members().find(update.member_id);
  const bool is_new = known == before.members().end();
  if (is_new || update.topics || update.regex || update.rack_id)
    TRY(check_size(led, update, before.kept_bytes() - (is_new ? 0 : known->second.bytes)));
  TRY_ASSIGN(const CoordinatorRecords records, before.admit(update, members_max));
  TRY(Status(led.write(records)));
  led.stepped(id, why_rebalance(update.member_id, is_new ? "joined" : "changed its subscription", reason));
  if (update.rebalance_timeout_ms >= 0) led.find(id)->turnover.poll_interval_ms = update.rebalance_timeout_ms;
  ConsumerGroup& group = *led.find_as<ConsumerGroup>(id);
  group.heard(update.member_id, led.node().runtime.now());
  group.set_rights(update.member_id, update.rights);
  TRY(retarget(led, id));
  TRY(Status(led.write(group.reconcile(update.member_id, update.owned))));
  return &group.members().at(update.member_id);
}

Status check_request(const Services& node, const wire::ConsumerGroupHeartbeatRequest& r, int16_t version) {
  TRY(check_feature(node, "group.version"));
  // From version 1 on, the client chooses its id (KIP-1082).
  if (r.member_id.empty() && (version >= 1 || r.member_epoch != kJoinEpoch))
    return invalid_heartbeat("MemberId can't be empty.");
  if (r.group_id.empty()) return invalid_heartbeat("GroupId can't be empty.");
  if (r.instance_id == "") return invalid_heartbeat("InstanceId can't be empty.");
  if (r.rack_id == "") return invalid_heartbeat("RackId can't be empty.");
  if (r.member_epoch < kStaticLeaveEpoch) return invalid_heartbeat("MemberEpoch is invalid.");
  if (r.member_epoch == kStaticLeaveEpoch && !r.instance_id) return invalid_heartbeat("InstanceId can't be null.");
  if (r.member_epoch == kJoinEpoch) {
    if (r.rebalance_timeout_ms < 0) return invalid_heartbeat("RebalanceTimeoutMs must be provided in first request.");
    if (!r.topic_partitions || !r.topic_partitions->empty())
      return invalid_heartbeat("TopicPartitions must be empty when (re-)joining.");
    if (!r.subscribed_topic_names && !r.subscribed_topic_regex)
      return invalid_heartbeat(
          "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.");
  }
  const auto& assignors = node.config.group_consumer_assignors;
  if (!r.server_assignor || std::ranges::count(assignors, *r.server_assignor) > 0) return {};
  return Error(ErrorCode::unsupported_assignor, "group",
               fmt::format("ServerAssignor {} is not supported. Supported assignors: {}.", *r.server_assignor,
                           fmt::join(assignors, ", ")));
}

Result<wire::ConsumerGroupHeartbeatResponse> decide(LedGroups& led, const wire::ConsumerGroupHeartbeatRequest& r,
                                                    const MemberContext& context) {
  using Response = wire::ConsumerGroupHeartbeatResponse;
  const ConsumerGroup* group = led.find_as<ConsumerGroup>(r.group_id);
  if (r.member_epoch < 0) {
    if (!group) return not_of_kind(r.group_id, "consumer");
    TRY(group->find(r.member_id, r.instance_id));
    TRY(Status(r.member_epoch == kStaticLeaveEpoch
                   ? led.write(group->suspend(r.member_id))
                   : led.remove_members(r.group_id, {r.member_id}, why_rebalance(r.member_id, "left"))));
    return Response{.member_id = r.member_id, .member_epoch = r.member_epoch};
  }
  const MemberUpdate update{r.member_id.empty() ? new_member_id(led.node()) : r.member_id,
                            r.member_epoch,
                            r.instance_id,
                            r.rack_id,
                            r.rebalance_timeout_ms,
                            r.subscribed_topic_names,
                            r.subscribed_topic_regex,
                            r.server_assignor,
                            r.topic_partitions ? std::optional(assignment_of(*r.topic_partitions)) : std::nullopt,
                            context.client_id,
                            context.client_host,
                            std::nullopt,
                            context.rights};
  const bool known = group && group->members().contains(update.member_id);
  const Assignment before = known ? group->members().at(update.member_id).assigned() : Assignment{};
  TRY_ASSIGN(const ConsumerGroup::Member* member, step_consumer(led, r.group_id, update));
  Response response{.member_id = update.member_id,
                    .member_epoch = member->current.epoch,
                    .heartbeat_interval_ms = led.config_of(r.group_id).consumer_heartbeat_interval_ms};
  if (member->current.state == ConsumerGroup::MemberState::unreleased)
    response.heartbeat_interval_ms = std::min(response.heartbeat_interval_ms, kWaitingIntervalMs);
  // A client sends all fields after an error, when it may have missed a response.
  const bool full = r.rebalance_timeout_ms >= 0 && (update.topics || update.regex) && update.owned;
  if (const Assignment assigned = member->assigned();
      full || r.member_epoch != response.member_epoch || assigned != before)
    response.assignment = Response::Assignment{by_topic<Response::TopicPartitions>(assigned)};
  return response;
}

/// The regular expressions of the group and of the request that have to be matched against the topics first.
std::vector<std::string> outdated_patterns(GroupCoordinator& groups, const wire::ConsumerGroupHeartbeatRequest& r) {
  const auto led = groups.find_for_member(r.group_id);
  std::vector<std::string> outdated;
  if (!led || r.member_epoch < 0) return outdated;
  const std::string brought = r.subscribed_topic_regex.value_or("");
  if (!brought.empty() && !groups.patterns().up_to_date(brought)) outdated.push_back(brought);
  if (const auto* group = (*led)->find_as<ConsumerGroup>(r.group_id))
    for (const auto& [pattern, members] : group->patterns())
      if (pattern != brought && !groups.patterns().up_to_date(pattern)) outdated.push_back(pattern);
  return outdated;
}

// --- share groups

Status check_request(const Services& node, const wire::ShareGroupHeartbeatRequest& r, int16_t /*version*/) {
  TRY(check_feature(node, "share.version"));
  if (r.member_id.empty()) return invalid_heartbeat("MemberId can't be empty.");
  if (r.group_id.empty()) return invalid_heartbeat("GroupId can't be empty.");
  if (r.rack_id == "") return invalid_heartbeat("RackId can't be empty.");
  if (r.member_epoch < kLeaveEpoch) return invalid_heartbeat("MemberEpoch is invalid.");
  if (r.member_epoch == kJoinEpoch && (!r.subscribed_topic_names || r.subscribed_topic_names->empty()))
    return invalid_heartbeat("SubscribedTopicNames must be set in first request.");
  return {};
}

Result<wire::ShareGroupHeartbeatResponse> decide(LedGroups& led, const wire::ShareGroupHeartbeatRequest& r,
                                                 const MemberContext& context) {
  using Response = wire::ShareGroupHeartbeatResponse;
  const ShareGroup blank(r.group_id);
  const ShareGroup* existing = led.find_as<ShareGroup>(r.group_id);
  if (!existing && (led.find(r.group_id) || r.member_epoch != kJoinEpoch)) return not_of_kind(r.group_id, "share");
  const ShareGroup& before = existing ? *existing : blank;
  const bool is_new = !before.members().contains(r.member_id);
  if (r.member_epoch == kLeaveEpoch) {
    TRY(Status(is_new ? ErrorCode::unknown_member_id
                      : led.remove_members(r.group_id, {r.member_id}, why_rebalance(r.member_id, "left"))));
    return Response{.member_id = r.member_id, .member_epoch = kLeaveEpoch};
  }
  const MemberUpdate update{.member_id = r.member_id,
                            .epoch = r.member_epoch,
                            .rack_id = r.rack_id,
                            .topics = r.subscribed_topic_names,
                            .client_id = context.client_id,
                            .client_host = context.client_host};
  if (update.topics || update.rack_id) TRY(check_size(led, update, before.kept_bytes()));
  TRY_ASSIGN(const CoordinatorRecords records,
             before.admit(update, static_cast<size_t>(led.node().config.group_share_max_size)));
  TRY(Status(led.write(records)));
  ShareGroup& group = *led.find_as<ShareGroup>(r.group_id);
  group.heard(r.member_id, led.node().runtime.now());
  TRY(Status(led.write(group.retarget(led.node().image()))));
  led.stepped(r.group_id, records.empty() ? "a subscribed topic was created, deleted or enlarged"
                                          : why_rebalance(r.member_id, is_new ? "joined" : "changed its subscription"));
  TRY(Status(led.write(group.reconcile(r.member_id, led.node().image()))));
  const ShareGroup::Member& member = group.members().at(r.member_id);
  Response response{.member_id = r.member_id,
                    .member_epoch = member.epoch,
                    .heartbeat_interval_ms = led.config_of(r.group_id).share_heartbeat_interval_ms};
  if (update.topics || r.member_epoch != member.epoch)
    response.assignment = Response::Assignment{by_topic<Response::TopicPartitions>(member.assigned)};
  return response;
}

// --- classic members of consumer groups

wire::JoinGroupResponse join_consumer_group(LedGroups& led, const ConsumerGroup& group,
                                            const wire::JoinGroupRequest& request, const MemberContext& context) {
  const GroupOptions& options = led.limits().options;
  const Duration session = milliseconds(request.session_timeout_ms);
  if (session < options.session_timeout_min || session > options.session_timeout_max)
    return join_error(ErrorCode::invalid_session_timeout, request.member_id);
  if (request.protocols.size() > options.protocols_max)
    return join_error(ErrorCode::invalid_request, request.member_id);
  auto update = classic_update(group, request, context, led.node().image());
  if (!update) return join_error(update.code(), request.member_id);
  if (request.member_id.empty()) {
    update->member_id = new_member_id(led.node());
    if (context.api_version >= 4 && !request.group_instance_id)
      return join_error(ErrorCode::member_id_required, update->member_id);
  } else if (request.group_instance_id) {
    if (const auto member = group.find(request.member_id, request.group_instance_id); !member)
      return join_error(member.code(), request.member_id);
  }
  const auto member = step_consumer(led, request.group_id, *update, request.reason);
  if (!member) return join_error(member.code(), request.member_id);
  const int32_t generation = (*member)->current.epoch;
  // A static member may have taken the place of the last one with the new protocol. Its SyncGroup then tells it to
  // rejoin.
  if (led.downgrades_without(group, {})) {
    const ErrorCode code = led.remove_members(request.group_id, {},
                                              why_rebalance(update->member_id, "returned as a classic member"));
    if (code != ErrorCode::none) return join_error(code, request.member_id);
  }
  // No member is the leader: the coordinator has assigned the partitions.
  return {.generation_id = generation,
          .protocol_type = request.protocol_type,
          .protocol_name = request.protocols[0].name,
          .member_id = update->member_id};
}

/// Checks the member of a SyncGroup or Heartbeat request, which keeps its session alive.
template <class Request>
Result<const ConsumerGroup::Member*> check_classic_member(LedGroups& led, ConsumerGroup& group,
                                                          const Request& request) {
  TRY_ASSIGN(const ConsumerGroup::Member* member, group.find(request.member_id, request.group_instance_id));
  if (!member->classic()) return ErrorCode::unknown_member_id;
  if (member->current.epoch != request.generation_id) return ErrorCode::illegal_generation;
  group.heard(request.member_id, led.node().runtime.now());
  return member;
}

wire::SyncGroupResponse sync_consumer_group(LedGroups& led, ConsumerGroup& group,
                                            const wire::SyncGroupRequest& request) {
  const auto member = check_classic_member(led, group, request);
  if (!member) return {.error_code = error_number(member.code())};
  const ConsumerGroup::Current& current = (*member)->current;
  if (current.epoch < group.assignment_epoch() && current.state != ConsumerGroup::MemberState::unrevoked)
    return {.error_code = error_number(ErrorCode::rebalance_in_progress)};
  return {.protocol_type = request.protocol_type,
          .protocol_name = request.protocol_name,
          .assignment = classic_assignment(**member, led.node().image())};
}

ErrorCode leave_one(LedGroups& led, const std::string& id, const wire::LeaveGroupRequest::MemberIdentity& member) {
  const std::string reason = why_rebalance(member.group_instance_id.value_or(member.member_id), "left", member.reason);
  if (const auto* group = led.find_as<ConsumerGroup>(id)) {
    // An administrator removes a static member by its instance id alone.
    const std::string member_id = member.member_id.empty() && member.group_instance_id
                                      ? group->static_member(*member.group_instance_id)
                                      : member.member_id;
    const auto found = group->find(member_id, member.group_instance_id);
    return found ? led.remove_members(id, {member_id}, reason) : found.code();
  }
  auto* classic = led.find_as<ClassicGroup>(id);
  if (!classic) return ErrorCode::unknown_member_id;
  const ErrorCode code = classic->leave(member, led.node().runtime.now());
  if (code == ErrorCode::none) led.stepped(id, reason);
  return code;
}

}  // namespace

void join_group(GroupCoordinator& groups, const wire::JoinGroupRequest& request, const MemberContext& context,
                ClassicGroup::JoinReply reply) {
  auto refuse = [&](ErrorCode code) { reply(join_error(code, request.member_id)); };
  const auto found = groups.find_for_member(request.group_id);
  if (!found) return refuse(found.code());
  LedGroups& led = **found;
  if (led.find_as<ShareGroup>(request.group_id)) return refuse(ErrorCode::inconsistent_group_protocol);
  if (const auto* streams = led.find_as<StreamsGroup>(request.group_id)) {
    if (!streams->members().empty()) return refuse(ErrorCode::inconsistent_group_protocol);
    if (const ErrorCode code = led.write(streams->tombstones()); code != ErrorCode::none) return refuse(code);
  }
  if (const auto* consumer = led.find_as<ConsumerGroup>(request.group_id)) {
    if (!consumer->members().empty()) {
      wire::JoinGroupResponse response = join_consumer_group(led, *consumer, request, context);
      return led.at_commit([response = std::move(response), reply = std::move(reply)](ErrorCode code) {
        reply(code == ErrorCode::none ? response : join_error(code, response.member_id));
      });
    }
    if (const ErrorCode code = led.write(consumer->tombstones()); code != ErrorCode::none) return refuse(code);
  }
  if (!led.find(request.group_id) && !request.member_id.empty()) return refuse(ErrorCode::unknown_member_id);
  size_t brought = 0;
  for (const auto& p : request.protocols) brought += p.metadata.size();
  if (!led.limits().admits(brought)) return refuse(ErrorCode::group_max_size_reached);
  ClassicGroup& group = *led.find_or_add(request.group_id).as<ClassicGroup>();
  led.find(request.group_id)->turnover.poll_interval_ms = std::max(request.rebalance_timeout_ms, 0);
  const char* what = group.members().contains(request.member_id) ? "joined again" : "joined";
  group.join(request, context, led.node().runtime.now(), std::move(reply));
  led.stepped(request.group_id,
              why_rebalance(request.member_id.empty() ? context.client_id : request.member_id, what, request.reason));
}

void sync_group(GroupCoordinator& groups, const wire::SyncGroupRequest& request, ClassicGroup::SyncReply reply) {
  auto refuse = [&](ErrorCode code) { reply({.error_code = error_number(code)}); };
  const auto led = groups.find_for_member(request.group_id);
  // If the coordinator is loading, a member in the middle of a rebalance has to start over.
  if (!led)
    return refuse(led.code() == ErrorCode::coordinator_load_in_progress ? ErrorCode::rebalance_in_progress
                                                                        : led.code());
  if (auto* consumer = (*led)->find_as<ConsumerGroup>(request.group_id)) {
    return (*led)->at_commit(
        [response = sync_consumer_group(**led, *consumer, request), reply = std::move(reply)](ErrorCode code) {
          reply(code == ErrorCode::none ? response : wire::SyncGroupResponse{.error_code = error_number(code)});
        });
  }
  auto* group = (*led)->find_as<ClassicGroup>(request.group_id);
  if (!group) return refuse(ErrorCode::unknown_member_id);
  group->sync(request, groups.node().runtime.now(), std::move(reply));
  (*led)->stepped(request.group_id, "the last assignment could not be written");
}

ErrorCode heartbeat(GroupCoordinator& groups, const wire::HeartbeatRequest& request) {
  const auto led = groups.find_for_member(request.group_id);
  // While loading, heartbeats succeed: the member's session starts over afterwards.
  if (!led) return led.code() == ErrorCode::coordinator_load_in_progress ? ErrorCode::none : led.code();
  if (auto* consumer = (*led)->find_as<ConsumerGroup>(request.group_id)) {
    const auto member = check_classic_member(**led, *consumer, request);
    if (!member) return member.code();
    if (const Status written = retarget(**led, request.group_id); !written) return written.code();
    return consumer->must_rejoin(**member) ? ErrorCode::rebalance_in_progress : ErrorCode::none;
  }
  auto* group = (*led)->find_as<ClassicGroup>(request.group_id);
  if (!group) return ErrorCode::unknown_member_id;
  const ErrorCode code = group->heartbeat(request, groups.node().runtime.now());
  (*led)->stepped(request.group_id, "");
  return code;
}

wire::LeaveGroupResponse leave_group(GroupCoordinator& groups, const wire::LeaveGroupRequest& request,
                                     int16_t version) {
  const auto led = groups.find_for_member(request.group_id);
  if (!led) return {.error_code = error_number(led.code())};
  if (version < 3)
    return {.error_code = error_number(
                leave_one(**led, request.group_id, {request.member_id, std::nullopt, std::nullopt}))};
  wire::LeaveGroupResponse response;
  for (const auto& m : request.members)
    response.members.push_back({m.member_id, m.group_instance_id, error_number(leave_one(**led, request.group_id, m))});
  return response;
}

void heartbeat(GroupCoordinator& groups, const wire::ConsumerGroupHeartbeatRequest& request,
               const MemberContext& context, Reply<wire::ConsumerGroupHeartbeatResponse> reply) {
  auto run = [&groups, request, context, reply = std::move(reply)](const Status& valid) {
    run_heartbeat(
        groups, request.group_id, valid, [&](LedGroups& led) { return decide(led, request, context); }, reply);
  };
  const Status valid = check_request(groups.node(), request, context.api_version);
  if (!valid) return run(valid);
  groups.patterns().refresh(outdated_patterns(groups, request), request.subscribed_topic_regex.value_or(""),
                            std::move(run));
}

void heartbeat(GroupCoordinator& groups, const wire::ShareGroupHeartbeatRequest& request, const MemberContext& context,
               Reply<wire::ShareGroupHeartbeatResponse> reply) {
  const Status valid = check_request(groups.node(), request, context.api_version);
  const auto found = groups.find_for_member(request.group_id);
  const ShareGroup* group = valid && found ? (*found)->find_as<ShareGroup>(request.group_id) : nullptr;
  const bool stays = group && request.member_epoch != kLeaveEpoch;
  const Assignment added = stays ? group->added_partitions(groups.node().image()) : Assignment{};
  if (added.empty()) {
    return run_heartbeat(
        groups, request.group_id, valid, [&](LedGroups& led) { return decide(led, request, context); },
        std::move(reply));
  }
  start_added_partitions(groups, request.group_id, added,
                         [&groups, request, context, reply = std::move(reply)](ErrorCode code) {
                           if (code == ErrorCode::none) return heartbeat(groups, request, context, reply);
                           reply(error_response<wire::ShareGroupHeartbeatResponse>(code));
                         });
}

}  // namespace weir::broker
