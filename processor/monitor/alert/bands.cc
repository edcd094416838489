#include "processor/monitor/alert/bands.h"

#include <algorithm>
#include <map>

namespace weir::processor::alert {
namespace {

/// Each takes as long as an evaluation of the rule.
constexpr int64_t kPoints = 40;
constexpr size_t kSeriesMax = 20;

}  // namespace

Result<std::vector<Judgement>> judge_series(const Rule& rule, int64_t time_ms, int64_t interval_ms,
                                            Expressions& expressions) {
  std::vector<Judgement> out;
  TRY_ASSIGN(const std::vector<Series> present, expressions.evaluate(rule.expr, {time_ms, time_ms, 1}));
  if (present.empty()) return out;
  std::map<Labels, std::vector<Sample>> histories;
  for (const HistoryRange& r : history_of(rule.detector, interval_ms)) {
    TRY_ASSIGN(const std::vector<Series> part,
               expressions.evaluate(rule.expr, {time_ms + r.start_ms, time_ms + r.end_ms, r.step_ms}));
    for (const Series& s : part) {
      std::vector<Sample>& all = histories[s.labels];
      all.insert(all.end(), s.samples.begin(), s.samples.end());
    }
  }
  for (const Series& s : present) {
    std::vector<Sample>& samples = histories[s.labels];
    samples.push_back(s.samples.back());
    out.push_back({s.labels, s.samples.back().value, judge(rule.detector, samples)});
  }
  return out;
}

Result<std::vector<Band>> find_bands(const Rule& rule, int64_t start_ms, int64_t end_ms, int64_t interval_ms,
                                     Expressions& expressions) {
  std::map<Labels, Band> bands;
  const bool has_bands = !rule.records && rule.detector.kind != Detector::Kind::threshold &&
                         rule.detector.kind != Detector::Kind::absent;
  // At fixed times, so that the band does not tremble when the range moves on.
  const int64_t step = std::max(interval_ms, (end_ms - start_ms) / kPoints);
  std::vector<int64_t> times;
  for (int64_t time = (start_ms / step + 1) * step; time < end_ms; time += step) times.push_back(time);
  times.push_back(end_ms);
  for (int64_t time : has_bands ? times : std::vector<int64_t>()) {
    TRY_ASSIGN(const std::vector<Judgement> judged, judge_series(rule, time, interval_ms, expressions));
    for (const Judgement& j : judged) {
      if (j.verdict.ready < 1 || (bands.size() >= kSeriesMax && !bands.contains(j.labels))) continue;
      Band& band = bands[j.labels];
      band.labels = j.labels;
      band.points.push_back({time, j.verdict.low, j.verdict.high});
    }
  }
  std::vector<Band> out;
  for (auto& [labels, band] : bands) out.push_back(std::move(band));
  return out;
}

}  // namespace weir::processor::alert
