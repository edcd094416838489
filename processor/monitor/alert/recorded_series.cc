#include "processor/monitor/alert/recorded_series.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <iterator>

#include <fmt/format.h>

#include "base/cluster/time_marks.h"
#include "processor/monitor/alert/alert_labels.h"
#include "processor/monitor/alert/sources.h"
#include "processor/monitor/series/series_overlay.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kRecordedSamplesKept = 16;
/// The labels of a series have a limit.
constexpr size_t kSourcesBytesMax = 1024;
/// A marker is kept for as long as the sample before it would count, in case the marker cannot be written.
constexpr int64_t kEndedSeriesKeptMs = 5 * 60'000;
/// The clock of the node that wrote a series may be ahead of ours.
constexpr int64_t kAdoptAheadMs = 30'000;

}  // namespace

RecordedSeries::Metric::iterator RecordedSeries::entry(Labels labels) {
  Metric& metric = metrics_[std::string(metric_name(labels))];
  return metric.try_emplace(std::move(labels)).first;
}

void RecordedSeries::add(Metric::iterator series, Sample sample) {
  Entry& e = series->second;
  if (!e.recent.empty() && e.recent.back().time_ms == sample.time_ms) e.recent.pop_back();
  if (e.recent.size() == kRecordedSamplesKept) e.recent.erase(e.recent.begin());
  if (e.recent.empty() || e.recent.back().time_ms < sample.time_ms) e.recent.push_back(sample);
  e.last_ms = std::max(e.last_ms, sample.time_ms);
  unwritten_.push_back({series->first, {sample}});
  if (!e.sources.empty())
    set_label(unwritten_.back().labels, kSourcesLabel, e.sources.size() > kSourcesBytesMax ? kAnySource : e.sources);
}

void RecordedSeries::release(Owner owner, Metric::iterator series, int64_t time_ms) {
  Entry& e = series->second;
  std::erase(e.owners, owner);
  if (e.owners.empty()) add(series, {std::max(time_ms, e.last_ms + 1), std::bit_cast<double>(kStaleBits)});
}

void RecordedSeries::update(Owner owner, std::vector<Series> series, int64_t time_ms, int64_t repeat_ms,
                            const std::string& sources) {
  std::vector<Metric::iterator> owned;
  ++updates_;
  for (Series& s : series) {
    const auto it = owned.emplace_back(entry(std::move(s.labels)));
    Entry& e = it->second;
    e.update = updates_;
    e.sources = e.recent.empty() ? sources : united_sources(e.sources, sources);
    if (std::ranges::count(e.owners, owner) == 0) e.owners.push_back(owner);
    const double value = s.samples.back().value;
    const bool repeats = repeat_ms > 0 && !e.recent.empty() && e.recent.back().value == value &&
                         e.recent.back().time_ms / repeat_ms == time_ms / repeat_ms;
    if (!repeats) add(it, {time_ms, value});
  }
  for (const auto it : owned_[owner]) {
    if (it->second.update == updates_) continue;
    // An evaluation that is made up for says nothing about a series that has later samples.
    time_ms > it->second.last_ms ? release(owner, it, time_ms) : owned.push_back(it);
  }
  owned_[owner] = std::move(owned);
}

void RecordedSeries::end(Owner owner, int64_t time_ms) {
  for (const auto it : owned_[owner]) release(owner, it, time_ms);
  owned_.erase(owner);
}

/// Whether the series has an owner, or has ended since that time.
bool RecordedSeries::knows(const Labels& labels, int64_t time_ms) const {
  const auto metric = metrics_.find(metric_name(labels));
  if (metric == metrics_.end()) return false;
  const auto it = metric->second.find(labels);
  return it != metric->second.end() && (!it->second.owners.empty() || it->second.last_ms >= time_ms);
}

