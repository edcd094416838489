#include "broker/coordinators/group/consumer_group.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/wire/records/consumer_group_current_member_assignment_key.h"
#include "base/wire/records/consumer_group_current_member_assignment_value.h"
#include "base/wire/records/consumer_group_member_metadata_key.h"
#include "base/wire/records/consumer_group_metadata_key.h"
#include "base/wire/records/consumer_group_metadata_value.h"
#include "base/wire/records/consumer_group_target_assignment_member_key.h"
#include "base/wire/records/consumer_group_target_assignment_member_value.h"
#include "base/wire/records/consumer_group_target_assignment_metadata_key.h"
#include "base/wire/records/consumer_group_target_assignment_metadata_value.h"
#include "broker/context/faults.h"
#include "broker/coordinators/group/assignors.h"
#include "broker/coordinators/group/topic_patterns.h"

namespace weir::broker {
namespace {

using EpochKey = wire::ConsumerGroupMetadataKey;
using EpochValue = wire::ConsumerGroupMetadataValue;
using MetadataKey = wire::ConsumerGroupMemberMetadataKey;
using MetadataValue = wire::ConsumerGroupMemberMetadataValue;
using TargetEpochKey = wire::ConsumerGroupTargetAssignmentMetadataKey;
using TargetEpochValue = wire::ConsumerGroupTargetAssignmentMetadataValue;
using TargetKey = wire::ConsumerGroupTargetAssignmentMemberKey;
using TargetValue = wire::ConsumerGroupTargetAssignmentMemberValue;
using CurrentKey = wire::ConsumerGroupCurrentMemberAssignmentKey;
using CurrentValue = wire::ConsumerGroupCurrentMemberAssignmentValue;

constexpr size_t kConsumerBytes = 1024;  // what a member costs besides its strings

size_t consumer_bytes(const MetadataValue& metadata) {
  return kConsumerBytes + wire::encode_versioned(metadata).size();
}

std::vector<CurrentValue::TopicPartitions> listed(const ConsumerGroup::Epochs& epochs) {
  std::vector<CurrentValue::TopicPartitions> topics;
  for (const auto& [tp, epoch] : epochs) {
    if (topics.empty() || topics.back().topic_id != tp.topic_id)
      topics.push_back({tp.topic_id, {}, std::vector<int32_t>{}});
    topics.back().partitions.push_back(tp.partition);
    topics.back().assignment_epochs->push_back(epoch);
  }
  return topics;
}

ConsumerGroup::Epochs epochs_of(const std::vector<CurrentValue::TopicPartitions>& topics, int32_t member_epoch) {
  ConsumerGroup::Epochs epochs;
  for (const auto& t : topics) {
    const bool known = t.assignment_epochs && t.assignment_epochs->size() == t.partitions.size();
    for (size_t i = 0; i < t.partitions.size(); ++i)
      epochs[{t.topic_id, t.partitions[i]}] = known ? (*t.assignment_epochs)[i] : member_epoch;
  }
  return epochs;
}

/// Whether the member has not reported yet that it gave these partitions up.
bool may_own_any(const std::optional<Assignment>& owned, const ConsumerGroup::Epochs& partitions) {
  return std::ranges::any_of(partitions, [&](const auto& entry) { return !owned || owned->contains(entry.first); });
}

MetadataValue updated(MetadataValue metadata, const MemberUpdate& update) {
  if (update.instance_id) metadata.instance_id = update.instance_id;
  if (update.rack_id) metadata.rack_id = update.rack_id;
  if (update.rebalance_timeout_ms >= 0) metadata.rebalance_timeout_ms = update.rebalance_timeout_ms;
  if (update.assignor) metadata.server_assignor = update.assignor;
  if (update.regex) metadata.subscribed_topic_regex = update.regex;
  if (update.topics) {
    const std::set<std::string> topics(update.topics->begin(), update.topics->end());
    metadata.subscribed_topic_names.assign(topics.begin(), topics.end());
  }
  metadata.client_id = update.client_id;
  metadata.client_host = update.client_host;
  metadata.classic_member_metadata = update.classic;
  return metadata;
}

/// A member may be one epoch behind if the last response was lost, unless it claims partitions that it has no more.
Status check_epoch(const ConsumerGroup::Current& current, const MemberUpdate& update) {
  auto assigned = [&](const TopicIdPartition& tp) { return current.assigned.contains(tp); };
  if (update.epoch == kJoinEpoch || update.epoch == current.epoch) return {};
  if (update.epoch == current.previous_epoch && update.epoch < current.epoch && update.owned &&
      std::ranges::all_of(*update.owned, assigned))
    return {};
  return Error(ErrorCode::fenced_member_epoch, "group",
               fmt::format("The member's epoch is {}, not {}. It must give up all its partitions and join again.",
                           current.epoch, update.epoch));
}

/// An ACL can take a topic from one member and leave it to another, which changes no topic and no subscription.
int64_t subscribers_hash(const SubscribedTopics& topics) {
  StableHash hash;
  for (const auto& [name, topic] : topics) {
    for (const size_t member : topic.members) hash.add(member + 1);
    hash.add(0);
  }
  return static_cast<int64_t>(hash.value);
}

}  // namespace

Assignment ConsumerGroup::Member::assigned() const {
  Assignment partitions;
  for (const auto& [tp, epoch] : current.assigned) partitions.insert(partitions.end(), tp);
  return partitions;
}

// --- records

std::optional<std::string> ConsumerGroup::group_of(const CoordinatorRecord& record) {
  return group_in_key<EpochKey, MetadataKey, TargetEpochKey, TargetKey, CurrentKey>(record);
}

/// Compaction keeps the last record of each key, so a member's records may come in any order.
bool ConsumerGroup::replay(const CoordinatorRecord& record) {
  bool exists = true;
  visit_record<EpochKey, EpochValue>(record, [&](const auto&, const auto& value) {
    exists = value.has_value();
    if (value) epoch_ = value->epoch, metadata_hash_ = value->metadata_hash;
  });
  visit_record<TargetEpochKey, TargetEpochValue>(
      record, [&](const auto&, const auto& value) { assignment_epoch_ = value ? value->assignment_epoch : 0; });
  visit_record<MetadataKey, MetadataValue>(
      record, [&](const auto& key, const auto& value) { set_metadata(key.member_id, value); });
  visit_record<TargetKey, TargetValue>(record, [&](const auto& key, const auto& value) {
    if (value || members_.contains(key.member_id))
      members_[key.member_id].target = value ? assignment_of(value->topic_partitions) : Assignment{};
  });
  visit_record<CurrentKey, CurrentValue>(record, [&](const auto& key, const auto& value) {
    if (!value && !members_.contains(key.member_id)) return;
    set_current(members_[key.member_id],
                value
                    ? Current{value->member_epoch, value->previous_member_epoch, static_cast<MemberState>(value->state),
                              epochs_of(value->assigned_partitions, value->member_epoch),
                              epochs_of(value->partitions_pending_revocation, value->member_epoch)}
                    : Current{});
  });
  return exists;
}

void ConsumerGroup::set_metadata(const std::string& member_id, const std::optional<MetadataValue>& value) {
  Member& member = members_[member_id];
  if (const auto& instance = member.metadata.instance_id; instance && static_member(*instance) == member_id)
    static_members_.erase(*instance);
  if (const auto it = patterns_.find(member.metadata.subscribed_topic_regex.value_or(""));
      it != patterns_.end() && --it->second == 0)
    patterns_.erase(it);
  kept_bytes_ -= std::exchange(member.bytes, value ? member_id.size() + consumer_bytes(*value) : 0);
  kept_bytes_ += member.bytes;
  if (!value) {
    set_current(member, {});
    members_.erase(member_id);
    return;
  }
  member.metadata = *value;
  if (!value->subscribed_topic_regex.value_or("").empty()) ++patterns_[*value->subscribed_topic_regex];
  if (value->instance_id) static_members_[*value->instance_id] = member_id;
}

void ConsumerGroup::set_current(Member& member, Current current) {
  for (const Epochs* partitions : {&member.current.assigned, &member.current.revoking})
    for (const auto& [tp, epoch] : *partitions) owned_.erase(owned_.find(tp));
  for (const Epochs* partitions : {&current.assigned, &current.revoking})
    for (const auto& [tp, epoch] : *partitions) owned_.insert(tp);
  member.current = std::move(current);
  member.rebalance_deadline.reset();
}

CoordinatorRecord ConsumerGroup::epoch_record(int32_t epoch, int64_t hash) const {
  return make_record(EpochKey{id_}, EpochValue{epoch, hash});
}

CoordinatorRecord ConsumerGroup::target_record(const std::string& member_id, const Assignment& target) const {
  return make_record(TargetKey{id_, member_id}, TargetValue{by_topic<TargetValue::TopicPartition>(target)});
}

CoordinatorRecord ConsumerGroup::current_record(const std::string& member_id, const Current& current) const {
  return make_record(CurrentKey{id_, member_id},
                     CurrentValue{current.epoch, current.previous_epoch, static_cast<int8_t>(current.state),
                                  listed(current.assigned), listed(current.revoking)});
}

void ConsumerGroup::add_member(const std::string& member_id, const Member& member, CoordinatorRecords& out) const {
  out.push_back(make_record(MetadataKey{id_, member_id}, member.metadata));
  out.push_back(target_record(member_id, member.target));
  out.push_back(current_record(member_id, member.current));
}

void ConsumerGroup::add_tombstones(const std::string& member_id, CoordinatorRecords& out) const {
  out.push_back(make_tombstone(CurrentKey{id_, member_id}));
  out.push_back(make_tombstone(TargetKey{id_, member_id}));
  out.push_back(make_tombstone(MetadataKey{id_, member_id}));
}

// --- decisions

/// The id of the member that the update continues: its own, or that of a static member's last process; "" if it is new.
Result<std::string> ConsumerGroup::predecessor(const MemberUpdate& update) const {
  if (update.epoch != kJoinEpoch) {
    TRY_ASSIGN(const Member* member, find(update.member_id, update.instance_id));
    TRY(check_epoch(member->current, update));
    return update.member_id;
  }
  const std::string holder = update.instance_id ? static_member(*update.instance_id) : "";
  if (holder.empty() || holder == update.member_id) return members_.contains(update.member_id) ? update.member_id : "";
  if (members_.contains(update.member_id))
    return Error(ErrorCode::fenced_instance_id, "group", "Another member has the instance id.");
  // The classic protocol has no way to leave for a while, so there the newer process always wins.
  const Member& old = members_.at(holder);
  if (update.classic || old.classic() || old.current.epoch == kStaticLeaveEpoch) return holder;
  return Error(ErrorCode::unreleased_instance_id, "group",
               fmt::format("Member {} still has the instance id {}.", holder, *update.instance_id));
}

Result<CoordinatorRecords> ConsumerGroup::admit(const MemberUpdate& update, size_t members_max) const {
  TRY_ASSIGN(const std::string before_id, predecessor(update));
  const Member* before = before_id.empty() ? nullptr : &members_.at(before_id);
  if (!before && members_.size() >= members_max)
    return Error(ErrorCode::group_max_size_reached, "group",
                 fmt::format("The group has reached its maximum of {} members.", members_max));
  static const MetadataValue kBlank{
      .instance_id = {}, .rack_id = {}, .subscribed_topic_regex = "", .server_assignor = {}};
  const MetadataValue& was = before ? before->metadata : kBlank;
  MetadataValue metadata = updated(was, update);
  const bool new_regex = metadata.subscribed_topic_regex != was.subscribed_topic_regex;
  const bool rebalance = !before || new_regex || metadata.subscribed_topic_names != was.subscribed_topic_names ||
                         metadata.server_assignor != was.server_assignor;
  CoordinatorRecords records;
  if (before && (before_id != update.member_id || before->current.epoch == kStaticLeaveEpoch)) {
    Member successor{.metadata = std::move(metadata), .current = before->current, .target = before->target};
    successor.current.epoch = successor.current.previous_epoch = 0;
    if (before_id != update.member_id) add_tombstones(before_id, records);
    add_member(update.member_id, successor, records);
  } else if (!before || metadata != was) {
    records.push_back(make_record(MetadataKey{id_, update.member_id}, metadata));
  }
  if (rebalance) records.push_back(epoch_record(epoch_ + 1, metadata_hash_));
  return records;
}

/// Static members come first, by their instance ids, so that `range` gives them the same partitions after a restart.
std::vector<const ConsumerGroup::MemberEntry*> ConsumerGroup::ordered_members() const {
  std::vector<const MemberEntry*> ordered;
  for (const MemberEntry& entry : members_) ordered.push_back(&entry);
  std::ranges::stable_sort(ordered, [](const MemberEntry* a, const MemberEntry* b) {
    const auto &left = a->second.metadata.instance_id, &right = b->second.metadata.instance_id;
    return left && (!right || *left < *right);
  });
  return ordered;
}

std::optional<SubscribedTopics> ConsumerGroup::subscribed_topics(const replication::MetadataImage& image,
                                                                 const TopicPatterns& patterns) const {
  Subscriptions subscriptions(image);
  std::map<std::array<std::string, 3>, std::vector<std::string>> allowed;  // by expression, principal and host
  size_t index = 0;
  for (const MemberEntry* entry : ordered_members()) {
    const MetadataValue& metadata = entry->second.metadata;
    subscriptions.add(metadata.subscribed_topic_names, index);
    if (const auto& regex = metadata.subscribed_topic_regex; regex && !regex->empty()) {
      const std::vector<std::string>* matched = patterns.topics(*regex);
      const std::optional<auth::Rights>& rights = entry->second.rights;
      if (!matched || (!rights && patterns.depend_on_rights())) return std::nullopt;
      if (rights && !rights->of_node()) {
        const auto [at, added] = allowed.try_emplace({*regex, rights->who().principal, rights->who().host});
        if (added) {
          std::ranges::copy_if(*matched, std::back_inserter(at->second), [&](const std::string& topic) {
            return rights->may(auth::Operation::describe, auth::ResourceType::topic, topic);
          });
        }
        matched = &at->second;
      }
      subscriptions.add(*matched, index);
    }
    ++index;
  }
  return std::move(subscriptions.topics);
}

std::string ConsumerGroup::assignor(const std::string& default_assignor) const {
  std::map<std::string, size_t> votes{{default_assignor, 0}};
  for (const auto& [id, member] : members_)
    if (member.metadata.server_assignor) ++votes[*member.metadata.server_assignor];
  return std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second; })->first;
}

