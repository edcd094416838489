#pragma once
#include <string>
#include <vector>

#include "base/wire/field.h"

/// Structs that the messages and records of the quorum and of registration have in common.
namespace weir::wire {

template <class Partition>
struct QuorumTopic {
  std::string topic_name;
  std::vector<Partition> partitions;
  bool operator==(const QuorumTopic&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("TopicName", topic_name);
    v.field("Partitions", partitions);
  }
};

struct QuorumEpochResult {
  int32_t partition_index = 0;
  int16_t error_code = 0;
  int32_t leader_id = 0;
  int32_t leader_epoch = 0;
  bool operator==(const QuorumEpochResult&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("PartitionIndex", partition_index);
    v.field("ErrorCode", error_code);
    v.field("LeaderId", leader_id);
    v.field("LeaderEpoch", leader_epoch);
  }
};

struct VoterListener {
  std::string name;
  std::string host;
  uint16_t port = 0;
  bool operator==(const VoterListener&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Name", name);
    v.field("Host", host);
    v.field("Port", port);
  }
};

struct QuorumLeaderEndpoint {
  std::string name;
  std::string host;
  uint16_t port = 0;
  bool operator==(const QuorumLeaderEndpoint&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Name", name, since(1));
    v.field("Host", host, since(1));
    v.field("Port", port, since(1));
  }
};

struct QuorumNodeEndpoint {
  int32_t node_id = 0;
  std::string host;
  uint16_t port = 0;
  bool operator==(const QuorumNodeEndpoint&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("NodeId", node_id, since(1));
    v.field("Host", host, since(1));
    v.field("Port", port, since(1));
  }
};

struct QuorumSnapshotId {
  int64_t end_offset = 0;
  int32_t epoch = 0;
  bool operator==(const QuorumSnapshotId&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("EndOffset", end_offset);
    v.field("Epoch", epoch);
  }
};

struct KRaftVersionRange {
  int16_t min_supported_version = 0;
  int16_t max_supported_version = 0;
  bool operator==(const KRaftVersionRange&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("MinSupportedVersion", min_supported_version);
    v.field("MaxSupportedVersion", max_supported_version);
  }
};

struct RegisteredListener {
  std::string name;
  std::string host;
  uint16_t port = 0;
  int16_t security_protocol = 0;
  bool operator==(const RegisteredListener&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Name", name);
    v.field("Host", host);
    v.field("Port", port);
    v.field("SecurityProtocol", security_protocol);
  }
};

struct RegisteredFeature {
  std::string name;
  int16_t min_supported_version = 0;
  int16_t max_supported_version = 0;
  bool operator==(const RegisteredFeature&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Name", name);
    v.field("MinSupportedVersion", min_supported_version);
    v.field("MaxSupportedVersion", max_supported_version);
  }
};

}  // namespace weir::wire
