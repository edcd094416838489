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

/// Stores delivery states of a share partition (KIP-932).
struct WriteShareGroupStateRequest {
  static constexpr int16_t kApiKey = 85;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 1;
  static constexpr int16_t kFlexibleSince = 0;

  using StateBatch = ShareStateBatch;

  struct PartitionData {
    int32_t partition = 0;
    int32_t state_epoch = 0;
    int32_t leader_epoch = 0;
    int64_t start_offset = 0;
    int32_t delivery_complete_count = -1;
    std::vector<StateBatch> state_batches;
    bool operator==(const PartitionData&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Partition", partition);
      v.field("StateEpoch", state_epoch);
      v.field("LeaderEpoch", leader_epoch);
      v.field("StartOffset", start_offset);
      v.field("DeliveryCompleteCount", delivery_complete_count, since(1));
      v.field("StateBatches", state_batches);
    }
  };

  using WriteStateData = TopicIdEntry<PartitionData>;

  std::string group_id;
  std::vector<WriteStateData> topics;
  bool operator==(const WriteShareGroupStateRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
    v.field("Topics", topics);
  }
};

struct WriteShareGroupStateResponse {
  static constexpr int16_t kApiKey = 85;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 1;
  static constexpr int16_t kFlexibleSince = 0;

  using PartitionResult = ShareStateResult;
  using WriteStateResult = TopicIdEntry<PartitionResult>;

  std::vector<WriteStateResult> results;
  bool operator==(const WriteShareGroupStateResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Results", results);
  }
};

}  // namespace weir::wire
