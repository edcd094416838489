#pragma once
#include <string>

#include "base/util/uuid.h"
#include "base/wire/field.h"

namespace weir::wire {

/// Key of a share-partition in `__share_group_state` (KIP-932, key version 0).
struct ShareSnapshotKey {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = kNoVersion;

  std::string group_id;
  Uuid topic_id;
  int32_t partition = 0;
  bool operator==(const ShareSnapshotKey&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
    v.field("TopicId", topic_id);
    v.field("Partition", partition);
  }
};

}  // namespace weir::wire
