#include "tools/admin/backup/recorder.h"

#include <algorithm>
#include <utility>

#include "base/cluster/era.h"

namespace weir::backup {
namespace {

/// Each backup adds an extent to a partition that gets a trickle of records. Reading it again joins them.
bool is_scattered(const SavedPartition& saved) {
  uint64_t bytes = 0;
  for (const Extent& extent : saved.extents) bytes += extent.bytes;
  return std::min<uint64_t>(saved.increments, saved.extents.size()) > 64 + bytes / (256 << 10);
}

/// A restore begins a new era (log/format.md), and may give a topic its old id with other records.
bool may_continue(const SavedPartition& saved, const BackupPoint::Range& range) {
  return saved.end <= range.end && saved.leader_epoch <= range.leader_epoch &&
         era_of(saved.leader_epoch) == era_of(range.leader_epoch);
}

}  // namespace

std::string_view fingerprint_of(const wire::RecordBatchView& batch) {
  return as_string(batch.bytes().first(wire::batch_layout::kAttributes));
}

Recorder::Recorder(Repository& repository, Manifest base, size_t pack_bytes, const KnownDamage& damage)
    : repository_(repository),
      manifest_{.packs = std::move(base.packs), .partitions = std::move(base.partitions)},
      pack_bytes_(pack_bytes) {
  std::vector<bool> lost;
  for (const Blob& pack : manifest_.packs) {
    const Status found = damage.check(repository_, pack);
    if (!found) repository_.watcher().warn(found.error().detail + "; its partitions are read again");
    lost.push_back(!found);
  }
  forget_packs(lost);
  std::erase_if(manifest_.partitions, [](const auto& entry) { return is_scattered(entry.second); });
  for (auto& [tp, saved] : manifest_.partitions) ++saved.increments;
}

void Recorder::forget_packs(const std::vector<bool>& lost) {
  std::erase_if(manifest_.partitions, [&](const auto& entry) {
    return std::ranges::any_of(entry.second.extents, [&](const Extent& extent) { return lost[extent.pack]; });
  });
}

Status Recorder::aim_at(const BackupPoint& point) {
  TRY(write_pack());
  std::erase_if(manifest_.partitions, [&](const auto& entry) { return !point.partitions.contains(entry.first); });
  for (const auto& [tp, range] : point.partitions) {
    SavedPartition& saved = manifest_.partitions[tp];
    Reading& reading = readings_[tp];
    const Uuid& id = point.catalog.topics.at(tp.topic).id;
    if (!range.has_leader()) {
      if (saved.topic_id != id) saved = {id};
      reading = {.range = {saved.start, saved.end, saved.end, saved.leader_epoch}, .confirmed = true};
      continue;
    }
    reading.range = range;
    reading.confirmed = reading.confirmed && saved.leader_epoch == range.leader_epoch;
    saved.start = std::max(saved.start, range.start);
    std::erase_if(saved.extents, [&](const Extent& extent) { return extent.end <= saved.start; });
    if (std::exchange(saved.topic_id, id) != id || saved.extents.empty() || !may_continue(saved, range)) restart(tp);
    saved.leader_epoch = range.leader_epoch;
  }
  return {};
}

Status Recorder::forget(const std::string& topic) {
  TRY(write_pack());
  std::erase_if(manifest_.partitions, [&](const auto& entry) { return entry.first.topic == topic; });
  return {};
}

void Recorder::restart(const TopicPartition& tp) {
  SavedPartition& saved = manifest_.partitions.at(tp);
  Reading& reading = readings_.at(tp);
  saved = {saved.topic_id, reading.range.start, reading.range.start, reading.range.leader_epoch};
  reading.confirmed = true;
  reading.inherited = false;
  if (const auto dropped = open_.extract(tp)) open_bytes_ -= dropped.mapped().size();
}

std::optional<Offset> Recorder::next_fetch(const TopicPartition& tp) const {
  const SavedPartition& saved = manifest_.partitions.at(tp);
  const Reading& reading = readings_.at(tp);
  if (!reading.confirmed) return saved.extents.back().end - 1;
  return saved.end < reading.range.end ? std::optional(saved.end) : std::nullopt;
}

Result<bool> Recorder::take(const TopicPartition& tp, const Fetched& fetched) {
  SavedPartition& saved = manifest_.partitions.at(tp);
  Reading& reading = readings_.at(tp);
  const Offset compacted = std::max(fetched.compacted, fetched.purged);
  wire::BatchIterator batches(fetched.batches);
  auto batch = batches.next();
  if (!batch && batches.status()) return true;
  if (batch && !reading.confirmed) {
    if (fingerprint_of(*batch) != saved.last_batch || (reading.inherited && compacted > saved.compacted)) {
      restart(tp);
      return true;
    }
    reading.confirmed = true;
    reading.inherited = false;
    batch = batches.next();
  }
  // A tombstone or marker may be gone that belongs to a record which was read before.
  if (!saved.extents.empty() && fetched.purged > std::max(saved.end, saved.compacted)) {
    restart(tp);
    reading.range.end = saved.end;  // or this could repeat without end
    return false;
  }
  saved.compacted = saved.extents.empty() ? compacted : std::min(saved.compacted, compacted);

  for (; batch && batch->end_offset() <= reading.range.end && batch->crc_matches(); batch = batches.next()) {
    if (batch->end_offset() <= saved.end) continue;
    saved.end = batch->end_offset();
    std::string& open = open_[tp];
    if (open.empty()) saved.extents.push_back({.pack = manifest_.packs.size(), .base = batch->base_offset()});
    open += as_string(batch->bytes());
    open_bytes_ += batch->size_in_bytes();
    saved.last_batch = fingerprint_of(*batch);
    Extent& extent = saved.extents.back();
    extent.bytes = open.size();
    extent.end = saved.end;
    if (batch->max_timestamp() >= 0) extent.oldest_ms = std::min(extent.oldest_ms, batch->max_timestamp());
  }
  if (!batches.status() || (batch && !batch->crc_matches())) return ErrorCode::corrupt_message;
  if (batch) saved.end = reading.range.end;  // a gap may lie before the point
  if (open_bytes_ >= pack_bytes_) TRY(write_pack());
  // A value may have made way for one above the point, or for one that a restore would abort.
  return fetched.compacting <= reading.range.last_stable;
}

bool Recorder::pass_damage(const TopicPartition& tp) {
  Reading& reading = readings_.at(tp);
  reading.inherited = false;
  if (!std::exchange(reading.confirmed, true)) return true;
  reading.range.end = manifest_.partitions.at(tp).end;
  return false;
}

Status Recorder::write_pack() {
  if (open_.empty()) return {};
  std::string pack;
  pack.reserve(open_bytes_);
  for (const auto& [tp, batches] : open_) {
    manifest_.partitions.at(tp).extents.back().position = pack.size();
    pack += batches;
  }
  const Blob blob = Blob::of(pack);
  TRY(repository_.put(blob, pack));
  manifest_.packs.push_back(blob);
  open_.clear();
  open_bytes_ = 0;
  return {};
}

Result<bool> Recorder::repack() {
  TRY(write_pack());
  std::vector<std::vector<Extent*>> contents(manifest_.packs.size());
  for (auto& [tp, saved] : manifest_.partitions)
    for (Extent& extent : saved.extents) contents[extent.pack].push_back(&extent);
  std::vector<bool> lost(contents.size());
  for (size_t i = 0; i < contents.size(); ++i) {
    uint64_t used = 0;
    for (const Extent* extent : contents[i]) used += extent->bytes;
    if (used == 0 || 2 * used >= manifest_.packs[i].bytes) continue;
    const auto old = repository_.get(manifest_.packs[i]);
    if (!old) {
      if (!is_damage(old.code())) return old.error();
      repository_.watcher().warn(old.error().detail + "; its partitions are read again");
      note_damage(repository_, {manifest_.packs[i]});
      lost[i] = true;
      continue;
    }
    std::string pack;
    for (const Extent* extent : contents[i]) pack.append(*old, extent->position, extent->bytes);
    const Blob blob = Blob::of(pack);
    TRY(repository_.put(blob, pack));
    manifest_.packs[i] = blob;
    uint64_t position = 0;
    for (Extent* extent : contents[i]) extent->position = std::exchange(position, position + extent->bytes);
    TRY(repository_.advance("Repacking", i, std::ssize(contents), std::ssize(*old)));
  }
  forget_packs(lost);
  return std::count(lost.begin(), lost.end(), true) == 0;
}

Result<Manifest> Recorder::snapshot() {
  TRY(write_pack());
  Manifest out{.partitions = manifest_.partitions};
  std::vector<uint64_t> places;
  for (const PackContents& contents : contents_of_packs(manifest_)) {
    places.push_back(out.packs.size());
    if (!contents.empty()) out.packs.push_back(manifest_.packs[places.size() - 1]);
  }
  for (auto& [tp, saved] : out.partitions)
    for (Extent& extent : saved.extents) extent.pack = places[extent.pack];
  return out;
}

}  // namespace weir::backup