CoordinatorRecords ConsumerGroup::retarget(const replication::MetadataImage& image, const TopicPatterns& patterns,
                                           const std::string& default_assignor) const {
  const std::pair<Offset, uint64_t> versions{image.offset, patterns_.empty() ? 0 : patterns.version()};
  if (assignment_epoch_ == epoch_ && checked_ == versions) return {};
  const std::optional<SubscribedTopics> known = subscribed_topics(image, patterns);
  if (!known) return {};
  const SubscribedTopics& topics = *known;
  int64_t hash = metadata_hash(topics);
  if (!patterns_.empty() && patterns.depend_on_rights()) hash ^= subscribers_hash(topics);
  if (assignment_epoch_ == epoch_ && hash == metadata_hash_) return checked_ = versions, CoordinatorRecords{};
  const int32_t epoch = std::max(epoch_, assignment_epoch_ + 1);
  CoordinatorRecords records;
  if (epoch != epoch_ || hash != metadata_hash_) records.push_back(epoch_record(epoch, hash));
  const std::vector<const MemberEntry*> members = ordered_members();
  std::vector<Assignment> before;
  for (const MemberEntry* entry : members) before.push_back(entry->second.target);
  const std::vector<Assignment> after = assignor(default_assignor) == "range" ? assign_range(topics, members.size())
                                                                              : assign_uniform(topics, before);
  for (size_t i = 0; i < members.size(); ++i)
    if (after[i] != before[i]) records.push_back(target_record(members[i]->first, after[i]));
  records.push_back(make_record(TargetEpochKey{id_}, TargetEpochValue{epoch}));
  return records;
}

