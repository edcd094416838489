#include "broker/coordinators/group/streams_group.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::broker {
namespace {

using EpochKey = wire::StreamsGroupMetadataKey;
using EpochValue = wire::StreamsGroupMetadataValue;
using TopologyKey = wire::StreamsGroupTopologyKey;
using TopologyValue = wire::StreamsGroupTopologyValue;
using MetadataKey = wire::StreamsGroupMemberMetadataKey;
using MetadataValue = wire::StreamsGroupMemberMetadataValue;
using TargetEpochKey = wire::StreamsGroupTargetAssignmentMetadataKey;
using TargetEpochValue = wire::StreamsGroupTargetAssignmentMetadataValue;
using TargetKey = wire::StreamsGroupTargetAssignmentMemberKey;
using TargetValue = wire::StreamsGroupTargetAssignmentMemberValue;
using CurrentKey = wire::StreamsGroupCurrentMemberAssignmentKey;
using CurrentValue = wire::StreamsGroupCurrentMemberAssignmentValue;
using Current = StreamsGroup::Current;

constexpr size_t kStreamsMemberBytes = 1024;  // what a member costs besides its strings
constexpr int32_t kNotValidated = -1;         // as the validated topology epoch

CurrentValue value_of(const Current& current) {
  auto active = [&](const StreamsTasks& tasks) {
    auto listed = by_subtopology<CurrentValue::TaskIds>(tasks);
    for (auto& ids : listed) {
      ids.assignment_epochs.emplace();
      for (PartitionId p : ids.partitions) ids.assignment_epochs->push_back(current.since.at({ids.subtopology_id, p}));
    }
    return listed;
  };
  return {.member_epoch = current.epoch,
          .previous_member_epoch = current.previous_epoch,
          .state = static_cast<int8_t>(current.state),
          .active_tasks = active(current.assigned.active),
          .standby_tasks = by_subtopology<CurrentValue::TaskIds>(current.assigned.standby),
          .active_tasks_pending_revocation = active(current.revoking.active),
          .standby_tasks_pending_revocation = by_subtopology<CurrentValue::TaskIds>(current.revoking.standby)};
}

Current current_of(const CurrentValue& value) {
  Current current{value.member_epoch,
                  value.previous_member_epoch,
                  static_cast<StreamsGroup::MemberState>(value.state),
                  {tasks_of(value.active_tasks), tasks_of(value.standby_tasks)},
                  {tasks_of(value.active_tasks_pending_revocation), tasks_of(value.standby_tasks_pending_revocation)},
                  {}};
  for (const auto* listed : {&value.active_tasks, &value.active_tasks_pending_revocation}) {
    for (const auto& ids : *listed) {
      const bool known = ids.assignment_epochs && ids.assignment_epochs->size() == ids.partitions.size();
      for (size_t i = 0; i < ids.partitions.size(); ++i)
        current.since[{ids.subtopology_id, ids.partitions[i]}] = known ? (*ids.assignment_epochs)[i] : current.epoch;
    }
  }
  return current;
}

/// What the member says that it has; none if that has not changed.
std::optional<TaskAssignment> owned_by(const StreamsGroup::Request& request) {
  if (!request.active_tasks || !request.standby_tasks) return std::nullopt;
  return TaskAssignment{tasks_of(*request.active_tasks), tasks_of(*request.standby_tasks)};
}

/// Whether the member has not reported yet that it gave these tasks up.
bool may_own_any(const std::optional<TaskAssignment>& owned, const TaskAssignment& tasks) {
  return std::ranges::any_of(tasks.active, [&](const auto& task) { return !owned || owned->active.contains(task); }) ||
         std::ranges::any_of(tasks.standby, [&](const auto& task) { return !owned || owned->standby.contains(task); });
}

/// A member may be one epoch behind if the last response was lost, unless it claims tasks that it has no more.
Status check_epoch(const Current& current, const StreamsGroup::Request& request) {
  if (request.member_epoch == current.epoch) return {};
  const std::optional<TaskAssignment> owned = owned_by(request);
  if (request.member_epoch == current.previous_epoch && owned &&
      std::ranges::includes(current.assigned.active, owned->active) &&
      std::ranges::includes(current.assigned.standby, owned->standby))
    return {};
  return Error(ErrorCode::fenced_member_epoch, "group",
               fmt::format("The member's epoch is {}, not {}. It must give up all its tasks and join again.",
                           current.epoch, request.member_epoch));
}

MetadataValue updated(MetadataValue metadata, const StreamsGroup::Request& request) {
  if (request.rack_id) metadata.rack_id = request.rack_id;
  if (request.rebalance_timeout_ms >= 0) metadata.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.topology) metadata.topology_epoch = request.topology->epoch;
  if (request.process_id) metadata.process_id = *request.process_id;
  if (request.user_endpoint) metadata.user_endpoint = request.user_endpoint;
  if (request.client_tags) metadata.client_tags = *request.client_tags;
  return metadata;
}

}  // namespace

