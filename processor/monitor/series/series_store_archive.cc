// The store's copy on disk.
#include <algorithm>
#include <unordered_map>

#include "processor/monitor/series/series_store.h"

namespace weir::processor {

Status SeriesStore::load(const std::function<void()>& progressed) {
  std::unordered_map<uint64_t, Stored*> by_number;
  use_reserve(true);
  TRY(archive_->each_head([&](const SeriesArchive::Head& head) {
    const size_t brought = index_.bytes_to_add(head.labels), labels = head.labels.size();
    if (!accepts(head.labels) || label_bytes() + brought + cost_of(labels, 0) > with_reserve(limits_.bytes_max / 2))
      return count_cut(HistoryCut::labels_full, head.latest.count() > 0 ? head.latest.last_ms() : head.blocks.last_ms);
    Stored& series = create(head.labels, brought + cost_of(labels, kRecentMax));
    set_source(series, head.source);
    series.first_seen_ms = head.first_seen_ms;
    series.archived = head.blocks;
    series.latest = {head.blocks.last_ms, head.last_value};
    oldest_ms_ = std::min(oldest_ms_, archived_from_ms(series));
    by_number[head.blocks.number] = &series;
  }));
  TRY(archive_->each_block(std::max(kept_from_ms(), now_ms_ - kInMemoryMs), [&](uint64_t number, SampleBlock block) {
    progressed();
    const auto found = by_number.find(number);
    // A block that no head knows was written shortly before a crash: its samples come from the
    // topics again.
    if (found == by_number.end() || block.last_ms() > found->second->archived.last_ms) return;
    Stored& series = *found->second;
    if (block.last_ms() <= series.packed_to_ms) return;
    series.packed_to_ms = block.last_ms();
    add_block(series, std::move(block));
    keep_to_budget();
  }));
  use_reserve(false);
  std::vector<Sample> latest;
  return archive_->each_head([&](const SeriesArchive::Head& head) {
    Stored* found = find_series(head.labels);
    if (!found) return;
    Stored& series = *found;
    series.packed_to_ms = series.archived.last_ms;
    latest.clear();
    head.latest.read(kept_from_ms(), INT64_MAX, latest);
    for (const Sample& s : latest)
      if (s.time_ms > series.packed_to_ms) insert(series, s);
    series.stays_ahead = std::max(series.latest.time_ms, series.packed_to_ms) <= latest_ms_ + kFutureMs;
    series.changed = false;
    list(series, !is_stale(series.latest.value) && series.latest.time_ms >= now_ms_ - kQuietMs, series.latest.time_ms);
  });
}

Status SeriesStore::archive_series(Stored& series) {
  for (const SampleBlock& block : series.blocks)
    if (block.last_ms() > series.archived.last_ms) TRY(archive_->put_block(series.archived, block, now_ms_));
  SampleBlockWriter latest = series.open;
  for (const Sample& s : series.recent) latest.append(s);
  TRY(archive_->put_head({LabelIndex::labels_of(series.labels), series.source, latest.block(), series.archived,
                          series.latest.value, series.first_seen_ms}));
  series.changed = false;
  return {};
}

Result<bool> SeriesStore::save(size_t series_max) {
  if (!archive_) return false;
  for (; next_saved_ < by_id_.size(); ++next_saved_) {
    Stored* series = by_id_[next_saved_].get();
    if (!series || !series->changed) continue;
    if (series_max-- == 0) return true;
    if (Status written = archive_series(*series); !written) {
      next_saved_ = 0;  // a new round begins
      return written.error();
    }
  }
  next_saved_ = 0;
  keep_to_budget();
  TRY(trim_archive());
  return false;
}

Status SeriesStore::trim_archive() {
  if (!archive_) return {};
  TRY_ASSIGN(const int64_t last_ms, archive_->trim(earliest_ms_));
  count_cut(HistoryCut::disk_full, last_ms);
  return {};
}

/// Queries then read it from disk. If there is none, or it takes no more, its samples are lost.
void SeriesStore::evict_first_block(Stored& series) {
  const SampleBlock& block = series.blocks.front();
  if (!archive_) {
    count_cut(HistoryCut::samples_full, block.last_ms());
  } else if (block.last_ms() > series.archived.last_ms) {
    series.changed = true;
    if (!archive_->put_block(series.archived, block, now_ms_) || !trim_archive())
      count_cut(HistoryCut::disk_failed, block.last_ms());
  }
  drop_first_block(series);
}

/// INT64_MAX if the archive has no samples of the series, or only some that are too old.
int64_t SeriesStore::archived_from_ms(const Stored& series) const {
  if (series.archived.number == 0) return INT64_MAX;
  const int64_t from_ms = std::max({series.archived.first_ms, archive_->first_ms(), kept_from_ms()});
  return from_ms <= series.archived.last_ms ? from_ms : INT64_MAX;
}

Result<SeriesStore::Packed> SeriesStore::copy(SeriesId id, const SampleTimes& times, int64_t from_ms,
                                              size_t bytes_max) const {
  const Stored& series = *by_id_[id];
  Packed out;
  const auto add = [&](SampleBlock block) {
    out.bytes += sizeof(block) + block.bytes();
    out.blocks.push_back(std::move(block));
    out.more = out.bytes >= bytes_max;
    return !out.more;
  };
  if (archive_ && archive_status_) {
    SeriesArchive::Extent only_there = series.archived;
    if (!series.blocks.empty()) only_there.last_ms = std::min(only_there.last_ms, series.blocks.front().first_ms() - 1);
    const Status read = archive_->read(only_there, times, std::max(from_ms, kept_from_ms()), std::cref(add));
    if (read.code() == ErrorCode::corrupt_message) archive_status_ = read;
    TRY(read);
  }
  TRY(archive_status_);
  from_ms = std::max(from_ms, times.start_ms);
  const auto add_if_wanted = [&](const SampleBlock& block) {
    if (!out.more && block.overlaps(from_ms, times.end_ms) &&
        times.first_from(std::max(from_ms, block.first_ms())) <= block.last_ms())
      add(block);
  };
  std::ranges::for_each(series.blocks, add_if_wanted);
  add_if_wanted(series.open.block());
  if (out.more) return out;
  const auto first = std::ranges::find_if(series.recent, [&](Sample s) { return s.time_ms >= from_ms; });
  out.recent.assign(first,
                    std::find_if(first, series.recent.end(), [&](Sample s) { return s.time_ms > times.end_ms; }));
  return out;
}

void SeriesStore::abandon_archive() {
  archive_.reset();
  archive_status_ = {};
  for (const auto& series : by_id_)
    if (series) series->archived = {};
}

}  // namespace weir::processor