CoordinatorRecords ConsumerGroup::reconcile(const std::string& member_id,
                                            const std::optional<Assignment>& owned) const {
  const Member& member = members_.at(member_id);
  const Current& now = member.current;
  if (now.state == MemberState::stable && now.epoch == assignment_epoch_) return {};
  if (may_own_any(owned, now.revoking)) return {};
  Current next{now.epoch, now.previous_epoch, MemberState::unrevoked, {}, {}};
  for (const auto& entry : now.assigned)
    (member.target.contains(entry.first) ? next.assigned : next.revoking).insert(entry);
  if (!may_own_any(owned, next.revoking) || faults().assign_before_revoked) {
    next.revoking.clear();
    next.state = MemberState::stable;
    if (now.epoch != assignment_epoch_) next.previous_epoch = std::exchange(next.epoch, assignment_epoch_);
    for (const TopicIdPartition& tp : member.target) {
      if (next.assigned.contains(tp)) continue;
      if (owned_.count(tp) > now.revoking.count(tp))
        next.state = MemberState::unreleased;
      else
        next.assigned[tp] = next.epoch;
    }
  }
  if (next == now) return {};
  return {current_record(member_id, next)};
}

CoordinatorRecords ConsumerGroup::remove(const std::vector<std::string>& member_ids) const {
  CoordinatorRecords records;
  for (const std::string& member_id : member_ids) add_tombstones(member_id, records);
  records.push_back(epoch_record(epoch_ + 1, metadata_hash_));
  return records;
}

