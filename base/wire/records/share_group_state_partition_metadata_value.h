#pragma once
#include <string>
#include <vector>

#include "base/util/uuid.h"
#include "base/wire/field.h"

namespace weir::wire {

/// The partitions for which a share group has state in `__share_group_state` (KIP-932).
struct ShareGroupStatePartitionMetadataValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  struct TopicPartitionsInfo {
    Uuid topic_id;
    std::string topic_name;
    std::vector<int32_t> partitions;
    bool operator==(const TopicPartitionsInfo&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("TopicId", topic_id);
      v.field("TopicName", topic_name);
      v.field("Partitions", partitions);
    }
  };
  struct TopicInfo {
    Uuid topic_id;
    std::string topic_name;
    bool operator==(const TopicInfo&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("TopicId", topic_id);
      v.field("TopicName", topic_name);
    }
  };

  std::vector<TopicPartitionsInfo> initializing_topics;
  std::vector<TopicPartitionsInfo> initialized_topics;
  std::vector<TopicInfo> deleting_topics;
  bool operator==(const ShareGroupStatePartitionMetadataValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("InitializingTopics", initializing_topics);
    v.field("InitializedTopics", initialized_topics);
    v.field("DeletingTopics", deleting_topics);
  }
};

}  // namespace weir::wire
