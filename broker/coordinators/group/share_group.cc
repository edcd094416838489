#include "broker/coordinators/group/share_group.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/wire/records/share_group_current_member_assignment_key.h"
#include "base/wire/records/share_group_current_member_assignment_value.h"
#include "base/wire/records/share_group_member_metadata_key.h"
#include "base/wire/records/share_group_metadata_key.h"
#include "base/wire/records/share_group_metadata_value.h"
#include "base/wire/records/share_group_state_partition_metadata_key.h"
#include "base/wire/records/share_group_state_partition_metadata_value.h"
#include "broker/coordinators/group/assignors.h"

namespace weir::broker {
namespace {

using EpochKey = wire::ShareGroupMetadataKey;
using EpochValue = wire::ShareGroupMetadataValue;
using MetadataKey = wire::ShareGroupMemberMetadataKey;
using MetadataValue = wire::ShareGroupMemberMetadataValue;
using CurrentKey = wire::ShareGroupCurrentMemberAssignmentKey;
using CurrentValue = wire::ShareGroupCurrentMemberAssignmentValue;
using PartitionsKey = wire::ShareGroupStatePartitionMetadataKey;
using PartitionsValue = wire::ShareGroupStatePartitionMetadataValue;

constexpr size_t kShareMemberBytes = 512;  // what a member costs besides its strings

}  // namespace

std::optional<std::string> ShareGroup::group_of(const CoordinatorRecord& record) {
  return group_in_key<EpochKey, MetadataKey, CurrentKey, PartitionsKey>(record);
}

bool ShareGroup::replay(const CoordinatorRecord& record) {
  bool exists = true;
  visit_record<EpochKey, EpochValue>(record, [&](const auto&, const auto& value) {
    exists = value.has_value();
    if (value) epoch_ = value->epoch, metadata_hash_ = value->metadata_hash;
  });
  visit_record<MetadataKey, MetadataValue>(record, [&](const auto& key, const auto& value) {
    if (value)
      members_[key.member_id].metadata = *value;
    else
      members_.erase(key.member_id);
  });
  visit_record<CurrentKey, CurrentValue>(record, [&](const auto& key, const auto& value) {
    if (!value) return;  // the member's last record follows
    Member& member = members_[key.member_id];
    member.epoch = value->member_epoch;
    member.previous_epoch = value->previous_member_epoch;
    member.assigned = assignment_of(value->assigned_partitions);
  });
  visit_record<PartitionsKey, PartitionsValue>(record, [&](const auto&, const auto& value) {
    partitions_ = value ? assignment_of(value->initialized_topics) : Assignment{};
  });
  return exists;
}

Result<CoordinatorRecords> ShareGroup::admit(const MemberUpdate& update, size_t members_max) const {
  const auto it = members_.find(update.member_id);
  const Member* before = it == members_.end() ? nullptr : &it->second;
  if (update.epoch != kJoinEpoch && !before)
    return Error(ErrorCode::unknown_member_id, "group",
                 fmt::format("Member {} is not a member of group {}.", update.member_id, id_));
  if (update.epoch != kJoinEpoch && update.epoch != before->epoch && update.epoch != before->previous_epoch)
    return Error(ErrorCode::fenced_member_epoch, "group",
                 fmt::format("The member's epoch is {}, not {}. It must join again.", before->epoch, update.epoch));
  if (!before && members_.size() >= members_max)
    return Error(ErrorCode::group_max_size_reached, "group",
                 fmt::format("The group has reached its maximum of {} members.", members_max));
  MetadataValue metadata = before ? before->metadata : MetadataValue{};
  if (update.rack_id) metadata.rack_id = update.rack_id;
  if (update.topics) {
    const std::set<std::string> topics(update.topics->begin(), update.topics->end());
    metadata.subscribed_topic_names.assign(topics.begin(), topics.end());
  }
  metadata.client_id = update.client_id;
  metadata.client_host = update.client_host;
  CoordinatorRecords records;
  if (!before || metadata.subscribed_topic_names != before->metadata.subscribed_topic_names)
    records.push_back(next_epoch());
  if (!before || metadata != before->metadata)
    records.push_back(make_record(MetadataKey{id_, update.member_id}, metadata));
  return records;
}

SubscribedTopics ShareGroup::subscribed_topics(const replication::MetadataImage& image) const {
  Subscriptions subscriptions(image);
  size_t index = 0;
  for (const auto& [member_id, member] : members_) subscriptions.add(member.metadata.subscribed_topic_names, index++);
  return std::move(subscriptions.topics);
}

Assignment ShareGroup::added_partitions(const replication::MetadataImage& image) const {
  Assignment added;
  if (checked_ == std::pair(image.offset, epoch_)) return added;
  for (auto it = partitions_.begin(); it != partitions_.end();
       it = partitions_.upper_bound({it->topic_id, INT32_MAX})) {
    const replication::TopicImage* topic = image.topic(it->topic_id);
    for (PartitionId p = 0; topic && std::cmp_less(p, topic->partitions.size()); ++p)
      if (!partitions_.contains({topic->id, p})) added.insert({topic->id, p});
  }
  return added;
}

CoordinatorRecords ShareGroup::retarget(const replication::MetadataImage& image) const {
  if (checked_ == std::pair(image.offset, epoch_)) return {};
  const SubscribedTopics topics = subscribed_topics(image);
  CoordinatorRecords records;
  if (const int64_t hash = metadata_hash(topics); hash != metadata_hash_)
    records.push_back(make_record(EpochKey{id_}, EpochValue{epoch_ + 1, hash}));
  Assignment partitions = partitions_;
  for (const auto& [name, topic] : topics)
    for (size_t p = 0; p < topic.partitions; ++p) partitions.insert({topic.id, static_cast<PartitionId>(p)});
  if (partitions != partitions_) records.push_back(partitions_record(partitions, image));
  if (records.empty()) checked_ = {image.offset, epoch_};
  return records;
}

CoordinatorRecords ShareGroup::reconcile(const std::string& member_id, const replication::MetadataImage& image) const {
  const auto member = members_.find(member_id);
  if (member->second.epoch == epoch_) return {};
  // The target follows from the members and the topics alone, so it is not stored.
  const std::vector<Assignment> targets = assign_shared(subscribed_topics(image), members_.size());
  const Assignment& target = targets[static_cast<size_t>(std::distance(members_.begin(), member))];
  return {make_record(CurrentKey{id_, member_id},
                      CurrentValue{epoch_, member->second.epoch, 0, by_topic<CurrentValue::TopicPartitions>(target)})};
}

CoordinatorRecord ShareGroup::next_epoch() const {
  return make_record(EpochKey{id_}, EpochValue{epoch_ + 1, metadata_hash_});
}

CoordinatorRecords ShareGroup::remove(const std::vector<std::string>& member_ids) const {
  CoordinatorRecords records{next_epoch()};
  for (const std::string& member_id : member_ids) {
    records.push_back(make_tombstone(CurrentKey{id_, member_id}));
    records.push_back(make_tombstone(MetadataKey{id_, member_id}));
  }
  return records;
}

CoordinatorRecord ShareGroup::partitions_record(const Assignment& partitions,
                                                const replication::MetadataImage& image) const {
  return make_record(
      PartitionsKey{id_},
      PartitionsValue{.initialized_topics = by_named_topic<PartitionsValue::TopicPartitionsInfo>(partitions, image)});
}

CoordinatorRecords ShareGroup::tombstones() const {
  return {make_tombstone(PartitionsKey{id_}), make_tombstone(EpochKey{id_})};
}

std::vector<std::string> ShareGroup::expired(MonoTime now, Duration session_timeout) {
  std::vector<std::string> late;
  for (auto& [member_id, member] : members_) {
    if (!member.heard_at) member.heard_at = now;
    if (now - *member.heard_at > session_timeout) late.push_back(member_id);
  }
  return late;
}

size_t ShareGroup::kept_bytes() const {
  size_t bytes = 0;
  for (const auto& [member_id, member] : members_) {
    bytes += kShareMemberBytes + member_id.size() + member.metadata.client_id.size();
    if (member.metadata.rack_id) bytes += member.metadata.rack_id->size();
    for (const std::string& name : member.metadata.subscribed_topic_names) bytes += 2 + name.size();
  }
  return bytes;
}

void ShareGroup::check_invariants() const {
  for (const auto& [member_id, member] : members_) {
    CHECK(member.previous_epoch < member.epoch, "a member's epoch did not grow", id_, member_id, member.epoch);
    CHECK(member.epoch <= epoch_, "a member is ahead of its group", id_, member_id, member.epoch, epoch_);
  }
}

}  // namespace weir::broker
