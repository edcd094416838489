#include "log/segment/segment_check.h"

#include <algorithm>

#include "base/util/check.h"
#include "log/log_config.h"
#include "log/txn_marker.h"

namespace weir::log {
namespace {

Error damage(std::string what) { return {ErrorCode::corrupt_message, "segment check", std::move(what)}; }

}  // namespace

SegmentCheck::SegmentCheck(const Segment& segment, IndexFiles files, uint32_t index_interval_bytes)
    : segment_(segment),
      files_(std::move(files)),
      interval_(index_interval_bytes),
      seen_(segment.base),
      entries_right_(!files_.missing) {}

Status SegmentCheck::add(BatchHeader batch, std::optional<LeaderEpoch> epoch) {
  TRY(check_stored_batch(batch));
  return add_sound(batch, epoch);
}

Status SegmentCheck::add_sound(BatchHeader batch, std::optional<LeaderEpoch> epoch) {
  // If the base offset is wrong, the batch overlaps one of its neighbours.
  TRY(check_place(batch, seen_.end, std::min(segment_.end, segment_.base + INT32_MAX + 1), epoch));
  compare_entries(batch);
  largest_batch_ = std::max(largest_batch_, batch.size());
  seen_.added(batch.last_offset(), batch.max_timestamp(), batch.size(), interval_);
  return {};
}

void SegmentCheck::compare_entries(BatchHeader batch) {
  const auto relative = static_cast<uint32_t>(batch.last_offset() - segment_.base);
  if (offsets_at_ + OffsetIndex::kEntrySize <= files_.offsets.size()) {
    const uint8_t* entry = files_.offsets.data() + offsets_at_;
    if (load_be<uint32_t>(entry + 4) == seen_.size) {
      entries_right_ = entries_right_ && load_be<uint32_t>(entry) == relative;
      offsets_at_ += OffsetIndex::kEntrySize;
      last_entry_ = seen_.size;
    }
  }
  if (times_at_ + TimeIndex::kEntrySize <= files_.times.size()) {
    const uint8_t* entry = files_.times.data() + times_at_;
    if (load_be<uint32_t>(entry + 8) == relative) {
      entries_right_ = entries_right_ && load_be<int64_t>(entry) == batch.max_timestamp() &&
                       batch.max_timestamp() > seen_.max_timestamp;
      times_at_ += TimeIndex::kEntrySize;
    }
  }
}

Status SegmentCheck::check_transaction(BatchHeader b, std::span<const AbortedTxnEntry> aborted, Offset log_start) {
  if (!b.is_transactional()) return {};
  const Offset offset = b.base_offset();
  Transactions& seen = producers_[b.producer_id()];
  if (!b.is_control()) {
    if (seen.first_batch == kNoOffset) seen.first_batch = offset;
    return {};
  }
  const auto [last_marker, first_batch] = std::exchange(seen, {offset});
  const std::optional<TxnMarker> marker = read_txn_marker(b);
  if (!marker || offset < log_start) return {};
  const auto entry = std::ranges::lower_bound(aborted, offset, {}, &AbortedTxnEntry::last_offset);
  const bool right = entry == aborted.end() || entry->last_offset != offset
                         ? marker->commit || first_batch < log_start
                         : !marker->commit && entry->producer_id == b.producer_id() &&
                               entry->first_offset > last_marker &&
                               (first_batch < log_start || entry->first_offset <= first_batch);
  if (right) return {};
  return Error(ErrorCode::corrupt_message, "segment check",
               "`.txnindex` is missing or wrong for the transaction that ends at offset " + std::to_string(offset));
}

Status SegmentCheck::end() const {
  CHECK(segment_.sealed, "a segment that still grows has no end to check", segment_.base);
  CHECK(seen_.size == segment_.size, "the check has not read the whole segment", seen_.size, segment_.size);
  if (!ends_early(segment_, seen_.records_end)) return {};
  return damage("the last batch ends at " + std::to_string(seen_.records_end) + " instead of " +
                std::to_string(segment_.records_end));
}

bool SegmentCheck::indexes_fit() const {
  // An entry that belongs to no batch stops the comparison, so the rest of the file is left.
  const bool all_seen = offsets_at_ == files_.offsets.size() && times_at_ == files_.times.size();
  // Otherwise the file was cut off. A start that rebuilds an index does not know `index.interval.bytes` yet.
  const uint64_t interval = std::max(interval_, LogConfig().index_interval_bytes);
  const bool enough = seen_.size - last_entry_ <= interval + 2 * largest_batch_;
  const bool newest = files_.times.size() >= TimeIndex::kEntrySize
                          ? load_be<int64_t>(files_.times.data() + files_.times.size() - TimeIndex::kEntrySize) ==
                                seen_.max_timestamp
                          : seen_.max_timestamp < 0;
  return entries_right_ && all_seen && enough && newest;
}

Segment SegmentCheck::take_indexes() {
  seen_.seal();
  return std::move(seen_);
}

}  // namespace weir::log
