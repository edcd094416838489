#pragma once
#include <string>

#include "base/wire/field.h"

namespace weir::wire {

/// Key of a share group's epoch (KIP-932, key version 11).
struct ShareGroupMetadataKey {
  static constexpr int16_t kMinVersion = 11;
  static constexpr int16_t kMaxVersion = 11;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  bool operator==(const ShareGroupMetadataKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
  }
};

}  // namespace weir::wire
