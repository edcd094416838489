#include "processor/monitor/alert/detectors.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "processor/monitor/alert/templates.h"

namespace weir::processor::alert {
namespace {

constexpr int64_t kPoints = 120;   // of a history
constexpr size_t kPointsMin = 10;  // fewer say nothing about what is normal
constexpr int64_t kPeriods = 4;
constexpr int64_t kAround = 2;  // samples before and after the same time of an earlier period

/// A flat series has no deviation. Without a floor, its smallest change would be an anomaly.
double deviation_floor(double center) { return std::max(std::abs(center) * 0.01, 1e-9); }

double median(std::vector<double>& values) {
  auto middle = values.begin() + static_cast<std::ptrdiff_t>(values.size() / 2);
  std::nth_element(values.begin(), middle, values.end());
  if (values.size() % 2 == 1) return *middle;
  return (*middle + *std::max_element(values.begin(), middle)) / 2;
}

struct Normal {
  double center = 0, deviation = 0;
};

Normal robust(std::span<const Sample> history) {
  std::vector<double> values;
  for (const Sample& s : history) values.push_back(s.value);
  Normal b;
  b.center = median(values);
  for (double& v : values) v = std::abs(v - b.center);
  // 0.6745: the median deviation of a normal distribution is so much of its standard deviation.
  b.deviation = std::max(median(values) / 0.6745, deviation_floor(b.center));
  return b;
}

/// The moving average and deviation. They start from the median of all values, and do not learn from those outside the
/// band. So an outage stays one until it has lasted for most of the history, and what follows it is normal again.
Normal moving(std::span<const Sample> history, double limit) {
  const Normal start = robust(history);
  double mean = start.center, variance = start.deviation * start.deviation;
  const double weight = 2.0 / (static_cast<double>(history.size()) / 4 + 1);
  for (const Sample& s : history) {
    const double difference = s.value - mean;
    if (std::abs(difference) > limit * std::max(std::sqrt(variance), deviation_floor(mean))) continue;
    mean += weight * difference;
    variance = (1 - weight) * (variance + weight * difference * difference);
  }
  return {mean, std::max(std::sqrt(variance), deviation_floor(mean))};
}

std::string short_number(double v) { return go_number(std::strtod(fmt::format("{:.4g}", v).c_str(), nullptr)); }

void decide(const Detector& d, double value, const char* what, Verdict& v) {
  const bool above = value > v.high && d.side != Detector::Side::below;
  const bool below = value < v.low && d.side != Detector::Side::above;
  v.fires = above || below;
  if (v.fires)
    v.reason = fmt::format("{} is {} the band {} to {} ({} {})", short_number(value), above ? "above" : "below",
                           short_number(v.low), short_number(v.high), what, duration_text(d.over_ms));
}

}  // namespace

std::vector<HistoryRange> history_of(const Detector& d, int64_t interval_ms) {
  const int64_t step = std::max(interval_ms, d.over_ms / kPoints);
  std::vector<HistoryRange> out;
  switch (d.kind) {
    case Detector::Kind::threshold:
    case Detector::Kind::absent:
      break;
    case Detector::Kind::change:
      out.push_back({-d.over_ms, -d.over_ms, step});
      break;
    case Detector::Kind::ewma:
    case Detector::Kind::robust_z:
      out.push_back({-d.over_ms, -step, step});
      break;
    case Detector::Kind::seasonal:
      for (int64_t i = kPeriods; i > 0; --i)
        out.push_back({-i * d.over_ms - kAround * step, -i * d.over_ms + kAround * step, step});
      break;
  }
  return out;
}

int64_t history_needed_ms(const Detector& d) {
  if (d.kind == Detector::Kind::seasonal) return 2 * d.over_ms;
  return d.kind == Detector::Kind::ewma || d.kind == Detector::Kind::robust_z ? d.over_ms / 2 : d.over_ms;
}

Verdict judge(const Detector& d, std::span<const Sample> samples) {
  Verdict v;
  if (samples.empty()) return v;
  const double value = samples.back().value;
  const auto history = samples.first(samples.size() - 1);
  v.low = v.high = value;
  if (d.kind == Detector::Kind::change) {
    // From nothing, every change is infinite and says little.
    if (history.empty() || history[0].value == 0 || std::isnan(value)) return v;
    v.ready = 1;
    const double before = history[0].value, room = std::abs(before) * d.limit;
    v.low = before - room;
    v.high = before + room;
    decide(d, value, "change within", v);
    return v;
  }
  const bool seasonal = d.kind == Detector::Kind::seasonal;
  // Half the window, or two whole periods.
  const size_t needed = seasonal ? static_cast<size_t>(2 * (2 * kAround + 1))
                                 : std::max<size_t>(kPointsMin, kPoints / 2);
  const int64_t half = samples.back().time_ms - d.over_ms / 2;
  v.ready = std::min(1.0, static_cast<double>(history.size()) / static_cast<double>(needed));
  if (!seasonal && history.size() >= kPointsMin && history[0].time_ms <= half) v.ready = 1;
  if (v.ready < 1 || std::isnan(value)) return v;
  const Normal band = d.kind == Detector::Kind::ewma ? moving(history, d.limit) : robust(history);
  v.low = band.center - d.limit * band.deviation;
  v.high = band.center + d.limit * band.deviation;
  decide(d, value,
         seasonal                         ? "same time of earlier periods of"
         : d.kind == Detector::Kind::ewma ? "average of"
                                          : "median of",
         v);
  return v;
}

}  // namespace weir::processor::alert
