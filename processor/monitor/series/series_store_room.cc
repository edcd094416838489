// Which series the store has room for.
#include <algorithm>

#include "processor/monitor/series/series_store.h"

namespace weir::processor {

/// `recent`: how many uncompressed samples it has space for.
size_t SeriesStore::cost_of(size_t labels, size_t recent) {
  constexpr size_t kInTables = 256;  // its entries in the tables of the store, and the allocator's headers
  return sizeof(Stored) + kInTables + labels * LabelIndex::kBytesPerRef + recent * sizeof(Sample);
}

SeriesStore::Stored* SeriesStore::find_series(const Labels& labels) const {
  for (auto [same, end] = by_hash_.equal_range(hash_labels(labels)); same != end; ++same)
    if (LabelIndex::equal(same->second->labels, labels)) return same->second;
  return nullptr;
}

/// Null if there is no room.
SeriesStore::Stored* SeriesStore::create_live(const Labels& labels, int64_t time_ms, size_t metric_series_max) {
  const size_t share = index_.bytes_to_add(labels) + cost_of(labels.size(), kRecentMax);
  if (!has_place(metric_name(labels), share, metric_series_max) || !free_label_bytes(share, nullptr)) return nullptr;
  Stored& series = create(labels, share);
  list(series, true, time_ms);
  keep_to_budget();
  return &series;
}

/// The series has no samples, and is listed as ended.
SeriesStore::Stored& SeriesStore::create(const Labels& labels, size_t share) {
  if (free_ids_.empty()) {
    by_id_.emplace_back();
    free_ids_.push_back(static_cast<SeriesId>(by_id_.size() - 1));
  }
  Stored& series = *(by_id_[free_ids_.back()] = std::make_unique<Stored>());
  series.id = free_ids_.back();
  free_ids_.pop_back();
  series.share = static_cast<uint32_t>(share);
  series.serial = created_++;
  series.source = source_;
  ++series_of_source_[source_];
  series.hash = hash_labels(labels);
  index_.add(series.id, labels, series.labels);
  by_hash_.emplace(series.hash, &series);
  list(series, false, INT64_MIN);
  return series;
}

bool SeriesStore::revive(Stored& series, int64_t time_ms, size_t metric_series_max) {
  if (!has_place(LabelIndex::value_of(series.labels, kMetricName), series.share, metric_series_max) ||
      !free_label_bytes(kRecentMax * sizeof(Sample), &series))
    return false;
  list(series, true, time_ms);
  keep_to_budget();
  return true;
}

/// Whether the limits allow one more live series. A program that labels its metric with ids must leave room for the
/// metrics of others.
bool SeriesStore::has_place(std::string_view metric, size_t share, size_t metric_series_max) {
  const MetricUsage none;
  const auto usage = [&]() -> const MetricUsage& {
    const auto found = metrics_.find(metric);
    return found == metrics_.end() ? none : found->second;
  };
  const auto fits = [&](const MetricUsage& same) {
    return live_.size() < with_reserve(limits_.series_max) && same.series < with_reserve(limits_.series_max / 2) &&
           same.bytes + share <= with_reserve(limits_.bytes_max / 4);
  };
  // Here, series end only with a sweep. Otherwise a job that reads history would make a series of each row.
  const std::map<uint64_t, size_t>& by_source = usage().series_by_source;
  if (const auto own = by_source.find(source_); own != by_source.end() && own->second >= metric_series_max) {
    full_columns_.insert(source_);
    return false;
  }
  if (!fits(usage())) end_quiet(now_ms_ - kQuietMs);
  return fits(usage());
}

SeriesRoom SeriesStore::room() const {
  const auto part = [this](const MetricUsage& live, size_t divisor) {
    const size_t fit = live.bytes == 0 ? SIZE_MAX : limits_.bytes_max / 2 / (live.bytes / live.series);
    return SeriesRoom::Part{live.series, std::max<size_t>(std::min(limits_.series_max, fit) / divisor, 1)};
  };
  SeriesRoom out;
  MetricUsage all;
  for (const auto& [name, live] : metrics_) {
    all = {all.series + live.series, all.bytes + live.bytes};
    const SeriesRoom::Part own = part(live, 2);
    if (own.used * out.fullest_metric.limit > out.fullest_metric.used * own.limit) {
      out.fullest_metric = own;
      out.metric = name;
    }
  }
  out.all = part(all, 1);
  return out;
}

/// Removes the series that ended first, except `keep`, until labels may take `bytes` more. False if that is not enough.
bool SeriesStore::free_label_bytes(size_t bytes, const Stored* keep) {
  const size_t bytes_max = with_reserve(std::min(limits_.bytes_max / 2, spare_label_bytes_));
  while (label_bytes() + bytes > bytes_max) {
    end_quiet(now_ms_ - kQuietMs);
    Stored* first = first_to_give_way(keep);
    if (first == nullptr) return false;
    if (label_bytes() + bytes <= bytes_max) break;
    count_cut(HistoryCut::labels_full, first->latest.time_ms);
    remove(*first);
  }
  return true;
}

/// The series that ended first. Those of a topic with few series do not give way to a topic with more: the series of a
/// job with hourly windows have ended most of the time, and another job's keys would push them out.
SeriesStore::Stored* SeriesStore::first_to_give_way(const Stored* keep) const {
  constexpr size_t kFewSeries = 1000;
  const auto count_of = [this](uint64_t source) {
    const auto found = series_of_source_.find(source);
    return found == series_of_source_.end() ? 0 : found->second;
  };
  const size_t protected_below = std::min(kFewSeries, count_of(source_));
  for (const auto& [time_ms, id] : ended_)
    if (Stored* series = by_id_[id].get(); series != keep && count_of(series->source) >= protected_below) return series;
  return nullptr;
}

void SeriesStore::set_source(Stored& series, uint64_t source) {
  --series_of_source_[std::exchange(series.source, source)];
  ++series_of_source_[source];
}

/// Ends the series whose latest sample is earlier.
void SeriesStore::end_quiet(int64_t before_ms) {
  while (!live_.empty() && live_.begin()->first < before_ms) {
    Stored& s = *by_id_[live_.begin()->second];
    list(s, s.latest.time_ms >= before_ms, std::max(s.listed_ms, s.latest.time_ms));
  }
}

/// Enters the series anew among the live or the ended ones, with the memory that it takes now.
void SeriesStore::list(Stored& series, bool live, int64_t time_ms) {
  live ? series.recent.reserve(kRecentMax) : series.recent.shrink_to_fit();
  if (!live && series.alias != Alias()) aliases_.erase(std::exchange(series.alias, {}));
  changes_ += live != series.live;
  unlist(series);
  MetricUsage* metric = live ? &metrics_[std::string(LabelIndex::value_of(series.labels, kMetricName))] : nullptr;
  (live ? live_ : ended_).emplace(time_ms, series.id);
  if (metric) {
    ++metric->series_by_source[series.source];
    ++metric->series;
    metric->bytes += series.share;
    metric->first_seen_ms = std::min(metric->first_seen_ms, series.first_seen_ms);
  }
  series.live = live;
  series.listed_ms = time_ms;
  series.cost = static_cast<uint32_t>(cost_of(series.labels.size(), series.recent.capacity()));
  series_bytes_ += series.cost;
}

void SeriesStore::unlist(Stored& series) {
  series_bytes_ -= std::exchange(series.cost, 0);
  (series.live ? live_ : ended_).erase({series.listed_ms, series.id});
  if (!std::exchange(series.live, false)) return;
  const auto metric = metrics_.find(LabelIndex::value_of(series.labels, kMetricName));
  metric->second.bytes -= series.share;
  --metric->second.series_by_source[series.source];
  if (--metric->second.series == 0) metrics_.erase(metric);
}

void SeriesStore::note_first_sample(Stored& series) {
  const uint64_t admitted_from = series.source;
  set_source(series, source_);
  series.first_seen_ms = arrived_ms_;
  const auto found = metrics_.find(LabelIndex::value_of(series.labels, kMetricName));
  if (found == metrics_.end()) return;
  MetricUsage& metric = found->second;
  metric.first_seen_ms = std::min(metric.first_seen_ms, arrived_ms_);
  series.first_seen_ms = metric.first_seen_ms;
  if (!series.live) return;
  ++metric.series_by_source[source_];
  --metric.series_by_source[admitted_from];
}

void SeriesStore::remove(Stored& series) {
  const SeriesId id = series.id;
  if (--series_of_source_[series.source] == 0) series_of_source_.erase(series.source);
  if (archive_) (void)archive_->remove_head(LabelIndex::labels_of(series.labels));
  while (!series.blocks.empty()) drop_first_block(series);
  block_bytes_ -= series.open.block().bytes();
  forget_set_aside(id);
  unlist(series);
  aliases_.erase(series.alias);
  const auto [same, end] = by_hash_.equal_range(series.hash);
  if (const auto own = std::find_if(same, end, [&](const auto& s) { return s.second == &series; }); own != end)
    by_hash_.erase(own);
  index_.remove(id, series.labels);
  by_id_[id].reset();
  free_ids_.push_back(id);
  ++changes_;
}

}  // namespace weir::processor
