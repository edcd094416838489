// Samples that lie ahead because the clock has gone back. They would keep all new samples of their series out.
#include <algorithm>
#include <span>
#include <utility>

#include "base/cluster/time_marks.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor {
namespace {

/// A series with more history ahead of the clock proves the clock wrong, and stays as it is.
constexpr int64_t kSetAsideMsMax = 3'600'000;
constexpr size_t kSetAsideBytesMax = 64 << 10;

/// The time that the samples cover, without gaps of more than `gap_ms`.
int64_t covered_ms(std::span<const Sample> samples, int64_t gap_ms) {
  int64_t sum = 0;
  for (size_t i = 1; i < samples.size(); ++i) sum += std::min(samples[i].time_ms - samples[i - 1].time_ms, gap_ms);
  return sum;
}

}  // namespace

/// Call it before a sample of this time is judged.
void SeriesStore::make_way(Stored& series, int64_t time_ms) {
  if (!set_aside_.empty()) bring_back(series, time_ms);
  if (time_ms >= series.latest.time_ms || series.stays_ahead || lies_ahead(time_ms, latest_ms_)) return;
  const bool keeps_present_out = lies_ahead(series.packed_to_ms, latest_ms_) && !lies_ahead(now_ms_, time_ms);
  if (keeps_present_out || series.latest.time_ms > latest_ms_ + kFutureMs) series.stays_ahead = !set_aside(series);
}

/// Takes the samples that are later than the clock out of the series. False if it keeps them.
bool SeriesStore::set_aside(Stored& series) {
  const auto tail = tail_from(series, latest_ms_, kSetAsideBytesMax);
  if (!tail) return false;
  const auto ahead = std::ranges::upper_bound(*tail, latest_ms_, {}, &Sample::time_ms);
  if (ahead == tail->end() || covered_ms({ahead, tail->end()}, kQuietMs) > kSetAsideMsMax) return false;
  if (!replace_tail(series, tail->front().time_ms, {tail->begin(), ahead})) return false;

  SampleBlockWriter kept;
  for (const Sample& sample : std::span(ahead, tail->end())) kept.append(sample);
  samples_set_aside_ += kept.block().count();
  forget_set_aside(series.id);
  block_bytes_ += set_aside_.emplace(series.id, kept.finish()).first->second.bytes();
  return true;
}

/// If the series leaps over the samples that were set aside, they were right, and the clock was behind.
void SeriesStore::bring_back(Stored& series, int64_t time_ms) {
  const auto found = set_aside_.find(series.id);
  if (found == set_aside_.end() || time_ms <= found->second.last_ms()) return;
  std::vector<Sample> samples;
  if (series.latest.time_ms < time_ms - kQuietMs) found->second.read(series.latest.time_ms + 1, time_ms, samples);
  forget_set_aside(series.id);
  for (const Sample& sample : samples) insert(series, sample);
  list(series, series.live, series.listed_ms);
}

void SeriesStore::forget_set_aside(SeriesId id) {
  if (const auto gone = set_aside_.extract(id)) block_bytes_ -= gone.mapped().bytes();
}

}  // namespace weir::processor
