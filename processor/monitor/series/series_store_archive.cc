// The store's copy on disk.
#include <algorithm>
#include <unordered_map>

#include "processor/monitor/series/series_store.h"

namespace weir::processor {
namespace {

struct KeyHash {
  size_t operator()(const SeriesArchive::SeriesKey& key) const { return key.low; }
};

}  // namespace

Status SeriesStore::load(const std::function<void()>& progressed) {
  using Key = SeriesArchive::SeriesKey;
  std::unordered_map<Key, Stored*, KeyHash> by_key;
  TRY(archive_->each_head([&](const Key& key, const SeriesArchive::Head& head) {
    const size_t brought = index_.bytes_to_add(head.labels), labels = head.labels.size();
    if (!accepts(head.labels) || label_bytes() + brought + cost_of(labels, 0) > limits_.bytes_max / 2)
      return count_cut(HistoryCut::labels_full, head.latest.count() > 0 ? head.latest.last_ms() : now_ms_);
    Stored& series = create(head.labels, brought + cost_of(labels, kRecentMax));
    series.source = head.source;
    by_key[key] = &series;
  }));
  TRY(archive_->each_block([&](const Key& key, SampleBlock block) {
    progressed();
    const auto found = by_key.find(key);
    // A block of a series without a head was written shortly before a crash: its samples come from the topics again.
    if (found == by_key.end() || block.last_ms() < now_ms_ - limits_.retention_ms) return;
    Stored& series = *found->second;
    if (block.first_ms() <= series.packed_to_ms) return;
    series.packed_to_ms = block.last_ms();
    series.latest = {block.last_ms(), std::bit_cast<double>(kStaleBits)};  // its value is not at hand
    const auto bytes = static_cast<uint32_t>(block.bytes());
    add_block(series, {std::move(block), bytes});
    keep_to_budget();
  }));
  std::vector<Sample> latest;
  return archive_->each_head([&](const Key& key, const SeriesArchive::Head& head) {
    const auto found = by_key.find(key);
    if (found == by_key.end()) return;
    Stored& series = *found->second;
    latest.clear();
    head.latest.read(now_ms_ - limits_.retention_ms, INT64_MAX, latest);
    for (const Sample& s : latest)
      if (s.time_ms > series.packed_to_ms) insert(series, s);
    series.changed = false;
    list(series, !is_stale(series.latest.value) && series.latest.time_ms >= now_ms_ - kQuietMs, series.latest.time_ms);
  });
}

Status SeriesStore::archive_block(const Labels& labels, Block& block) {
  TRY(archive_->put_block(SeriesArchive::key_of(labels), block.samples));
  block.disk_bytes = static_cast<uint32_t>(block.samples.bytes());
  disk_bytes_ += block.disk_bytes;
  return {};
}

Status SeriesStore::archive_series(Stored& series) {
  const Labels labels = LabelIndex::labels_of(series.labels);
  for (Block& b : series.blocks)
    if (b.disk_bytes == 0 && b.samples.loaded()) TRY(archive_block(labels, b));
  SampleBlockWriter latest = series.open;
  for (const Sample& s : series.recent) latest.append(s);
  TRY(archive_->put_head(SeriesArchive::key_of(labels), {labels, series.source, latest.block()}));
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
  int64_t first_ms = now_ms_ - limits_.retention_ms;
  for (const auto& series : by_id_)
    if (series && !series->blocks.empty()) first_ms = std::min(first_ms, series->blocks.front().samples.first_ms());
  TRY(archive_->remove_before(first_ms));
  return false;
}

/// Frees the samples of the oldest blocks, which queries then read from disk. Frees a tenth of the memory at once,
/// because finding them takes a look at all series. If the disk takes no more, their samples are lost.
void SeriesStore::free_samples() {
  struct Loaded {
    int64_t last_ms;
    const Stored* series;
    Block* block;
  };
  std::vector<Loaded> all;
  for (const auto& series : by_id_) {
    if (!series) continue;
    for (Block& b : series->blocks)
      if (b.samples.loaded()) all.push_back({b.samples.last_ms(), series.get(), &b});
  }
  std::sort(all.begin(), all.end(), [](const Loaded& a, const Loaded& b) { return a.last_ms < b.last_ms; });
  for (const Loaded& l : all) {
    if (bytes() <= limits_.bytes_max / 10 * 9) return;
    if (l.block->disk_bytes == 0 && !archive_block(LabelIndex::labels_of(l.series->labels), *l.block))
      count_cut(HistoryCut::disk_failed, l.last_ms);
    block_bytes_ -= l.block->samples.bytes();
    l.block->samples.unload();
  }
}

Status SeriesStore::copy(SeriesId id, int64_t start_ms, int64_t end_ms, Packed& out) const {
  const Stored& series = *by_id_[id];
  for (const Block& b : series.blocks) {
    if (!b.samples.overlaps(start_ms, end_ms)) continue;
    if (b.samples.loaded()) {
      out.blocks.push_back(b.samples);
    } else if (b.disk_bytes > 0 && archive_ && archive_status_) {
      auto found = archive_->block(SeriesArchive::key_of(LabelIndex::labels_of(series.labels)), b.samples.first_ms());
      if (!found) return archive_status_ = found.error();
      out.blocks.push_back(std::move(*found));
    }
  }
  if (series.open.block().overlaps(start_ms, end_ms)) out.blocks.push_back(series.open.block());
  const auto first = std::find_if(series.recent.begin(), series.recent.end(),
                                  [&](Sample s) { return s.time_ms >= start_ms; });
  out.recent.assign(first, std::find_if(first, series.recent.end(), [&](Sample s) { return s.time_ms > end_ms; }));
  return archive_status_;
}

void SeriesStore::abandon_archive() {
  archive_.reset();
  archive_status_ = {};
  for (const auto& series : by_id_)
    if (series)
      for (Block& b : series->blocks) b.disk_bytes = 0;
  disk_bytes_ = 0;
}

}  // namespace weir::processor
