#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/wire/records/share_group_member_metadata_value.h"
#include "broker/coordinators/group/consumer_group.h"

namespace weir::broker {

inline constexpr const char* kShareAssignor = "simple";

/// The membership of one share group (KIP-932). Members may share partitions, so nothing is revoked: a member gets its
/// new assignment with its next heartbeat. What was delivered is kept elsewhere, in broker/coordinators/share. A
/// decider like ConsumerGroup: a heartbeat is admit(), retarget() and reconcile().
class ShareGroup {
 public:
  struct Member {
    wire::ShareGroupMemberMetadataValue metadata;
    int32_t epoch = 0, previous_epoch = -1;
    Assignment assigned;
    std::optional<MonoTime> heard_at;
  };

  explicit ShareGroup(std::string id) : id_(std::move(id)) {}

  /// The group that a record belongs to, if it is one of a share group.
  static std::optional<std::string> group_of(const CoordinatorRecord& record);
  /// Returns false if the record deletes the group.
  bool replay(const CoordinatorRecord& record);

  /// Adds or updates the member. Errors: unknown_member_id, fenced_member_epoch, group_max_size_reached.
  Result<CoordinatorRecords> admit(const MemberUpdate& update, size_t members_max) const;
  /// The partitions that topics in partitions() have gained. They need their start offset before retarget() sees them.
  Assignment added_partitions(const replication::MetadataImage& image) const;
  /// Raises the group epoch if a subscribed topic has changed, and adds new partitions to partitions().
  CoordinatorRecords retarget(const replication::MetadataImage& image) const;
  CoordinatorRecords reconcile(const std::string& member_id, const replication::MetadataImage& image) const;
  CoordinatorRecord next_epoch() const;
  CoordinatorRecords remove(const std::vector<std::string>& member_ids) const;
  CoordinatorRecord partitions_record(const Assignment& partitions, const replication::MetadataImage& image) const;
  /// Precondition: the group is empty.
  CoordinatorRecords tombstones() const;

  void heard(const std::string& member_id, MonoTime now) { members_.at(member_id).heard_at = now; }
  std::vector<std::string> expired(MonoTime now, Duration session_timeout);

  const char* state_name() const { return members_.empty() ? "Empty" : "Stable"; }
  int32_t epoch() const { return epoch_; }
  const std::map<std::string, Member>& members() const { return members_; }
  /// The partitions for which the group may have delivery state.
  const Assignment& partitions() const { return partitions_; }
  size_t kept_bytes() const;
  void check_invariants() const;

 private:
  SubscribedTopics subscribed_topics(const replication::MetadataImage& image) const;

  std::string id_;
  int32_t epoch_ = 0;
  int64_t metadata_hash_ = 0;
  std::map<std::string, Member> members_;
  Assignment partitions_;
  mutable std::pair<Offset, int32_t> checked_{kNoOffset, 0};  // the image and epoch at which nothing was to be done
};

}  // namespace weir::broker
