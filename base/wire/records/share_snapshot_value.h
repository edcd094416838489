#pragma once
#include <vector>

#include "base/wire/field.h"
#include "base/wire/share_structs.h"

namespace weir::wire {

/// The delivery state of a share-partition's records (KIP-932).
struct ShareSnapshotValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  using StateBatch = ShareStateBatch;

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
