#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"
#include "base/wire/nested_structs.h"

namespace weir::wire {

/// The partitions that a member should own (KIP-848).
struct ConsumerGroupTargetAssignmentMemberValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  using TopicPartition = PartitionsOfTopicId;

  std::vector<TopicPartition> topic_partitions;
  bool operator==(const ConsumerGroupTargetAssignmentMemberValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("TopicPartitions", topic_partitions);
  }
};

}  // namespace weir::wire
