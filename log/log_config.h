#pragma once
#include <cstdint>
#include <optional>

#include "base/util/types.h"
#include "base/wire/compress.h"

namespace weir::log {

enum class TimestampType : uint8_t { create_time, log_append_time };
enum class FlushPolicy : uint8_t { ack, os };  // weir.flush

/// Settings of one partition's log: the topic's configs, with the node's as defaults. Replaced as a whole when they
/// change. Named like Kafka's topic configs.
struct LogConfig {
  uint64_t segment_bytes = 1ull << 30;
  int64_t segment_ms = 7ll * 24 * 3600 * 1000;
  int64_t segment_jitter_ms = 0;
  int64_t file_delete_delay_ms = 0;
  uint32_t index_interval_bytes = 4096;
  uint32_t segment_index_bytes = 10u << 20;
  int64_t retention_ms = 7ll * 24 * 3600 * 1000;  // -1: forever
  int64_t retention_bytes = -1;
  uint32_t max_message_bytes = 1048588;
  std::optional<wire::Compression> compression;  // none: the producer's
  int compression_level = 0;
  TimestampType message_timestamp_type = TimestampType::create_time;
  int64_t message_timestamp_before_max_ms = INT64_MAX;
  int64_t message_timestamp_after_max_ms = 3600 * 1000;
  bool cleanup_delete = true;
  bool cleanup_compact = false;
  double min_cleanable_dirty_ratio = 0.5;
  int64_t min_compaction_lag_ms = 0;
  int64_t max_compaction_lag_ms = INT64_MAX;
  int64_t delete_retention_ms = 24ll * 3600 * 1000;  // of tombstones
  int64_t producer_id_expiration_ms = 24 * 3600 * 1000;
  FlushPolicy flush = FlushPolicy::ack;
  bool system = false;                     // the node's own records: accepted even when the disk is nearly full
                                           // (LogSetOptions::free_bytes_floor)
  uint64_t system_bytes_max = UINT64_MAX;  // how much of them, until there is room again

  bool operator==(const LogConfig&) const = default;
};

}  // namespace weir::log