CoordinatorRecords ConsumerGroup::suspend(const std::string& member_id) const {
  Current next = members_.at(member_id).current;
  next.epoch = kStaticLeaveEpoch;
  next.revoking.clear();
  if (next.state == MemberState::unrevoked) next.state = MemberState::stable;
  return {current_record(member_id, next)};
}

CoordinatorRecords ConsumerGroup::tombstones() const {
  CoordinatorRecords records;
  for (const auto& [member_id, member] : members_) add_tombstones(member_id, records);
  records.push_back(make_tombstone(TargetEpochKey{id_}));
  records.push_back(make_tombstone(EpochKey{id_}));
  return records;
}

CoordinatorRecords ConsumerGroup::populate(const std::map<std::string, Member>& members, int32_t epoch) const {
  CoordinatorRecords records{epoch_record(epoch, 0), make_record(TargetEpochKey{id_}, TargetEpochValue{epoch})};
  for (const auto& [member_id, member] : members) add_member(member_id, member, records);
  return records;
}

// --- queries and deadlines

std::string ConsumerGroup::static_member(const std::string& instance_id) const {
  const auto it = static_members_.find(instance_id);
  return it == static_members_.end() ? "" : it->second;
}

Result<const ConsumerGroup::Member*> ConsumerGroup::find(const std::string& member_id,
                                                         const std::optional<std::string>& instance_id) const {
  const std::string holder = instance_id ? static_member(*instance_id) : member_id;
  const auto it = members_.find(holder);
  if (it == members_.end())
    return Error(ErrorCode::unknown_member_id, "group",
                 fmt::format("Member {} is not a member of group {}.", member_id, id_));
  if (holder == member_id) return &it->second;
  return Error(ErrorCode::fenced_instance_id, "group",
               fmt::format("Member {} has taken over the instance id {}.", holder, *instance_id));
}