void RecordedSeries::adopt(const std::vector<std::pair<Owner, SeriesPattern>>& owners, int64_t now,
                           Expressions& expressions) {
  struct Unknown {
    std::vector<std::pair<Labels, int64_t>> series;  // with the time of their last sample
    std::string sources;
  };
  std::map<std::pair<std::string, int64_t>, Unknown> unknown;  // by metric and offset
  for (const auto& [owner, pattern] : owners) {
    const std::string name(metric_name(pattern.labels));
    const auto [list, is_new] = unknown.try_emplace({name, pattern.offset_ms});
    if (!is_new) continue;
    const int64_t at = now - pattern.offset_ms + kAdoptAheadMs;
    (void)expressions.act_for(std::nullopt, "", false);  // the cluster lacks no right
    auto found = expressions.evaluate(fmt::format("timestamp({{__name__={}}})", quoted_text(name)), {at, at, 1});
    if (!found) continue;  // too many to read: they end as any series without samples does
    list->second.sources = expressions.sources();
    for (Series& s : *found) {
      set_label(s.labels, kMetricName, name);
      const int64_t last_ms = std::llround(s.samples.back().value * 1000);
      if (!knows(s.labels, last_ms)) list->second.series.emplace_back(std::move(s.labels), last_ms);
    }
  }
  for (const auto& [owner, pattern] : owners) {
    const Unknown& all = unknown[{std::string(metric_name(pattern.labels)), pattern.offset_ms}];
    for (const auto& [labels, last_ms] : all.series) {
      if ((last_ms + pattern.offset_ms) % pattern.interval_ms != 0 || !std::ranges::includes(labels, pattern.labels))
        continue;
      const auto it = entry(labels);
      if (std::ranges::count(it->second.owners, owner) > 0) continue;
      it->second.owners.push_back(owner);
      it->second.sources = united_sources(it->second.sources, all.sources);
      it->second.last_ms = std::max(it->second.last_ms, last_ms);
      owned_[owner].push_back(it);
    }
  }
}

void RecordedSeries::pull_back(int64_t now) {
  swept_ms_ = std::min(swept_ms_, now);
  for (auto& [name, metric] : metrics_)
    for (auto& [labels, e] : metric)
      if (weir::pull_back(e.last_ms, now)) std::erase_if(e.recent, [now](const Sample& s) { return s.time_ms > now; });
}

std::vector<Series> RecordedSeries::take_unwritten(int64_t now) {
  if (now - swept_ms_ >= kEndedSeriesKeptMs / 5) {
    swept_ms_ = now;
    for (auto& [name, metric] : metrics_) {
      std::erase_if(metric, [now](const auto& series) {
        return series.second.owners.empty() && series.second.last_ms < now - kEndedSeriesKeptMs;
      });
    }
    std::erase_if(metrics_, [](const auto& metric) { return metric.second.empty(); });
  }
  return std::exchange(unwritten_, {});
}

Result<std::vector<Series>> RecordedSeries::select(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                                   int64_t end_ms, const Filter& filter) const {
  std::vector<Series> out;
  auto [metric, end] = std::pair(metrics_.begin(), metrics_.end());
  for (const LabelMatcher& m : matchers)
    if (m.name == kMetricName && m.kind == LabelMatcher::Kind::equal)
      std::tie(metric, end) = metrics_.equal_range(m.value);
  if (metric == end) return out;
  TRY_ASSIGN(const Matchers wanted, Matchers::compile(matchers));
  for (; metric != end; ++metric) {
    for (const auto& [labels, e] : metric->second) {
      if (!wanted.match(labels)) continue;
      std::vector<Sample> samples;
      std::ranges::copy_if(e.recent, std::back_inserter(samples),
                           [=](const Sample& s) { return start_ms <= s.time_ms && s.time_ms <= end_ms; });
      if (!samples.empty() && (!filter || filter(e.sources, labels))) out.push_back({labels, std::move(samples)});
    }
  }
  return out;
}

Status RecordedSeries::Over::each(const std::vector<LabelMatcher>& matchers, const SampleTimes& times,
                                  size_t samples_max, const Take& take) const {
  TRY_ASSIGN(std::vector<Series> recent, recorded_.select(matchers, times.start_ms, times.end_ms, filter_));
  const auto each_stored = [&](const Take& stored) { return stored_.each(matchers, times, samples_max, stored); };
  return each_with(std::move(recent), true, each_stored, take);
}

Result<std::vector<Labels>> RecordedSeries::Over::find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                                       int64_t end_ms) const {
  TRY_ASSIGN(std::vector<Labels> out, stored_.find(matchers, start_ms, end_ms));
  TRY_ASSIGN(std::vector<Series> recent, recorded_.select(matchers, start_ms, end_ms, filter_));
  for (Series& s : recent) out.push_back(std::move(s.labels));
  std::ranges::sort(out);
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

}  // namespace weir::processor::alert
