#pragma once
#include <vector>

#include "log/partition_log.h"

namespace weir::replication {

/// Decides which segments of a tiered partition leave a replica's disk. Pure.
struct LocalRetention {
  int64_t ms = -1, bytes = -1;  // -1: no limit
  bool is_nearly_full = false;  // the disk; a quarter of the log then goes, whatever the limits
  bool keeps_last = false;      // a mirror compares its last records with the source
  uint64_t segment_bytes_min = 0;
  WallMillis now = 0;  // a time that has surely come

  using Segments = std::vector<log::SegmentInfo>;
  /// Whether the newest segment is to end, so that it can go in its turn.
  bool ends_newest(const Segments& segments) const;
  /// The base of the first segment that is to stay. The newest always does.
  Offset due_below(const Segments& segments) const;
  /// The same, but nothing goes that the tier does not have.
  Offset deletable_below(const Segments& segments, Offset tier_end) const;
};

}  // namespace weir::replication
