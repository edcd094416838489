#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/auth/rights.h"
#include "base/wire/records/consumer_group_member_metadata_value.h"
#include "broker/coordinators/assignment.h"
#include "broker/coordinators/coordinator_record.h"

namespace weir::broker {

class TopicPatterns;

/// The member epochs with which a member joins, leaves, and (a static member) leaves for a while.
inline constexpr int32_t kJoinEpoch = 0, kLeaveEpoch = -1, kStaticLeaveEpoch = -2;

/// What a member says about itself in a heartbeat. A field without a value has not changed.
struct MemberUpdate {
  std::string member_id;
  int32_t epoch = kJoinEpoch;
  std::optional<std::string> instance_id{}, rack_id{};
  int32_t rebalance_timeout_ms = -1;
  std::optional<std::vector<std::string>> topics{};
  std::optional<std::string> regex{}, assignor{};
  std::optional<Assignment> owned{};
  std::string client_id{}, client_host{};
  std::optional<wire::ConsumerGroupMemberMetadataValue::ClassicMemberMetadata> classic{};  // from a JoinGroup
  auth::Rights rights{};
};

/// One group of the consumer protocol (KIP-848). A change of its members, subscriptions or topics raises the group
/// epoch; an assignor then computes a target for that epoch, and each member moves to its target by itself: it first
/// gives up partitions, and gets new ones as their owners have given them up.
///
/// A decider: the const functions return records, and only replay() changes the group, apart from the members'
/// deadlines and rights, which start over with every coordinator. A heartbeat is admit(), retarget() and reconcile(),
/// with the records of each replayed before the next. Kafka: GroupMetadataManager and CurrentAssignmentBuilder.
class ConsumerGroup {
 public:
  /// Numbered as in the records.
  enum class MemberState : int8_t { stable, unrevoked, unreleased };
  using Epochs = std::map<TopicIdPartition, int32_t>;  // the member epoch at which each partition was assigned
  struct Current {
    int32_t epoch = 0, previous_epoch = -1;
    MemberState state = MemberState::stable;
    Epochs assigned, revoking;
    bool operator==(const Current&) const = default;
  };
  struct Member {
    wire::ConsumerGroupMemberMetadataValue metadata;
    Current current;
    Assignment target;
    std::optional<MonoTime> heard_at, rebalance_deadline;
    std::optional<auth::Rights> rights;  // of its last heartbeat
    size_t bytes = 0;                    // its share of kept_bytes()

    bool classic() const { return metadata.classic_member_metadata.has_value(); }
    Assignment assigned() const;
  };

  explicit ConsumerGroup(std::string id) : id_(std::move(id)) {}

  /// The group that a record belongs to, if it is one of a consumer group.
  static std::optional<std::string> group_of(const CoordinatorRecord& record);
  /// Returns false if the record deletes the group.
  bool replay(const CoordinatorRecord& record);

  /// Adds or updates the member. Errors: unknown_member_id, fenced_member_epoch, fenced_instance_id,
  /// unreleased_instance_id, group_max_size_reached. Precondition: its regular expression is valid.
  Result<CoordinatorRecords> admit(const MemberUpdate& update, size_t members_max) const;
  /// Computes a new target if the group epoch, or a subscribed topic, has changed. The old one stays while the topics
  /// of a regular expression are not known.
  CoordinatorRecords retarget(const replication::MetadataImage& image, const TopicPatterns& patterns,
                              const std::string& default_assignor) const;
  /// Moves the member one step towards its target. `owned`: what it says it has.
  CoordinatorRecords reconcile(const std::string& member_id, const std::optional<Assignment>& owned) const;
  CoordinatorRecords remove(const std::vector<std::string>& member_ids) const;
  /// A static member leaves, and its partitions wait for it until its session expires.
  CoordinatorRecords suspend(const std::string& member_id) const;
  /// Tombstones for the group and all its members.
  CoordinatorRecords tombstones() const;
  /// The records of a group with these members, all of them at `epoch`.
  CoordinatorRecords populate(const std::map<std::string, Member>& members, int32_t epoch) const;

  /// Errors: unknown_member_id, fenced_instance_id.
  Result<const Member*> find(const std::string& member_id, const std::optional<std::string>& instance_id) const;
  /// The id of the member with this instance id; "" if there is none.
  std::string static_member(const std::string& instance_id) const;
  /// Whether a member at an earlier `epoch` already had the partition, so that its commit counts (KIP-1251).
  static bool had_partition(const Member& member, const TopicIdPartition& tp, int32_t epoch);
  /// Whether a classic member has to join again to get on: that is its only way to reconcile.
  bool must_rejoin(const Member& member) const;

  void heard(const std::string& member_id, MonoTime now);
  void set_rights(const std::string& member_id, const auth::Rights& rights);
  /// The members whose session is over, or that have not revoked or rejoined within their rebalance timeout.
  std::vector<std::string> expired(MonoTime now, Duration session_timeout);

  const char* state_name() const;
  int32_t epoch() const { return epoch_; }
  int32_t assignment_epoch() const { return assignment_epoch_; }
  const std::map<std::string, Member>& members() const { return members_; }
  /// The assignor that most members ask for.
  std::string assignor(const std::string& default_assignor) const;
  /// A regular expression matches only topics that its member may describe. None while its topics, or these rights,
  /// are not known.
  std::optional<SubscribedTopics> subscribed_topics(const replication::MetadataImage& image,
                                                    const TopicPatterns& patterns) const;
  /// The members' regular expressions, each with the number of members that have it.
  const std::map<std::string, size_t>& patterns() const { return patterns_; }
  size_t kept_bytes() const { return kept_bytes_; }
  void check_invariants() const;

 private:
  using MemberEntry = std::map<std::string, Member>::value_type;
  std::vector<const MemberEntry*> ordered_members() const;
  Result<std::string> predecessor(const MemberUpdate& update) const;
  void add_member(const std::string& member_id, const Member& member, CoordinatorRecords& out) const;
  void add_tombstones(const std::string& member_id, CoordinatorRecords& out) const;
  CoordinatorRecord epoch_record(int32_t epoch, int64_t hash) const;
  CoordinatorRecord target_record(const std::string& member_id, const Assignment& target) const;
  CoordinatorRecord current_record(const std::string& member_id, const Current& current) const;
  void set_metadata(const std::string& member_id, const std::optional<wire::ConsumerGroupMemberMetadataValue>& value);
  void set_current(Member& member, Current current);

  std::string id_;
  int32_t epoch_ = 0, assignment_epoch_ = 0;
  int64_t metadata_hash_ = 0;
  std::map<std::string, Member> members_;
  std::map<std::string, std::string> static_members_;  // instance id → member id
  std::multiset<TopicIdPartition> owned_;              // assigned to a member, or not revoked yet
  size_t kept_bytes_ = 0;
  std::map<std::string, size_t> patterns_;
  /// The image and the version of the patterns with which the subscribed topics were last found unchanged.
  mutable std::pair<Offset, uint64_t> checked_{kNoOffset, 0};
};

}  // namespace weir::broker