bool ConsumerGroup::had_partition(const Member& member, const TopicIdPartition& tp, int32_t epoch) {
  for (const Epochs* partitions : {&member.current.assigned, &member.current.revoking})
    if (const auto it = partitions->find(tp); it != partitions->end()) return it->second <= epoch;
  return false;
}

bool ConsumerGroup::must_rejoin(const Member& member) const {
  const Current& now = member.current;
  if (now.epoch < assignment_epoch_ || now.state == MemberState::unrevoked) return true;
  auto taken = [&](const TopicIdPartition& tp) { return !now.assigned.contains(tp) && owned_.contains(tp); };
  return now.state == MemberState::unreleased && std::ranges::none_of(member.target, taken);
}

void ConsumerGroup::heard(const std::string& member_id, MonoTime now) { members_.at(member_id).heard_at = now; }

void ConsumerGroup::set_rights(const std::string& member_id, const auth::Rights& rights) {
  std::optional<auth::Rights>& known = members_.at(member_id).rights;
  if (known && known->of_node() == rights.of_node() && (rights.of_node() || known->who() == rights.who())) return;
  known = rights;
  checked_.first = kNoOffset;
}

std::vector<std::string> ConsumerGroup::expired(MonoTime now, Duration session_timeout) {
  using std::chrono::milliseconds;
  std::vector<std::string> late;
  for (auto& [member_id, member] : members_) {
    const auto& classic = member.metadata.classic_member_metadata;
    if (!member.heard_at) member.heard_at = now;
    if (!(classic ? must_rejoin(member) : member.current.state == MemberState::unrevoked))
      member.rebalance_deadline.reset();
    else if (!member.rebalance_deadline)
      member.rebalance_deadline = now + milliseconds(member.metadata.rebalance_timeout_ms);
    const Duration session = classic ? milliseconds(classic->session_timeout_ms) : session_timeout;
    if (now - *member.heard_at > session || now > member.rebalance_deadline.value_or(MonoTime::max()))
      late.push_back(member_id);
  }
  return late;
}

