#pragma once
#include <vector>

#include "base/util/bytes.h"
#include "base/util/types.h"

namespace weir::log {

/// How far a log was compacted, and when. Tombstones below a pass's end may go `delete.retention.ms` after it. Stored
/// in the cell `compacted/TOPIC-N` (format.md §9).
struct CompactionHistory {
  struct Pass {
    Offset end = 0;
    WallMillis at = 0;
  };
  std::vector<Pass> passes;  // both increase
  Offset purged_offset = 0;  // see PartitionLog::purged_offset()
  Offset begun_end = 0;      // see PartitionLog::compacting_offset(); not stored

  Offset end() const { return passes.empty() ? 0 : passes.back().end; }
  /// Forgets what lies above `log_end`. Returns whether there was anything.
  bool limit_to(Offset log_end);
  /// Passes after `limit` count as made at `now`. Returns whether there were any.
  bool limit_times(WallMillis limit, WallMillis now);
  /// Notes a pass. At most 16 are kept, which delays a tombstone by up to a seventh of `delete_retention_ms`.
  void add(Pass pass, int64_t delete_retention_ms);
  /// End of the newest pass that is at least `delete_retention_ms` old; 0 if there is none.
  Offset tombstones_below(WallMillis now, int64_t delete_retention_ms) const;
  std::vector<uint8_t> encode() const;
  static CompactionHistory decode(ConstBytes bytes);
};

}  // namespace weir::log