// --- records

std::optional<std::string> StreamsGroup::group_of(const CoordinatorRecord& record) {
  return group_in_key<EpochKey, TopologyKey, MetadataKey, TargetEpochKey, TargetKey, CurrentKey>(record);
}

/// Compaction keeps the last record of each key, so a member's records may come in any order.
bool StreamsGroup::replay(const CoordinatorRecord& record) {
  bool exists = true;
  const size_t bytes = record.value ? record.key.size() + record.value->size() : 0;
  endpoint_epoch_.reset();
  visit_record<EpochKey, EpochValue>(record, [&](const auto&, const auto& value) {
    exists = value.has_value();
    if (value) metadata_ = *value;
  });
  visit_record<TopologyKey, TopologyValue>(record, [&](const auto&, const auto& value) {
    topology_ = value && check_topology(value->subtopologies) ? *value : TopologyValue{};
    topology_bytes_ = bytes;
    configured_.reset();
  });
  visit_record<TargetEpochKey, TargetEpochValue>(
      record, [&](const auto&, const auto& value) { assignment_epoch_ = value ? value->assignment_epoch : 0; });
  visit_record<MetadataKey, MetadataValue>(record, [&](const auto& key, const auto& value) {
    Member& member = members_[key.member_id];
    kept_bytes_ -= std::exchange(member.bytes, value ? kStreamsMemberBytes + bytes : 0);
    kept_bytes_ += member.bytes;
    value ? void(member.metadata = *value) : void(members_.erase(key.member_id));
  });
  // The tombstones of these two are followed by that of the member.
  visit_record<TargetKey, TargetValue>(record, [&](const auto& key, const auto& value) {
    if (value) members_[key.member_id].target = {tasks_of(value->active_tasks), tasks_of(value->standby_tasks)};
  });
  visit_record<CurrentKey, CurrentValue>(record, [&](const auto& key, const auto& value) {
    if (!value) return;
    members_[key.member_id].current = current_of(*value);
    members_[key.member_id].rebalance_deadline.reset();
  });
  return exists;
}

CoordinatorRecord StreamsGroup::next_epoch() const {
  EpochValue next = metadata_;
  ++next.epoch;
  return make_record(EpochKey{id_}, next);
}

// --- decisions

Result<CoordinatorRecords> StreamsGroup::admit(const Request& request, const std::string& client_id,
                                               const std::string& client_host, size_t members_max) const {
  const Result<const Member*> before = find(request.member_id);
  if (request.member_epoch != kJoinEpoch) TRY(before ? check_epoch((*before)->current, request) : before.error());
  if (!before && members_.size() >= members_max)
    return Error(ErrorCode::group_max_size_reached, "group",
                 fmt::format("The group has reached its maximum of {} members.", members_max));
  CoordinatorRecords records;
  if (request.topology) {
    const TopologyValue brought{request.topology->epoch, request.topology->subtopologies};
    if (members_.empty() && brought != topology_)
      records.push_back(make_record(TopologyKey{id_}, brought));
    else if (brought != topology_ && brought.epoch >= topology_.epoch)
      return Error(ErrorCode::invalid_request, "group",
                   "The other members of the group have another topology. Stop them all before changing it.");
  }
  MetadataValue metadata = updated(before ? (*before)->metadata : MetadataValue{.instance_id = {}, .rack_id = {}},
                                   request);
  metadata.client_id = client_id;
  metadata.client_host = client_host;
  if (!before || metadata != (*before)->metadata)
    records.push_back(make_record(MetadataKey{id_, request.member_id}, metadata));
  if (!before || metadata.process_id != (*before)->metadata.process_id) records.push_back(next_epoch());
  return records;
}

const ConfiguredTopology& StreamsGroup::configured(const replication::MetadataImage& image) const {
  if (!configured_ || configured_->first != image.offset)
    configured_.emplace(image.offset, configure_topology(topology_.subtopologies, image));
  return configured_->second;
}

