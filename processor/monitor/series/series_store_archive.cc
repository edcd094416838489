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

Status SeriesStore::load() {
  using Key = SeriesArchive::SeriesKey;
  std::unordered_map<Key, Stored*, KeyHash> by_key;
  TRY(archive_->each_head([&](const Key& key, const SeriesArchive::Head& head) {
    Entry* entry = accepts(head.labels) ? create(head.labels, SIZE_MAX) : nullptr;
    if (!entry) return;
    entry->second.source = head.source;
    by_key[key] = &entry->second;
  }));
  TRY(archive_->each_block([&](const Key& key, SampleBlock block) {
    const auto found = by_key.find(key);
    // A block of a series without a head was written shortly before a crash: its samples come from the topics again.
    if (found == by_key.end() || block.last_ms() < now_ms_ - limits_.retention_ms) return;
    Stored& series = *found->second;
    if (block.first_ms() <= series.packed_to_ms) return;
    series.packed_to_ms = block.last_ms();
    const auto bytes = static_cast<uint32_t>(block.bytes());
    add_block(series, {std::move(block), bytes});
    keep_to_budget();
  }));
  std::vector<Sample> latest;
  TRY(archive_->each_head([&](const Key& key, const SeriesArchive::Head& head) {
    const auto found = by_key.find(key);
    if (found == by_key.end()) return;
    latest.clear();
    head.latest.read(now_ms_ - limits_.retention_ms, INT64_MAX, latest);
    for (const Sample& s : latest) store(*found->second, s);
    found->second->changed = false;
  }));
  return {};
}

Status SeriesStore::archive_block(const Labels& labels, Block& block) {
  TRY(archive_->put_block(SeriesArchive::key_of(labels), block.samples));
  block.disk_bytes = static_cast<uint32_t>(block.samples.bytes());
  disk_bytes_ += block.disk_bytes;
  return {};
}

Status SeriesStore::archive_series(Entry& entry) {
  auto& [labels, series] = entry;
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
    Entry* entry = by_id_[next_saved_];
    if (!entry || !entry->second.changed) continue;
    if (series_max-- == 0) return true;
    if (Status written = archive_series(*entry); !written) {
      next_saved_ = 0;  // a new round begins
      return written.error();
    }
  }
  next_saved_ = 0;
  keep_to_budget();
  int64_t first_ms = now_ms_ - limits_.retention_ms;
  for (const Entry* entry : by_id_)
    if (entry && !entry->second.blocks.empty())
      first_ms = std::min(first_ms, entry->second.blocks.front().samples.first_ms());
  TRY(archive_->remove_before(first_ms));
  return false;
}

/// Frees the samples of the oldest blocks, which queries then read from disk. Frees a tenth of the memory at once,
/// because finding them takes a look at all series. If the disk takes no more, their samples are lost.
void SeriesStore::free_samples() {
  struct Loaded {
    int64_t last_ms;
    const Labels* labels;
    Block* block;
  };
  std::vector<Loaded> all;
  for (Entry* entry : by_id_) {
    if (!entry) continue;
    for (Block& b : entry->second.blocks)
      if (b.samples.loaded()) all.push_back({b.samples.last_ms(), &entry->first, &b});
  }
  std::sort(all.begin(), all.end(), [](const Loaded& a, const Loaded& b) { return a.last_ms < b.last_ms; });
  for (const Loaded& l : all) {
    if (bytes_ <= limits_.bytes_max / 10 * 9) return;
    if (l.block->disk_bytes == 0) (void)archive_block(*l.labels, *l.block);
    bytes_ -= l.block->samples.bytes();
    l.block->samples.unload();
  }
}

/// Appends the samples of a block within the time, wherever they are.
void SeriesStore::read_block(const Entry& entry, const Block& block, int64_t start_ms, int64_t end_ms,
                             std::vector<Sample>& out) const {
  if (block.samples.loaded()) return block.samples.read(start_ms, end_ms, out);
  const bool wanted = block.samples.last_ms() >= start_ms && block.samples.first_ms() <= end_ms;
  if (!wanted || block.disk_bytes == 0 || !archive_) return;
  const auto found = archive_->block(SeriesArchive::key_of(entry.first), block.samples.first_ms());
  if (found)
    found->read(start_ms, end_ms, out);
  else if (archive_status_)
    archive_status_ = found.error();
}

void SeriesStore::abandon_archive() {
  archive_.reset();
  archive_status_ = {};
  for (Entry* entry : by_id_)
    if (entry)
      for (Block& b : entry->second.blocks) b.disk_bytes = 0;
  disk_bytes_ = 0;
}

}  // namespace weir::processor
