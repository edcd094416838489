#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"

namespace weir::wire {

/// Keeps a broker's registration alive, requests unfencing or a controlled shutdown (KIP-631), and reports failed
/// directories (KIP-858).
struct BrokerHeartbeatRequest {
  static constexpr int16_t kApiKey = 63;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 2;
  static constexpr int16_t kFlexibleSince = 0;

  /// Our own extension: how this broker is configured to replicate an internal topic.
  struct InternalTopic {
    std::string name;
    int32_t replication_factor = 1;
    int32_t min_isr = 1;
    bool operator==(const InternalTopic&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Name", name);
      v.field("ReplicationFactor", replication_factor);
      v.field("MinIsr", min_isr);
    }
  };

  /// Our own extension: how far this broker's log reaches, for a partition whose logs the controller may compare.
  struct LogExtent {
    weir::Uuid topic_id;
    int32_t partition = 0;
    int32_t partition_epoch = 0;  // as the broker knows it
    int32_t last_epoch = -1;      // of the last record; -1: unknown
    int64_t start_offset = 0;
    int64_t end_offset = 0;
    bool operator==(const LogExtent&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("TopicId", topic_id);
      v.field("Partition", partition);
      v.field("PartitionEpoch", partition_epoch);
      v.field("LastEpoch", last_epoch);
      v.field("StartOffset", start_offset);
      v.field("EndOffset", end_offset);
    }
  };

  int32_t broker_id = 0;
  int64_t broker_epoch = -1;
  int64_t current_metadata_offset = 0;
  bool want_fence = false;
  bool want_shut_down = false;
  std::vector<weir::Uuid> offline_log_dirs;
  std::optional<std::vector<weir::Uuid>> cordoned_log_dirs;
  std::vector<InternalTopic> internal_topics;
  std::vector<LogExtent> log_extents;
  bool operator==(const BrokerHeartbeatRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("BrokerId", broker_id);
    v.field("BrokerEpoch", broker_epoch);
    v.field("CurrentMetadataOffset", current_metadata_offset);
    v.field("WantFence", want_fence);
    v.field("WantShutDown", want_shut_down);
    v.field("OfflineLogDirs", offline_log_dirs, since(1).tagged(0));
    v.field("CordonedLogDirs", cordoned_log_dirs, since(2).nullable().tagged(1));
    v.field("InternalTopics", internal_topics, always().tagged(10'000));
    v.field("LogExtents", log_extents, always().tagged(10'001));
  }
};

struct BrokerHeartbeatResponse {
  static constexpr int16_t kApiKey = 63;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 2;
  static constexpr int16_t kFlexibleSince = 0;

  int32_t throttle_time_ms = 0;
  int16_t error_code = 0;
  bool is_caught_up = false;
  bool is_fenced = true;
  bool should_shut_down = false;
  bool operator==(const BrokerHeartbeatResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ThrottleTimeMs", throttle_time_ms);
    v.field("ErrorCode", error_code);
    v.field("IsCaughtUp", is_caught_up);
    v.field("IsFenced", is_fenced);
    v.field("ShouldShutDown", should_shut_down);
  }
};

}  // namespace weir::wire