CoordinatorRecords StreamsGroup::retarget(const replication::MetadataImage& image, int32_t standby_replicas,
                                          bool delayed) const {
  const ConfiguredTopology& topics = configured(image);
  const bool ready = !topics.problem && !delayed;
  EpochValue wanted{epoch(), topics.metadata_hash, ready ? topology_.epoch : kNotValidated,
                    std::vector<wire::StreamsKeyValue>{{"num.standby.replicas", std::to_string(standby_replicas)}}};
  if (assignment_epoch_ == epoch() && wanted == metadata_) return {};
  wanted.epoch = std::max(epoch(), assignment_epoch_ + 1);
  CoordinatorRecords records;
  if (wanted != metadata_) records.push_back(make_record(EpochKey{id_}, wanted));
  std::map<std::string, TaskSource> sources;
  if (ready)
    for (const auto& s : topology_.subtopologies)
      sources[s.subtopology_id] = {topics.task_counts.at(s.subtopology_id), !s.state_changelog_topics.empty()};
  std::vector<TaskOwner> owners;
  for (const auto& [member_id, member] : members_) owners.push_back({member.metadata.process_id, member.target});
  const std::vector<TaskAssignment> targets = assign_tasks(sources, owners, standby_replicas);
  auto target = targets.begin();
  for (const auto& [member_id, member] : members_) {
    if (*target != member.target)
      records.push_back(
          make_record(TargetKey{id_, member_id}, TargetValue{by_subtopology<wire::StreamsTaskIds>(target->active),
                                                             by_subtopology<wire::StreamsTaskIds>(target->standby)}));
    ++target;
  }
  records.push_back(make_record(TargetEpochKey{id_}, TargetEpochValue{wanted.epoch}));
  return records;
}

/// A task is active on one member at a time, and a process has it in one role at a time: there is one state directory.
bool StreamsGroup::is_released(const StreamsTask& task, bool as_active, const Member& taker) const {
  return std::ranges::none_of(members_, [&](const auto& entry) {
    const Member& other = entry.second;
    if (&other == &taker) return false;
    const bool same_process = other.metadata.process_id == taker.metadata.process_id;
    const Current& has = other.current;
    return ((as_active || same_process) && has.since.contains(task)) ||
           (same_process && (has.assigned.standby.contains(task) || has.revoking.standby.contains(task)));
  });
}

CoordinatorRecords StreamsGroup::reconcile(const Request& request) const {
  const Member& member = members_.at(request.member_id);
  const Current& now = member.current;
  if (now.state == MemberState::stable && now.epoch == assignment_epoch_) return {};
  const std::optional<TaskAssignment> owned = owned_by(request);
  if (may_own_any(owned, now.revoking)) return {};
  constexpr StreamsTasks TaskAssignment::*kRoles[] = {&TaskAssignment::active, &TaskAssignment::standby};
  Current next{now.epoch, now.previous_epoch, MemberState::unrevoked, {}, {}, {}};
  for (const auto role : kRoles)
    for (const StreamsTask& task : now.assigned.*role)
      (((member.target.*role).contains(task) ? next.assigned : next.revoking).*role).insert(task);
  if (!may_own_any(owned, next.revoking)) {
    next.revoking = {};
    next.state = MemberState::stable;
    if (now.epoch != assignment_epoch_) next.previous_epoch = std::exchange(next.epoch, assignment_epoch_);
    for (const auto role : kRoles) {
      for (const StreamsTask& task : member.target.*role) {
        if ((next.assigned.*role).contains(task) || is_released(task, role == &TaskAssignment::active, member))
          (next.assigned.*role).insert(task);
        else
          next.state = MemberState::unreleased;
      }
    }
  }
  for (const StreamsTasks* tasks : {&next.assigned.active, &next.revoking.active})
    for (const StreamsTask& task : *tasks)
      next.since[task] = now.assigned.active.contains(task) ? now.since.at(task) : next.epoch;
  if (next == now) return {};
  return {make_record(CurrentKey{id_, request.member_id}, value_of(next))};
}

CoordinatorRecords StreamsGroup::remove(const std::vector<std::string>& member_ids) const {
  CoordinatorRecords records{next_epoch()};
  for (const std::string& member_id : member_ids) {
    records.push_back(make_tombstone(CurrentKey{id_, member_id}));
    records.push_back(make_tombstone(TargetKey{id_, member_id}));
    records.push_back(make_tombstone(MetadataKey{id_, member_id}));
  }
  return records;
}

CoordinatorRecords StreamsGroup::tombstones() const {
  return {make_tombstone(TargetEpochKey{id_}), make_tombstone(TopologyKey{id_}), make_tombstone(EpochKey{id_})};
}

// --- queries and deadlines

Result<const StreamsGroup::Member*> StreamsGroup::find(const std::string& member_id) const {
  if (const auto it = members_.find(member_id); it != members_.end()) return &it->second;
  return Error(ErrorCode::unknown_member_id, "group",
               fmt::format("Member {} is not a member of group {}.", member_id, id_));
}

