#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "base/util/types.h"
#include "log/partition_log.h"

namespace weir::log {

/// Where each leader epoch of a log begins (KIP-101). Pure; one per partition. Invariant: epochs and start offsets are
/// both strictly increasing.
class EpochCache {
 public:
  struct Entry {
    LeaderEpoch epoch = kNoLeaderEpoch;
    Offset start = 0;
    bool operator==(const Entry&) const = default;
  };

  /// Records of `epoch` begin at `start`. Drops other epochs that begin there or later, as they have no records; does
  /// not add an epoch at or below the latest. Returns whether anything changed.
  bool assign(LeaderEpoch epoch, Offset start);
  /// The log now ends at `end`: drops epochs that begin at or above it.
  void truncate_to(Offset end);
  /// The log now begins at `start`, and so does the epoch that covers it. Older epochs are dropped.
  void advance_start(Offset start);
  void clear() { entries_.clear(); }

  LeaderEpoch latest() const { return entries_.empty() ? kNoLeaderEpoch : entries_.back().epoch; }
  std::optional<LeaderEpoch> epoch_of(Offset offset) const;
  EpochEnd end_of(LeaderEpoch epoch, Offset log_end) const;
  const std::vector<Entry>& entries() const { return entries_; }

  /// Replaces all entries. False, and unchanged, if epochs or start offsets do not increase.
  bool restore(std::vector<Entry> entries);

  /// Kafka's `leader-epoch-checkpoint`: version, count, "epoch start" lines.
  std::string to_text() const;
  void check_invariants() const;

 private:
  std::vector<Entry> entries_;
};

}  // namespace weir::log
