#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/uuid.h"
#include "base/wire/field.h"

/// Structs that messages and records of several kinds have in common.
namespace weir::wire {

template <class Partition>
struct TopicIdEntry {
  weir::Uuid topic_id;
  std::vector<Partition> partitions;
  bool operator==(const TopicIdEntry&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("TopicId", topic_id);
    v.field("Partitions", partitions);
  }
};

struct PartitionsOfTopicId {
  weir::Uuid topic_id;
  std::vector<int32_t> partitions;
  bool operator==(const PartitionsOfTopicId&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("TopicId", topic_id);
    v.field("Partitions", partitions);
  }
};

struct PartitionsOfTopic {
  std::string topic;
  std::vector<int32_t> partitions;
  bool operator==(const PartitionsOfTopic&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Topic", topic);
    v.field("Partitions", partitions);
  }
};

struct PartitionIndexesOfTopic {
  std::string name;
  std::vector<int32_t> partition_indexes;
  bool operator==(const PartitionIndexesOfTopic&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Name", name);
    v.field("PartitionIndexes", partition_indexes);
  }
};

struct DescribedTopicPartitions {
  weir::Uuid topic_id;
  std::string topic_name;
  std::vector<int32_t> partitions;
  bool operator==(const DescribedTopicPartitions&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("TopicId", topic_id);
    v.field("TopicName", topic_name);
    v.field("Partitions", partitions);
  }
};

struct PartitionErrorCode {
  int32_t partition_index = 0;
  int16_t error_code = 0;
  bool operator==(const PartitionErrorCode&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("PartitionIndex", partition_index);
    v.field("ErrorCode", error_code);
  }
};

struct CurrentLeaderAndEpoch {
  int32_t leader_id = 0;
  int32_t leader_epoch = 0;
  bool operator==(const CurrentLeaderAndEpoch&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("LeaderId", leader_id);
    v.field("LeaderEpoch", leader_epoch);
  }
};

struct TopicPartitionCursor {
  std::string topic_name;
  int32_t partition_index = 0;
  bool operator==(const TopicPartitionCursor&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("TopicName", topic_name);
    v.field("PartitionIndex", partition_index);
  }
};

struct QuotaEntityPart {
  std::string entity_type;
  std::optional<std::string> entity_name{std::in_place};
  bool operator==(const QuotaEntityPart&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("EntityType", entity_type);
    v.field("EntityName", entity_name, always().nullable());
  }
};

struct AlteredConfigsResult {
  int16_t error_code = 0;
  std::optional<std::string> error_message{std::in_place};
  int8_t resource_type = 0;
  std::string resource_name;
  bool operator==(const AlteredConfigsResult&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ErrorCode", error_code);
    v.field("ErrorMessage", error_message, always().nullable());
    v.field("ResourceType", resource_type);
    v.field("ResourceName", resource_name);
  }
};

struct TokenPrincipalName {
  std::string principal_type;
  std::string principal_name;
  bool operator==(const TokenPrincipalName&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("PrincipalType", principal_type);
    v.field("PrincipalName", principal_name);
  }
};

}  // namespace weir::wire
