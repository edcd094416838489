#pragma once
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "log/batch.h"
#include "log/producers/producer_state.h"
#include "log/segment/damage_scan.h"
#include "log/segment/segment.h"

namespace weir::log {

/// Offsets may leap farther than a segment reaches (see PartitionLogImpl::roll()). A loss never takes as many.
inline constexpr Offset kLeap = Offset{1} << 30;

/// Whether records are missing at the end of a sealed segment whose last batch ends at `end`.
inline bool ends_early(const Segment& segment, Offset end) {
  return end < segment.records_end && segment.records_end - end <= kLeap;
}

/// Checks a segment batch by batch, and the index files of a sealed one against the batches. Pure.
class SegmentCheck {
 public:
  struct IndexFiles {
    std::vector<uint8_t> offsets, times;
    bool missing = false;
  };
  /// `segment` must outlive the check.
  SegmentCheck(const Segment& segment, IndexFiles files, uint32_t index_interval_bytes);

  /// The next batch of the file. `epoch`: the leader epoch at its offset, if the log knows it. Errors: corrupt_message
  /// if its CRC or epoch is wrong, or if its offsets do not continue the segment.
  Status add(BatchHeader batch, std::optional<LeaderEpoch> epoch);
  /// The same for a batch that has passed check_stored_batch().
  Status add_sound(BatchHeader batch, std::optional<LeaderEpoch> epoch);
  /// The file continues with `bytes` that cannot be read, and that stand for the offsets up to `end`.
  void add_unreadable(Offset end, uint64_t bytes) { seen_.added(end - 1, -1, bytes, interval_); }
  /// Call it after add(). `aborted`: the log's list, which comes from `.txnindex` files without a checksum, and has
  /// nothing below `log_start`. Errors: corrupt_message if the list contradicts the batches.
  Status check_transaction(BatchHeader batch, std::span<const AbortedTxnEntry> aborted, Offset log_start);
  /// After the last batch. Errors: corrupt_message if the segment should end elsewhere.
  Status end() const;
  FilePos position() const { return seen_.size; }

  /// Whether both index files are complete and have the right entries. Call after end().
  bool indexes_fit() const;
  /// The segment's indexes, made from its batches.
  Segment take_indexes();

 private:
  void compare_entries(BatchHeader batch);

  const Segment& segment_;
  IndexFiles files_;
  uint32_t interval_;
  Segment seen_;
  size_t offsets_at_ = 0, times_at_ = 0;  // the entries before these belong to batches that were seen
  FilePos last_entry_ = 0;
  size_t largest_batch_ = 0;
  bool entries_right_;
  struct Transactions {
    Offset last_marker = kNoOffset, first_batch = kNoOffset;  // the first after that marker
  };
  std::map<ProducerId, Transactions> producers_;
};

}  // namespace weir::log
