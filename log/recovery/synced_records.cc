// What a start does about records that were written through (format.md §13).
#include <algorithm>

#include "base/text/diag.h"
#include "log/recovery/partition_recovery.h"

namespace weir::log {

Status PartitionRecovery::take_synced(const SyncedEnd& end) {
  Segment& s = contents_.active();
  const bool follows = !lost_ && s.base == end.place.segment_base;
  if (follows && s.size < end.place.position && modified_.contains(s.base)) TRY(read_synced(s, end));
  const bool whole = follows && s.size == end.place.position;
  if (whole) s.end = std::max(s.end, end.offset);  // a truncation may have ended among skipped offsets
  store_.set_written(contents_.end());
  journal_.set_end(contents_.end());
  log_.durable_ = contents_.end();
  if (!whole) {
    WEIR_ERROR(
        "{}: records from {} to {} are missing or damaged on the disk; they are lost unless another replica has them",
        log_.id_.tp.to_string(), contents_.end(), end.offset);
    // If earlier records are lost too, their epochs have left the log.
    also_lost({std::max(contents_.epochs.latest(), lost_.value_or(EpochEnd{}).epoch), end.offset});
    if (follows) TRY(keep_records(s.base, s.size));
  }
  taken_below_ = end.number + 1;
  move_log_start(end.log_start, end.number);
  return {};
}

Status PartitionRecovery::read_synced(Segment& s, const SyncedEnd& end) {
  const WallMillis now = host_.runtime().wall_now();
  // Nobody is likely to read them again soon, and pages that are new to the cache are expensive.
  const auto open = [&] { return open_past_cache(host_.runtime().disk(), files_.name_of(s)); };
  TRY_ASSIGN(s.file, with_descriptors(host_, open));
  const DamageScan scan{[&](BatchHeader b) { log_.add_batch(b, now); },
                        [&](const Damage& damage) { return take_damaged(s, damage); }};
  Status scanned = scan_past_damage(host_.runtime().disk(), s.file->id, {s.size, end.place.position, s.end, end.offset},
                                    scan);
  s.file.reset();
  s.written = s.size;
  replayed_ = true;
  return scanned;
}

Status PartitionRecovery::replay_synced(const StoredEntry& entry) {
  if (covers(entry)) return {};
  // The state is not the newest. The segments were set aside, so the records are read from there.
  const auto place = FilePlace::decode(entry.bytes);
  if (place && !strays_.path().empty()) {
    Status replayed;
    uint64_t restored = 0;
    const auto replay = [&](BatchHeader b, FilePos) {
      if (const Offset end = contents_.end(); b.base_offset() == end && b.end_offset() <= entry.offset)
        replayed = replay_records({EntryKind::records, entry.key, end, end, entry.number, b.bytes()}, restored);
      return replayed.ok();
    };
    const FilePos from = replayed_to_.segment_base == place->segment_base ? replayed_to_.position : 0;
    const std::string copy = strays_.path() + "/" + segment_file_name(place->segment_base, ".log");
    TRY(scan_sound_batches(host_.runtime().disk(), copy, from, place->position, replay));
    if (!replayed) return replayed.error();
    replayed_to_ = *place;
  }
  if (contents_.end() >= entry.offset) return {};
  if (!lost_)
    WEIR_ERROR("{}: records from {} on are missing or damaged on the disk", log_.id_.tp.to_string(), contents_.end());
  also_lost({contents_.epochs.latest(), entry.offset});
  return {};
}

}  // namespace weir::log
