#pragma once
#include <string>

#include "base/wire/field.h"

namespace weir::wire {

/// Key of the partitions for which a share group has state (KIP-932, key version 15).
struct ShareGroupStatePartitionMetadataKey {
  static constexpr int16_t kMinVersion = 15;
  static constexpr int16_t kMaxVersion = 15;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  bool operator==(const ShareGroupStatePartitionMetadataKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
  }
};

}  // namespace weir::wire
