#pragma once

#include "base/wire/field.h"

namespace weir::wire {

/// A share group's epoch, and a hash of the topics that it subscribes to (KIP-932).
struct ShareGroupMetadataValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  int32_t epoch = 0;
  int64_t metadata_hash = 0;
  bool operator==(const ShareGroupMetadataValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Epoch", epoch);
    v.field("MetadataHash", metadata_hash);
  }
};

}  // namespace weir::wire
