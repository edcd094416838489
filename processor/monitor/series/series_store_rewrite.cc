// Takes samples out of a series or puts them in between, even if they are compressed or on disk.
#include <algorithm>
#include <bit>
#include <utility>

#include "processor/monitor/series/series_store.h"

namespace weir::processor {

void SeriesStore::erase_samples(int64_t after_ms, int64_t until_ms) {
  const auto is_erased = [&](const Sample& sample) { return sample.time_ms > after_ms && sample.time_ms <= until_ms; };
  for (const auto& series : by_id_) {
    if (!series || series->source != source_ || series->latest.time_ms <= after_ms) continue;
    // A failure means that the archive is damaged. The series are then read from their topics again.
    auto tail = tail_from(*series, after_ms + 1, SIZE_MAX);
    if (!tail || std::ranges::none_of(*tail, is_erased)) continue;
    const int64_t first_ms = tail->front().time_ms;
    std::erase_if(*tail, is_erased);
    if (!replace_tail(*series, first_ms, *tail)) continue;
    if (series->latest.time_ms == INT64_MIN)
      remove(*series);
    else if (series->latest.time_ms <= after_ms)
      list(*series, false, series->latest.time_ms);
  }
}

SampleOutcome SeriesStore::insert_among_packed(Stored& series, Sample sample) {
  auto tail = tail_from(series, sample.time_ms, SIZE_MAX);
  if (!tail || tail->empty()) return SampleOutcome::too_old;
  const int64_t first_ms = tail->front().time_ms;
  std::erase_if(*tail, [&](const Sample& other) { return other.time_ms == sample.time_ms; });
  tail->insert(std::ranges::upper_bound(*tail, sample.time_ms, {}, &Sample::time_ms), sample);
  return replace_tail(series, first_ms, *tail) ? SampleOutcome::added : SampleOutcome::too_old;
}

/// The samples of all blocks that reach `from_ms`, and all that are not compressed. None if they cannot be read, or
/// take more than `bytes_max`.
std::optional<std::vector<Sample>> SeriesStore::tail_from(const Stored& series, int64_t from_ms,
                                                          size_t bytes_max) const {
  const auto packed = copy(series.id, {from_ms, INT64_MAX}, from_ms, bytes_max);
  if (!packed || packed->more) return std::nullopt;
  std::vector<Sample> tail;
  for (const SampleBlock& block : packed->blocks)
    block.read(tail.empty() ? block.first_ms() : tail.back().time_ms + 1, block.last_ms(), tail);
  tail.insert(tail.end(), series.recent.begin(), series.recent.end());
  return tail;
}

/// Puts `samples` in place of the tail that begins at `first_ms`.
Status SeriesStore::replace_tail(Stored& series, int64_t first_ms, std::span<const Sample> samples) {
  if (first_ms <= series.packed_to_ms) TRY(unpack_from(series, first_ms));
  series.recent.clear();
  series.latest = {series.packed_to_ms, std::bit_cast<double>(kStaleBits)};
  series.changed = true;
  for (const Sample& sample : samples) insert(series, sample);
  list(series, series.live, series.latest.time_ms);
  if (archive_) (void)archive_series(series);  // the next round of saving reports a failure
  return {};
}

/// Removes the blocks from the one that begins at `first_ms` on.
Status SeriesStore::unpack_from(Stored& series, int64_t first_ms) {
  if (archive_ && series.archived.last_ms >= first_ms) TRY(archive_->remove_blocks(series.archived, first_ms));
  block_bytes_ -= std::exchange(series.open, {}).block().bytes();
  while (!series.blocks.empty() && series.blocks.back().last_ms() >= first_ms) drop_last_block(series);
  series.packed_to_ms = std::max(series.archived.last_ms,
                                 series.blocks.empty() ? INT64_MIN : series.blocks.back().last_ms());
  return {};
}

}  // namespace weir::processor
