#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"

namespace weir::wire {

/// Our own API, between nodes: appends events to an entity, or reads them. An entity is a key of a topic. The leader of
/// its partition decides. The version of an entity is the offset of its newest event, or -1 if it has none.
struct WeirEventsRequest {
  static constexpr int16_t kApiKey = 30002;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;
  static constexpr int64_t kAnyVersion = -2;

  Uuid topic_id;
  std::string topic;
  int32_t partition = 0;
  std::string key;
  std::optional<BufferChain> append;       // a batch of events with this key; null: the request only reads
  int64_t expected_version = kAnyVersion;  // of an append
  int64_t after = -1;                      // events behind this version are read
  int32_t max_events = 0;                  // to read
  bool newest = false;                     // the last events instead of the first ones
  bool operator==(const WeirEventsRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("TopicId", topic_id);
    v.field("Topic", topic);
    v.field("Partition", partition);
    v.field("Key", key);
    v.field("Append", append, always().nullable());
    v.field("ExpectedVersion", expected_version);
    v.field("After", after);
    v.field("MaxEvents", max_events);
    v.field("Newest", newest);
  }
};

struct WeirEventsResponse {
  static constexpr int16_t kApiKey = 30002;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  int16_t error_code = 0;  // of error_codes.def, also those of ours
  std::string error;       // details
  int64_t version = -1;    // after an append: that of its last event; otherwise the entity's
  bool repeated = false;   // the events had been appended before
  bool more = false;       // there are further events
  std::optional<BufferChain> events;
  template <class V>
  void fields(V& v) {
    v.field("ErrorCode", error_code);
    v.field("Error", error);
    v.field("Version", version);
    v.field("Repeated", repeated);
    v.field("More", more);
    v.field("Events", events, always().nullable());
  }
};

}  // namespace weir::wire
