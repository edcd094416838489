#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/wire/nested_structs.h"
#include "base/wire/streams_structs.h"

namespace weir::wire {

/// A thread of Kafka Streams joins its group, stays in it, or leaves it, and gets its tasks (KIP-1071).
struct StreamsGroupHeartbeatRequest {
  static constexpr int16_t kApiKey = 88;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 1;
  static constexpr int16_t kFlexibleSince = 0;

  struct Topology {
    int32_t epoch = 0;
    std::vector<StreamsSubtopology> subtopologies;
    bool operator==(const Topology&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Epoch", epoch);
      v.field("Subtopologies", subtopologies);
    }
  };

  std::string group_id;
  std::string member_id;
  int32_t member_epoch = 0;
  int32_t endpoint_information_epoch = 0;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  int32_t rebalance_timeout_ms = -1;
  std::optional<Topology> topology;
  std::optional<std::vector<StreamsTaskIds>> active_tasks;
  std::optional<std::vector<StreamsTaskIds>> standby_tasks;
  std::optional<std::vector<StreamsTaskIds>> warmup_tasks;
  std::optional<std::string> process_id;
  std::optional<StreamsEndpoint> user_endpoint;
  std::optional<std::vector<StreamsKeyValue>> client_tags;
  std::optional<std::vector<StreamsTaskOffset>> task_offsets;
  std::optional<std::vector<StreamsTaskOffset>> task_end_offsets;
  bool shutdown_application = false;
  bool operator==(const StreamsGroupHeartbeatRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
    v.field("MemberId", member_id);
    v.field("MemberEpoch", member_epoch);
    v.field("EndpointInformationEpoch", endpoint_information_epoch);
    v.field("InstanceId", instance_id, always().nullable());
    v.field("RackId", rack_id, always().nullable());
    v.field("RebalanceTimeoutMs", rebalance_timeout_ms);
    v.field("Topology", topology, always().nullable());
    v.field("ActiveTasks", active_tasks, always().nullable());
    v.field("StandbyTasks", standby_tasks, always().nullable());
    v.field("WarmupTasks", warmup_tasks, always().nullable());
    v.field("ProcessId", process_id, always().nullable());
    v.field("UserEndpoint", user_endpoint, always().nullable());
    v.field("ClientTags", client_tags, always().nullable());
    v.field("TaskOffsets", task_offsets, always().nullable());
    v.field("TaskEndOffsets", task_end_offsets, always().nullable());
    v.field("ShutdownApplication", shutdown_application);
  }
};

struct StreamsGroupHeartbeatResponse {
  static constexpr int16_t kApiKey = 88;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 1;
  static constexpr int16_t kFlexibleSince = 0;

  struct Status {
    int8_t status_code = 0;
    std::string status_detail;
    bool operator==(const Status&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("StatusCode", status_code);
      v.field("StatusDetail", status_detail);
    }
  };

  using TopicPartition = PartitionsOfTopic;

  struct EndpointToPartitions {
    StreamsEndpoint user_endpoint;
    std::vector<TopicPartition> active_partitions;
    std::vector<TopicPartition> standby_partitions;
    bool operator==(const EndpointToPartitions&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("UserEndpoint", user_endpoint);
      v.field("ActivePartitions", active_partitions);
      v.field("StandbyPartitions", standby_partitions);
    }
  };

  int32_t throttle_time_ms = 0;
  int16_t error_code = 0;
  std::optional<std::string> error_message;
  std::string member_id;
  int32_t member_epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  int32_t acceptable_recovery_lag_legacy = 0;
  int32_t task_offset_interval_ms = 0;
  int64_t acceptable_recovery_lag = -1;
  std::optional<std::vector<Status>> status = std::vector<Status>{};
  std::optional<std::vector<StreamsTaskIds>> active_tasks;
  std::optional<std::vector<StreamsTaskIds>> standby_tasks;
  std::optional<std::vector<StreamsTaskIds>> warmup_tasks;
  bool topology_description_required = false;
  int32_t endpoint_information_epoch = 0;
  std::optional<std::vector<EndpointToPartitions>> partitions_by_user_endpoint;
  bool operator==(const StreamsGroupHeartbeatResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ThrottleTimeMs", throttle_time_ms);
    v.field("ErrorCode", error_code);
    v.field("ErrorMessage", error_message, always().nullable());
    v.field("MemberId", member_id);
    v.field("MemberEpoch", member_epoch);
    v.field("HeartbeatIntervalMs", heartbeat_interval_ms);
    v.field("AcceptableRecoveryLagLegacy", acceptable_recovery_lag_legacy, between(0, 0));
    v.field("TaskOffsetIntervalMs", task_offset_interval_ms);
    v.field("AcceptableRecoveryLag", acceptable_recovery_lag, since(1));
    v.field("Status", status, always().nullable());
    v.field("ActiveTasks", active_tasks, always().nullable());
    v.field("StandbyTasks", standby_tasks, always().nullable());
    v.field("WarmupTasks", warmup_tasks, always().nullable());
    v.field("TopologyDescriptionRequired", topology_description_required, since(1));
    v.field("EndpointInformationEpoch", endpoint_information_epoch);
    v.field("PartitionsByUserEndpoint", partitions_by_user_endpoint, always().nullable());
  }
};

}  // namespace weir::wire
