#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/wire/messages/streams_group_heartbeat.h"
#include "base/wire/records/streams_group_records.h"
#include "broker/coordinators/group/consumer_group.h"
#include "broker/coordinators/group/streams_topology.h"
#include "broker/coordinators/group/task_assignor.h"

namespace weir::broker {

inline constexpr const char* kStreamsAssignor = "sticky";

/// The threads of one Kafka Streams application (KIP-1071). A decider that works like ConsumerGroup, but assigns the
/// tasks of a topology instead of partitions, once the topics of that topology exist. There are no
/// static members and no warm-up tasks.
class StreamsGroup {
 public:
  using Request = wire::StreamsGroupHeartbeatRequest;
  /// Numbered as in the records.
  enum class MemberState : int8_t { stable = 1, unrevoked, unreleased };
  struct Current {
    int32_t epoch = 0, previous_epoch = -1;
    MemberState state = MemberState::stable;
    TaskAssignment assigned, revoking;
    std::map<StreamsTask, int32_t> since;  // the member epoch at which each active task was assigned
    bool operator==(const Current&) const = default;
  };
  struct Member {
    wire::StreamsGroupMemberMetadataValue metadata;
    Current current;
    TaskAssignment target;
    std::optional<MonoTime> heard_at, rebalance_deadline;
    size_t bytes = 0;  // its share of kept_bytes()
  };
  /// What is not stored, and starts over with every coordinator.
  struct Transient {
    MonoTime assign_at;          // the first members wait for more until then
    std::string shut_down_by;    // the member that has asked the application to stop
    std::string creation_error;  // of the last attempt to create an internal topic
  };

  explicit StreamsGroup(std::string id) : id_(std::move(id)) {}

  /// The group that a record belongs to, if it is one of a streams group.
  static std::optional<std::string> group_of(const CoordinatorRecord& record);
  /// Returns false if the record deletes the group.
  bool replay(const CoordinatorRecord& record);

  /// Adds or updates the member. The first member of an empty group brings the topology. Errors: unknown_member_id,
  /// fenced_member_epoch, group_max_size_reached, invalid_request if the other members have another topology.
  Result<CoordinatorRecords> admit(const Request& request, const std::string& client_id, const std::string& client_host,
                                   size_t members_max) const;
  /// Computes a new target if the members, the topics or `standby_replicas` have changed. While the topology has a
  /// problem, or `delayed` is set, the target is empty.
  CoordinatorRecords retarget(const replication::MetadataImage& image, int32_t standby_replicas, bool delayed) const;
  /// Moves the member one step towards its target.
  CoordinatorRecords reconcile(const Request& request) const;
  CoordinatorRecords remove(const std::vector<std::string>& member_ids) const;
  /// Precondition: the group is empty.
  CoordinatorRecords tombstones() const;

  /// Errors: unknown_member_id.
  Result<const Member*> find(const std::string& member_id) const;
  /// Whether a member at an earlier `epoch` already had the partition's task, so that its commit counts (KIP-1251).
  bool had_partition(const Member& member, const TopicPartition& tp, int32_t epoch) const;
  /// The existing input partitions of the tasks.
  std::vector<TopicPartition> partitions_of(const StreamsTasks& tasks, const replication::MetadataImage& image) const;
  /// Changes whenever the endpoints of the members, or the partitions behind them, do.
  int32_t endpoint_epoch() const;

  void heard(const std::string& member_id, MonoTime now) { members_.at(member_id).heard_at = now; }
  /// The members whose session is over, or that have not revoked their tasks within their rebalance timeout.
  std::vector<std::string> expired(MonoTime now, Duration session_timeout);

  const char* state_name() const;
  int32_t epoch() const { return metadata_.epoch; }
  int32_t assignment_epoch() const { return assignment_epoch_; }
  const std::map<std::string, Member>& members() const { return members_; }
  const wire::StreamsGroupTopologyValue& topology() const { return topology_; }
  const ConfiguredTopology& configured(const replication::MetadataImage& image) const;
  size_t kept_bytes() const { return kept_bytes_ + topology_bytes_; }
  void check_invariants() const;

  Transient transient;

 private:
  CoordinatorRecord next_epoch() const;
  bool is_released(const StreamsTask& task, bool as_active, const Member& taker) const;
  const wire::StreamsSubtopology* subtopology(const std::string& id) const;

  std::string id_;
  wire::StreamsGroupMetadataValue metadata_;
  wire::StreamsGroupTopologyValue topology_;
  int32_t assignment_epoch_ = 0;
  std::map<std::string, Member> members_;
  size_t kept_bytes_ = 0, topology_bytes_ = 0;
  // Caches.
  mutable std::optional<std::pair<Offset, ConfiguredTopology>> configured_;  // with the offset of its image
  mutable std::optional<int32_t> endpoint_epoch_;
};

}  // namespace weir::broker
