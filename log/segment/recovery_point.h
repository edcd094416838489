#pragma once
#include <memory>
#include <optional>
#include <vector>

#include "log/segment/epoch_cache.h"

namespace weir::log {

/// The fields of a Segment for which a start would have to read its first and last batches.
struct SegmentSummary {
  Offset records_end = 0;
  WallMillis first_timestamp = -1, max_timestamp = -1;
  Offset max_timestamp_offset = kNoOffset;
  uint64_t bytes_since_index_entry = 0;
  bool operator==(const SegmentSummary&) const = default;
};

/// An exact image of a log: it contains all of the log's journal entries numbered below `entry` and no others, and its
/// bytes are synced, in segment files whose names are durable.
struct RecoveryPoint {
  Offset offset = 0;  // the log end
  Offset segment_base = 0;
  uint64_t position = 0;
  uint64_t entry = 0;
  std::shared_ptr<const std::vector<EpochCache::Entry>> epochs;  // null: no epoch yet
  // How many entries of the segment's index files can be trusted after a crash, if they have this hash. The rest is
  // rebuilt.
  uint32_t index_entries = 0, time_entries = 0;
  uint64_t index_hash = 0;
  std::shared_ptr<const std::vector<uint8_t>> producers;  // of the segment, unless its .snapshot is synced
  std::optional<SegmentSummary> summary{};  // if the point is the end of the segment and has all of its index entries
  bool operator==(const RecoveryPoint&) const = default;
};

/// A checksum of the aborted transactions whose markers are in [from, end). `.txnindex` has none of its own.
struct AbortedDigest {
  Offset from = 0, end = 0;
  uint64_t hash = 0;
  bool operator==(const AbortedDigest&) const = default;
};

/// When the records [base, end) of a segment were appended.
struct SegmentTimes {
  Offset base = 0, end = 0;
  WallMillis created = 0, last_append = 0;
  bool operator==(const SegmentTimes&) const = default;
};

/// What the state (format.md §8) says about a log.
struct StoredLog {
  RecoveryPoint recovery;
  Offset log_start = 0;
  Offset high_watermark = 0;
  std::optional<AbortedDigest> aborted{};  // none: the recovery point covers no aborted transaction
  std::vector<SegmentTimes> times{};       // sorted by base
  bool operator==(const StoredLog&) const = default;
};

}  // namespace weir::log