const char* ConsumerGroup::state_name() const {
  if (members_.empty()) return "Empty";
  if (epoch_ > assignment_epoch_) return "Assigning";
  auto reconciled = [this](const MemberEntry& entry) {
    return entry.second.current.state == MemberState::stable && entry.second.current.epoch == assignment_epoch_;
  };
  return std::ranges::all_of(members_, reconciled) ? "Stable" : "Reconciling";
}

void ConsumerGroup::check_invariants() const {
  CHECK(assignment_epoch_ <= epoch_, "a target for a future epoch", id_, assignment_epoch_, epoch_);
  std::multiset<TopicIdPartition> owned;
  Assignment targets;
  size_t bytes = 0, static_members = 0;
  for (const auto& [member_id, member] : members_) {
    const Current& now = member.current;
    CHECK(member.bytes > 0, "a member without its metadata record", id_, member_id);
    CHECK(now.epoch <= assignment_epoch_, "a member is ahead of the target", id_, member_id, now.epoch);
    CHECK(now.revoking.empty() != (now.state == MemberState::unrevoked), "revocations and state differ", member_id);
    for (const Epochs* partitions : {&now.assigned, &now.revoking})
      for (const auto& [tp, epoch] : *partitions) owned.insert(tp);
    for (const TopicIdPartition& tp : member.target)
      CHECK(targets.insert(tp).second, "a partition is in two targets", id_, tp.partition);
    if (const auto& instance = member.metadata.instance_id) {
      CHECK(static_member(*instance) == member_id, "an instance id leads to another member", id_, *instance);
      ++static_members;
    }
    bytes += member.bytes;
  }
  CHECK(std::ranges::adjacent_find(owned) == owned.end(), "a partition has two owners", id_);
  CHECK(owned == owned_, "the owned partitions differ from those of the members", id_);
  CHECK(static_members == static_members_.size(), "an instance id without a member", id_);
  CHECK(bytes == kept_bytes_, "memory is miscounted", id_, bytes, kept_bytes_);
}

}  // namespace weir::broker
