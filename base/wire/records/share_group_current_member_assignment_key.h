#pragma once
#include <string>

#include "base/wire/field.h"

namespace weir::wire {

/// Key of a share group member's assignment (KIP-932, key version 14).
struct ShareGroupCurrentMemberAssignmentKey {
  static constexpr int16_t kMinVersion = 14;
  static constexpr int16_t kMaxVersion = 14;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  std::string member_id;
  bool operator==(const ShareGroupCurrentMemberAssignmentKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
    v.field("MemberId", member_id);
  }
};

}  // namespace weir::wire
