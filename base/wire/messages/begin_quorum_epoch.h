#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"
#include "base/wire/quorum_structs.h"

namespace weir::wire {

/// The new leader of the quorum announces itself to the voters (KIP-595).
struct BeginQuorumEpochRequest {
  static constexpr int16_t kApiKey = 53;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 1;
  static constexpr int16_t kFlexibleSince = 1;

  struct PartitionData {
    int32_t partition_index = 0;
    weir::Uuid voter_directory_id;
    int32_t leader_id = 0;
    int32_t leader_epoch = 0;
    bool operator==(const PartitionData&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("PartitionIndex", partition_index);
      v.field("VoterDirectoryId", voter_directory_id, since(1));
      v.field("LeaderId", leader_id);
      v.field("LeaderEpoch", leader_epoch);
    }
  };

  using TopicData = QuorumTopic<PartitionData>;
  using LeaderEndpoint = QuorumLeaderEndpoint;

  std::optional<std::string> cluster_id;
  int32_t voter_id = -1;
  std::vector<TopicData> topics;
  std::vector<LeaderEndpoint> leader_endpoints;
  bool operator==(const BeginQuorumEpochRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ClusterId", cluster_id, always().nullable());
    v.field("VoterId", voter_id, since(1));
    v.field("Topics", topics);
    v.field("LeaderEndpoints", leader_endpoints, since(1));
  }
};

struct BeginQuorumEpochResponse {
  static constexpr int16_t kApiKey = 53;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 1;
  static constexpr int16_t kFlexibleSince = 1;

  using PartitionData = QuorumEpochResult;
  using TopicData = QuorumTopic<PartitionData>;
  using NodeEndpoint = QuorumNodeEndpoint;

  int16_t error_code = 0;
  std::vector<TopicData> topics;
  std::vector<NodeEndpoint> node_endpoints;
  bool operator==(const BeginQuorumEpochResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ErrorCode", error_code);
    v.field("Topics", topics);
    v.field("NodeEndpoints", node_endpoints, since(1).tagged(0));
  }
};

}  // namespace weir::wire
