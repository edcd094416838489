#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/wire/streams_structs.h"

/// The records of streams groups in `__consumer_offsets` (KIP-1071), each a key and its value.
namespace weir::wire {

/// A streams group's epoch, and what its assignment depends on.
struct StreamsGroupMetadataKey {
  static constexpr int16_t kMinVersion = 17;
  static constexpr int16_t kMaxVersion = 17;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  bool operator==(const StreamsGroupMetadataKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
  }
};

struct StreamsGroupMetadataValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  int32_t epoch = 0;
  int64_t metadata_hash = 0;
  int32_t validated_topology_epoch = -1;
  std::optional<std::vector<StreamsKeyValue>> last_assignment_configs = std::vector<StreamsKeyValue>{};
  bool operator==(const StreamsGroupMetadataValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Epoch", epoch);
    v.field("MetadataHash", metadata_hash);
    v.field("ValidatedTopologyEpoch", validated_topology_epoch, always().tagged(0));
    v.field("LastAssignmentConfigs", last_assignment_configs, always().nullable().tagged(1));
  }
};

/// A streams group's topology.
struct StreamsGroupTopologyKey {
  static constexpr int16_t kMinVersion = 23;
  static constexpr int16_t kMaxVersion = 23;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  bool operator==(const StreamsGroupTopologyKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
  }
};

struct StreamsGroupTopologyValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  int32_t epoch = 0;
  std::vector<StreamsSubtopology> subtopologies;
  bool operator==(const StreamsGroupTopologyValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Epoch", epoch);
    v.field("Subtopologies", subtopologies);
  }
};

/// A streams group member's client, process and endpoint.
struct StreamsGroupMemberMetadataKey {
  static constexpr int16_t kMinVersion = 19;
  static constexpr int16_t kMaxVersion = 19;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  std::string member_id;
  bool operator==(const StreamsGroupMemberMetadataKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
    v.field("MemberId", member_id);
  }
};

struct StreamsGroupMemberMetadataValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  std::optional<std::string> instance_id = std::string{};
  std::optional<std::string> rack_id = std::string{};
  std::string client_id;
  std::string client_host;
  int32_t rebalance_timeout_ms = -1;
  int32_t topology_epoch = 0;
  std::string process_id;
  std::optional<StreamsEndpoint> user_endpoint;
  std::vector<StreamsKeyValue> client_tags;
  bool operator==(const StreamsGroupMemberMetadataValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("InstanceId", instance_id, always().nullable());
    v.field("RackId", rack_id, always().nullable());
    v.field("ClientId", client_id);
    v.field("ClientHost", client_host);
    v.field("RebalanceTimeoutMs", rebalance_timeout_ms);
    v.field("TopologyEpoch", topology_epoch);
    v.field("ProcessId", process_id);
    v.field("UserEndpoint", user_endpoint, always().nullable());
    v.field("ClientTags", client_tags);
  }
};

/// The epoch of a streams group's target assignment.
struct StreamsGroupTargetAssignmentMetadataKey {
  static constexpr int16_t kMinVersion = 20;
  static constexpr int16_t kMaxVersion = 20;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  bool operator==(const StreamsGroupTargetAssignmentMetadataKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
  }
};

struct StreamsGroupTargetAssignmentMetadataValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  int32_t assignment_epoch = 0;
  int64_t assignment_timestamp = 0;
  bool operator==(const StreamsGroupTargetAssignmentMetadataValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("AssignmentEpoch", assignment_epoch);
    v.field("AssignmentTimestamp", assignment_timestamp, always().tagged(0));
  }
};

/// The tasks that a member of a streams group is to have.
struct StreamsGroupTargetAssignmentMemberKey {
  static constexpr int16_t kMinVersion = 21;
  static constexpr int16_t kMaxVersion = 21;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  std::string member_id;
  bool operator==(const StreamsGroupTargetAssignmentMemberKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
    v.field("MemberId", member_id);
  }
};

struct StreamsGroupTargetAssignmentMemberValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  std::vector<StreamsTaskIds> active_tasks;
  std::vector<StreamsTaskIds> standby_tasks;
  std::vector<StreamsTaskIds> warmup_tasks;
  bool operator==(const StreamsGroupTargetAssignmentMemberValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ActiveTasks", active_tasks);
    v.field("StandbyTasks", standby_tasks);
    v.field("WarmupTasks", warmup_tasks);
  }
};

/// The tasks that a member of a streams group has, and its epoch.
struct StreamsGroupCurrentMemberAssignmentKey {
  static constexpr int16_t kMinVersion = 22;
  static constexpr int16_t kMaxVersion = 22;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  std::string member_id;
  bool operator==(const StreamsGroupCurrentMemberAssignmentKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
    v.field("MemberId", member_id);
  }
};

struct StreamsGroupCurrentMemberAssignmentValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  struct TaskIds {
    std::string subtopology_id;
    std::vector<int32_t> partitions;
    std::optional<std::vector<int32_t>> assignment_epochs = std::vector<int32_t>{};
    bool operator==(const TaskIds&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("SubtopologyId", subtopology_id);
      v.field("Partitions", partitions);
      v.field("AssignmentEpochs", assignment_epochs, always().nullable().tagged(0));
    }
  };

  int32_t member_epoch = 0;
  int32_t previous_member_epoch = 0;
  int8_t state = 0;
  std::vector<TaskIds> active_tasks;
  std::vector<TaskIds> standby_tasks;
  std::vector<TaskIds> warmup_tasks;
  std::vector<TaskIds> active_tasks_pending_revocation;
  std::vector<TaskIds> standby_tasks_pending_revocation;
  std::vector<TaskIds> warmup_tasks_pending_revocation;
  bool operator==(const StreamsGroupCurrentMemberAssignmentValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("MemberEpoch", member_epoch);
    v.field("PreviousMemberEpoch", previous_member_epoch);
    v.field("State", state);
    v.field("ActiveTasks", active_tasks);
    v.field("StandbyTasks", standby_tasks);
    v.field("WarmupTasks", warmup_tasks);
    v.field("ActiveTasksPendingRevocation", active_tasks_pending_revocation);
    v.field("StandbyTasksPendingRevocation", standby_tasks_pending_revocation);
    v.field("WarmupTasksPendingRevocation", warmup_tasks_pending_revocation);
  }
};

}  // namespace weir::wire
