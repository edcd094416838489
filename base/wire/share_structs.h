#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/wire/field.h"

/// Structs that the messages and records of share groups have in common.
namespace weir::wire {

struct ShareAckBatch {
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  std::vector<int8_t> acknowledge_types;
  bool operator==(const ShareAckBatch&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("FirstOffset", first_offset);
    v.field("LastOffset", last_offset);
    v.field("AcknowledgeTypes", acknowledge_types);
  }
};

struct ShareNodeEndpoint {
  int32_t node_id = 0;
  std::string host;
  int32_t port = 0;
  std::optional<std::string> rack;
  bool operator==(const ShareNodeEndpoint&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("NodeId", node_id);
    v.field("Host", host);
    v.field("Port", port);
    v.field("Rack", rack, always().nullable());
  }
};

struct ShareStateBatch {
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  int8_t delivery_state = 0;
  int16_t delivery_count = 0;
  bool operator==(const ShareStateBatch&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("FirstOffset", first_offset);
    v.field("LastOffset", last_offset);
    v.field("DeliveryState", delivery_state);
    v.field("DeliveryCount", delivery_count);
  }
};

struct ShareStatePartition {
  int32_t partition = 0;
  int32_t leader_epoch = 0;
  bool operator==(const ShareStatePartition&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Partition", partition);
    v.field("LeaderEpoch", leader_epoch);
  }
};

struct ShareStateResult {
  int32_t partition = 0;
  int16_t error_code = 0;
  std::optional<std::string> error_message;
  bool operator==(const ShareStateResult&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Partition", partition);
    v.field("ErrorCode", error_code);
    v.field("ErrorMessage", error_message, always().nullable());
  }
};

}  // namespace weir::wire
