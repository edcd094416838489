#pragma once
#include "tools/services/mirror/logs/log_cursor.h"

namespace weir::mirror {

/// Why one side may lack a record that the other has. The source may always have deleted its oldest ones.
struct Allowances {
  /// A record may be missing if both sides have the same last value for its key.
  bool compacted = false;
  /// Whether this cluster was right to delete a record of this time from the start of its log. Unset: never.
  std::function<bool(WallMillis)> expired{};
  /// Whether a tombstone of this time is too young to be removed. Unset: never.
  std::function<bool(WallMillis)> recent_tombstone{};
  /// Tombstones that were written here after the compared range may be gone, together with their keys.
  bool later_tombstones_expired = false;
  /// Both logs are read once more for each so many keys that only one side has.
  size_t keys_max = 500'000;
};

struct Difference {
  Offset offset = 0;
  std::string what;  // "the values differ"; it never quotes a record
};

struct Comparison {
  int64_t equal = 0;    // records
  int64_t removed = 0;  // from one side, as the allowances permit
  std::optional<Difference> first{};
};

/// What differs between two records apart from their offsets, or null.
const char* record_difference(const wire::RecordView& a, const wire::RecordView& b);

/// Compares the offsets [from, end), which both logs must have reached. They may grow and be cleaned meanwhile.
Result<Comparison> compare_logs(SideLog& source, SideLog& here, Offset from, Offset end, const Allowances& allowances);

}  // namespace weir::mirror
