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

/// Deletes the stored state of a share partition (KIP-932).
struct DeleteShareGroupStateRequest {
  static constexpr int16_t kApiKey = 86;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  struct PartitionData {
    int32_t partition = 0;
    bool operator==(const PartitionData&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Partition", partition);
    }
  };

  using DeleteStateData = TopicIdEntry<PartitionData>;

  std::string group_id;
  std::vector<DeleteStateData> topics;
  bool operator==(const DeleteShareGroupStateRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupId", group_id);
    v.field("Topics", topics);
  }
};

struct DeleteShareGroupStateResponse {
  static constexpr int16_t kApiKey = 86;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  using PartitionResult = ShareStateResult;
  using DeleteStateResult = TopicIdEntry<PartitionResult>;

  std::vector<DeleteStateResult> results;
  bool operator==(const DeleteShareGroupStateResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Results", results);
  }
};

}  // namespace weir::wire
