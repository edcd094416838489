#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"
#include "base/wire/nested_structs.h"
#include "base/wire/share_structs.h"

namespace weir::wire {

/// Initializes the stored state of a share partition (KIP-932).
struct InitializeShareGroupStateRequest {
  static constexpr int16_t kApiKey = 83;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  struct PartitionData {
    int32_t partition = 0;
    int32_t state_epoch = 0;
    int64_t start_offset = 0;
    bool operator==(const PartitionData&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Partition", partition);
      v.field("StateEpoch", state_epoch);
      v.field("StartOffset", start_offset);
    }
  };

  using InitializeStateData = TopicIdEntry<PartitionData>;

  std::string group_id;
  std::vector<InitializeStateData> topics;
  bool operator==(const InitializeShareGroupStateRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
    v.field("Topics", topics);
  }
};

struct InitializeShareGroupStateResponse {
  static constexpr int16_t kApiKey = 83;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  using PartitionResult = ShareStateResult;
  using InitializeStateResult = TopicIdEntry<PartitionResult>;

  std::vector<InitializeStateResult> results;
  bool operator==(const InitializeShareGroupStateResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Results", results);
  }
};

}  // namespace weir::wire
