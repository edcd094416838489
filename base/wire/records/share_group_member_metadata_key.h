#pragma once
#include <string>

#include "base/wire/field.h"

namespace weir::wire {

/// Key of a share group member's subscription (KIP-932, key version 10).
struct ShareGroupMemberMetadataKey {
  static constexpr int16_t kMinVersion = 10;
  static constexpr int16_t kMaxVersion = 10;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  std::string member_id;
  bool operator==(const ShareGroupMemberMetadataKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
    v.field("MemberId", member_id);
  }
};

}  // namespace weir::wire
