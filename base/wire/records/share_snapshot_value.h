#pragma once
#include <vector>

#include "base/wire/field.h"

namespace weir::wire {

/// The delivery state of a share-partition's records (KIP-932).
struct ShareSnapshotValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  struct StateBatch {
    int64_t first_offset = 0;
    int64_t last_offset = 0;
    int8_t delivery_state = 0;
    int16_t delivery_count = 0;
    bool operator==(const StateBatch&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("FirstOffset", first_offset);
      v.field("LastOffset", last_offset);
      v.field("DeliveryState", delivery_state);
      v.field("DeliveryCount", delivery_count);
    }
  };

  int32_t snapshot_epoch = 0;
  int32_t state_epoch = 0;
  int32_t leader_epoch = 0;
  int64_t start_offset = 0;
  int32_t delivery_complete_count = -1;
  int64_t create_timestamp = 0;
  int64_t write_timestamp = 0;
  std::vector<StateBatch> state_batches;
  bool operator==(const ShareSnapshotValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("SnapshotEpoch", snapshot_epoch);
    v.field("StateEpoch", state_epoch);
    v.field("LeaderEpoch", leader_epoch);
    v.field("StartOffset", start_offset);
    v.field("CreateTimestamp", create_timestamp);
    v.field("WriteTimestamp", write_timestamp);
    v.field("StateBatches", state_batches);
    v.field("DeliveryCompleteCount", delivery_complete_count, always().tagged(0));
  }
};

}  // namespace weir::wire