const wire::StreamsSubtopology* StreamsGroup::subtopology(const std::string& id) const {
  const auto it = std::ranges::find(topology_.subtopologies, id, &wire::StreamsSubtopology::subtopology_id);
  return it == topology_.subtopologies.end() ? nullptr : &*it;
}

bool StreamsGroup::had_partition(const Member& member, const TopicPartition& tp, int32_t epoch) const {
  return std::ranges::any_of(topology_.subtopologies, [&](const wire::StreamsSubtopology& s) {
    const auto since = member.current.since.find({s.subtopology_id, tp.partition});
    return since != member.current.since.end() && since->second <= epoch &&
           (std::ranges::count(s.source_topics, tp.topic) > 0 ||
            std::ranges::count(s.repartition_source_topics, tp.topic, &wire::StreamsTopicInfo::name) > 0);
  });
}

std::vector<TopicPartition> StreamsGroup::partitions_of(const StreamsTasks& tasks,
                                                        const replication::MetadataImage& image) const {
  std::vector<TopicPartition> partitions;
  for (const auto& ids : by_subtopology<wire::StreamsTaskIds>(tasks)) {
    const wire::StreamsSubtopology* of_tasks = subtopology(ids.subtopology_id);
    if (!of_tasks) continue;
    for (const std::string& topic : input_topics(*of_tasks))
      for (PartitionId p : ids.partitions)
        if (image.partition({topic, p})) partitions.push_back({topic, p});
  }
  return partitions;
}

/// A hash instead of Kafka's counter, so that another coordinator arrives at the same number.
int32_t StreamsGroup::endpoint_epoch() const {
  if (endpoint_epoch_) return *endpoint_epoch_;
  StableHash hash;
  hash.add(static_cast<uint64_t>(metadata_.metadata_hash));
  auto add = [&](const std::string& text, int number) {
    for (char c : text) hash.add(static_cast<uint8_t>(c));
    hash.add(static_cast<uint32_t>(number));
  };
  for (const auto& [member_id, member] : members_) {
    if (!member.metadata.user_endpoint) continue;
    add(member.metadata.user_endpoint->host, member.metadata.user_endpoint->port);
    for (const StreamsTask& task : member.current.assigned.active) add(task.subtopology, task.partition);
    for (const StreamsTask& task : member.current.assigned.standby) add(task.subtopology, ~task.partition);
  }
  return *(endpoint_epoch_ = static_cast<int32_t>((hash.value ^ hash.value >> 32) & INT32_MAX));
}

std::vector<std::string> StreamsGroup::expired(MonoTime now, Duration session_timeout) {
  std::vector<std::string> late;
  for (auto& [member_id, member] : members_) {
    if (!member.heard_at) member.heard_at = now;
    if (member.current.state == MemberState::unrevoked && !member.rebalance_deadline)
      member.rebalance_deadline = now + std::chrono::milliseconds(member.metadata.rebalance_timeout_ms);
    if (now - *member.heard_at > session_timeout || now > member.rebalance_deadline.value_or(MonoTime::max()))
      late.push_back(member_id);
  }
  return late;
}

const char* StreamsGroup::state_name() const {
  if (members_.empty()) return "Empty";
  if (metadata_.validated_topology_epoch != topology_.epoch) return "NotReady";
  if (epoch() > assignment_epoch_) return "Assigning";
  auto reconciled = [this](const auto& entry) {
    return entry.second.current.state == MemberState::stable && entry.second.current.epoch == assignment_epoch_;
  };
  return std::ranges::all_of(members_, reconciled) ? "Stable" : "Reconciling";
}

void StreamsGroup::check_invariants() const {
  CHECK(assignment_epoch_ <= epoch(), "a target for a future epoch", id_, assignment_epoch_, epoch());
  StreamsTasks active, targets;
  size_t bytes = 0;
  for (const auto& [member_id, member] : members_) {
    const Current& now = member.current;
    CHECK(member.bytes > 0, "a member without its metadata record", id_, member_id);
    CHECK(now.epoch <= assignment_epoch_, "a member is ahead of the target", id_, member_id, now.epoch);
    CHECK(now.since.size() == now.assigned.active.size() + now.revoking.active.size(),
          "an active task without its epoch", id_, member_id);
    for (const auto& [task, since] : now.since) CHECK(active.insert(task).second, "a task is active twice", id_);
    for (const StreamsTask& task : member.target.active)
      CHECK(targets.insert(task).second, "an active task is in two targets", id_);
    bytes += member.bytes;
  }
  CHECK(bytes == kept_bytes_, "memory is miscounted", id_, bytes, kept_bytes_);
}

}  // namespace weir::broker
