#include <algorithm>
#include <array>
#include <utility>

#include "base/text/diag.h"
#include "log/le_fields.h"
#include "log/partition/partition_log_impl.h"
#include "log/segment/damage_scan.h"

namespace weir::log {
namespace {

constexpr Duration kSayCorruptEvery = std::chrono::minutes(1);
// These reads block the event loop.
constexpr uint64_t kLocateBytesMax = 64U << 20U, kSettleBytesMax = 256U << 20U;

/// Damage no longer matters once retention or a truncation has removed all records of the segment.
bool has_damaged_records(const Segment& segment, Offset log_start) {
  return segment.damaged && segment.records_end > std::max(log_start, segment.base);
}

/// The first offset of the batch that an index entry has at `pos`; its last one if its header is damaged.
Offset indexed_base(io::Disk& disk, const Segment& s, FilePos pos) {
  const Offset last = s.index.last_offset_below(pos + 1);
  std::array<uint8_t, BatchHeader::kSize> bytes{};
  const BatchHeader b(bytes.data());
  return disk.read_now(s.file->id, pos, bytes) && b.base_offset() == last - b.last_offset_delta() ? b.base_offset()
                                                                                                  : last;
}

}  // namespace

void PartitionLogImpl::set_listener(LogListener* listener) {
  listener_ = listener;
  // The start or the scrubber may have found it while the node was still waiting for its metadata.
  if (listener != nullptr && damaged()) tell_of_damage(Error(ErrorCode::corrupt_message, "scrubber"));
}

void PartitionLogImpl::tell_of_damage(const Error& why) {
  host_.runtime().defer([self = shared_from_this(), why] {
    if (self->listener_ != nullptr && self->damaged()) self->listener_->on_damaged(why);
  });
}

void PartitionLogImpl::note_damage(Segment& segment, FilePos at, const Error& why) {
  if (listener_ != nullptr && !damaged()) tell_of_damage(why);
  // Readers need the index to get past the damage, but doubt_index() may have dropped entries on the way here.
  if (!segment.damaged && segment.indexes_final && segment.size > 0) segment.indexes_loaded = false;
  had_damage_ = segment.damaged = true;
  note_changed();
  if (files_removed_) return;  // that was reported
  const MonoTime now = host_.runtime().now();
  if (now < corrupt_said_next_) return;  // every read of every consumer gets here
  corrupt_said_next_ = now + kSayCorruptEvery;
  WEIR_ERROR(
      "{}: {} is damaged on disk at byte {}: {}. The records there cannot be read from this node until they have been "
      "fetched from another replica, if there is one",
      id_.tp.to_string(), files_.name_of(segment), at, why.message());
}

bool PartitionLogImpl::locate_damage(Segment& s, Offset offset) {
  const auto holds_it = [&](const Stretch& known) { return known.holds(offset); };
  if (std::ranges::any_of(s.unreadable, holds_it) || !files_.load_indexes(s) || !files_.reopen(s)) return false;
  const Stretch part = s.stretch_around(offset);
  if (part.end_pos - part.pos > kLocateBytesMax) return false;
  bool passable = false;
  const auto on_damage = [&](const Damage& damage) {
    Stretch found = damage.stretch;
    // Where the damage reaches an end of the part, only the index tells its offsets.
    if (found.pos == part.pos && part.pos > 0) found.from = s.index.last_offset_below(part.pos + 1);
    if (found.end_pos == part.end_pos && part.end_pos < s.size)
      found.end = indexed_base(host_.runtime().disk(), s, part.end_pos);
    if (found.end_pos == s.written && s.written < s.size) return false;
    passable = (s.note_unreadable(found) && found.end <= offset) || passable;
    return true;
  };
  const DamageScan scan{[](BatchHeader) {}, on_damage, [this](Offset at) { return epoch_of(at); }, &s.index};
  return scan_past_damage(host_.runtime().disk(), s.file->id, part, scan) && passable;
}

void PartitionLogImpl::note_files_removed(const Error& why) {
  if (listener_ != nullptr) tell_of_damage(why);
  files_removed_ = true;
  abandoned_end_ = {latest_epoch(), contents_.end()};
  note_changed();
  store_.stop();  // last: this may complete a checkpoint, which stores the state
}

bool PartitionLogImpl::needs_repair(const SegmentPtr& segment) const {
  return contents_.has(segment) && has_damaged_records(*segment, contents_.start);
}

SegmentPtr PartitionLogImpl::first_damaged(std::span<const Offset> skip) const {
  if (!had_damage_) return nullptr;
  for (const SegmentPtr& s : contents_.segments) {
    const auto is_inside = [&](Offset offset) { return s->base <= offset && offset < s->end; };
    if (has_damaged_records(*s, contents_.start) && std::ranges::none_of(skip, is_inside)) return s;
  }
  return nullptr;
}

void PartitionLogImpl::suspect_producers(const Error& why) {
  WEIR_ERROR("{}: the state of producers and transactions cannot be rebuilt after a truncation: {}", id_.tp.to_string(),
             why.message());
  if (listener_ != nullptr) tell_of_damage(why);
  had_damage_ = producers_suspect_ = true;
}

void PartitionLogImpl::doubt_producers(ProducerDoubt doubt) {
  producer_doubt_ = std::max(producer_doubt_, doubt);
  doubted_end_ = contents_.end();
}

void PartitionLogImpl::settle_producers() {
  if (!doubts_producers() || files_removed_) return;
  uint64_t appended = 0;
  for (const SegmentPtr& s : contents_.segments) appended += s->base >= doubted_end_ ? s->size : 0;
  if (appended > kSettleBytesMax) {
    // An incomplete state is left to a start, or to a copy of the log.
    if (producer_doubt_ == ProducerDoubt::unchecked) producer_doubt_ = ProducerDoubt::none;
    return;
  }
  if (first_damaged()) return;
  const std::vector<AbortedTxnEntry> listed = contents_.aborted;
  const Offset from = load_snapshot(contents_.end()).value_or(0);
  std::erase_if(contents_.aborted, [&](const AbortedTxnEntry& e) { return e.last_offset >= from; });
  const Status rebuilt = rebuild_producers(contents_.end());
  contents_.producers.enter_era(latest_epoch());
  producer_doubt_ = rebuilt ? ProducerDoubt::none : ProducerDoubt::incomplete;
  // Transactions that were aborted meanwhile may be listed wrongly, also in the files.
  const auto same = [](const AbortedTxnEntry& a, const AbortedTxnEntry& b) {
    return a.producer_id == b.producer_id && a.first_offset == b.first_offset && a.last_offset == b.last_offset;
  };
  if (!std::ranges::equal(std::exchange(contents_.aborted, listed), listed, same) && rebuilt)
    aborted_list_suspect_ = true;
  note_changed();
}

std::vector<uint8_t> PartitionLogImpl::encode_damage() const {
  std::vector<uint8_t> cell;
  if (!damaged()) return cell;
  put(cell, static_cast<uint8_t>(producers_suspect_));
  for (const SegmentPtr& s : contents_.segments)
    if (has_damaged_records(*s, contents_.start)) put(cell, s->base);
  return cell;
}

void PartitionLogImpl::restore_damage(ConstBytes cell) {
  if (cell.empty()) return;
  had_damage_ = true;
  FieldReader fields{cell};
  producers_suspect_ = fields.take<uint8_t>() != 0 || producers_suspect_;
  while (fields.left.size() >= sizeof(Offset)) {
    const auto base = fields.take<Offset>();
    // The cell may be older than a truncation that emptied the segment: what is appended to it from now on is sound.
    for (const SegmentPtr& s : contents_.segments)
      if (s->base == base && s->records_end > base) s->damaged = true;
  }
}

}  // namespace weir::log
