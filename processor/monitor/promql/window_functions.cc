#include <algorithm>
#include <cmath>
#include <utility>

#include "processor/monitor/promql/exact_sum.h"
#include "processor/monitor/promql/functions.h"
#include "processor/monitor/promql/quantile.h"

/// Functions over a range vector.
namespace weir::processor::promql {

namespace {

/// The change over the whole range, estimated from the samples inside of it. The series is taken to continue to the
/// ends of the range if the first and the last sample are about as close to them as samples are to each other,
/// otherwise for half that distance. A counter does not continue to below zero. The result is
/// divided by `divisor`.
double change(const Window& w, bool counter, double divisor = 1) {
  if (w.samples.size() < 2) return kAbsent;
  const Sample &first = w.samples.front(), &last = w.samples.back();
  double change = last.value - first.value;
  for (double before : w.before_resets) change += before;

  double sampled_s = static_cast<double>(last.time_ms - first.time_ms) / 1000;
  double distance_s = sampled_s / static_cast<double>(w.samples.size() - 1);
  const auto continued_s = [&](int64_t gap_ms) {
    const double gap_s = static_cast<double>(gap_ms) / 1000;
    return gap_s < distance_s * 1.1 ? gap_s : distance_s / 2;
  };
  double to_start_s = continued_s(first.time_ms - w.start_ms);
  if (counter && change > 0 && first.value >= 0) to_start_s = std::min(to_start_s, sampled_s * (first.value / change));
  return change * ((sampled_s + to_start_s + continued_s(w.end_ms - last.time_ms)) / sampled_s / divisor);
}

double rate(const Window& w) { return change(w, true, static_cast<double>(w.end_ms - w.start_ms) / 1000); }

double last_change(const Window& w, bool counter) {
  if (w.samples.size() < 2) return kAbsent;
  const Sample &last = w.samples.back(), &before = w.samples[w.samples.size() - 2];
  if (!counter) return last.value - before.value;
  double change = last.value < before.value ? last.value : last.value - before.value;
  return change / (static_cast<double>(last.time_ms - before.time_ms) / 1000);
}

struct Line {
  double slope = 0, value = 0;
};

/// The line with the least squared distance from the samples; `value` is its value at `time_ms`.
Line regression(std::span<const Sample> samples, int64_t time_ms) {
  double first = samples.front().value;
  if (std::all_of(samples.begin(), samples.end(), [&](const Sample& s) { return s.value == first; }))
    return std::isinf(first) ? Line{NAN, NAN} : Line{0, first};
  ExactSum x, y, xy, xx;
  for (const Sample& s : samples) {
    double t = static_cast<double>(s.time_ms - time_ms) / 1000;
    x.add(t);
    y.add(s.value);
    xy.add(t * s.value);
    xx.add(t * t);
  }
  auto n = static_cast<double>(samples.size());
  double sum_x = x.sum + x.lost, sum_y = y.sum + y.lost;
  double covariance = xy.sum + xy.lost - sum_x * sum_y / n;
  double slope = covariance / (xx.sum + xx.lost - sum_x * sum_x / n);
  return {slope, sum_y / n - slope * sum_x / n};
}

double deriv(const Window& w) {
  return w.samples.size() < 2 ? kAbsent : regression(w.samples, w.samples.front().time_ms).slope;
}

double predict_linear(const Window& w) {
  if (w.samples.size() < 2) return kAbsent;
  Line line = regression(w.samples, w.time_ms);
  return line.slope * w.parameters[0] + line.value;
}

double changes(const Window& w) {
  double count = 0;
  for (size_t i = 1; i < w.samples.size(); ++i) {
    double before = w.samples[i - 1].value, now = w.samples[i].value;
    count += now != before && !(std::isnan(now) && std::isnan(before));
  }
  return count;
}

double sum(const Window& w) {
  ExactSum sum;
  for (const Sample& s : w.samples) sum.add(s.value);
  return sum.value();
}

double avg(const Window& w) {
  if (double total = sum(w); std::isfinite(total)) return total / static_cast<double>(w.samples.size());
  ExactSum mean;  // slower, but its parts do not overflow
  double count = 0;
  for (const Sample& s : w.samples) {
    ++count;
    // An infinite mean stays as it is, unless the value is NaN or the other infinity.
    if (std::isinf(mean.sum) && (std::isfinite(s.value) || s.value == mean.sum)) continue;
    mean.add(s.value / count - mean.sum / count);
  }
  return mean.value();
}

double variance(const Window& w) {
  ExactSum mean, squares;
  double count = 0;
  for (const Sample& s : w.samples) {
    ++count;
    double delta = s.value - (mean.sum + mean.lost);
    mean.add(delta / count);
    squares.add(delta * (s.value - (mean.sum + mean.lost)));
  }
  return (squares.sum + squares.lost) / count;
}

double quantile_over_time(const Window& w) {
  std::vector<double> values(w.samples.size());
  std::transform(w.samples.begin(), w.samples.end(), values.begin(), [](const Sample& s) { return s.value; });
  return quantile(w.parameters[0], values);
}

/// Holt's linear method: the level after the last sample. The parameters weigh new values against old ones, for the
/// level and for the trend.
double smoothed(const Window& w) {
  if (w.samples.size() < 2) return kAbsent;
  const auto [of_level, of_trend] = w.parameters;
  double level = w.samples[0].value, trend = w.samples[1].value - level;
  for (const Sample& s : w.samples.subspan(1)) {
    const double before = std::exchange(level, of_level * s.value + (1 - of_level) * (level + trend));
    trend = of_trend * (level - before) + (1 - of_trend) * trend;
  }
  return level;
}

}  // namespace

std::vector<Function> window_functions() {
  constexpr bool kCounter = true, kEnds = true;
  std::vector<Function> all;
  auto add = [&](std::string_view name, OfWindow how) { all.push_back({name, {Type::range}, Type::vector, how, 1}); };
  add("rate", {rate, kCounter, kEnds});
  add("increase", {[](const Window& w) { return change(w, true); }, kCounter, kEnds});
  add("delta", {[](const Window& w) { return change(w, false); }, false, kEnds});
  add("irate", {[](const Window& w) { return last_change(w, true); }, false, kEnds});
  add("idelta", {[](const Window& w) { return last_change(w, false); }, false, kEnds});
  add("resets", {[](const Window& w) { return static_cast<double>(w.before_resets.size()); }, kCounter, kEnds});
  add("deriv", {deriv});
  add("changes", {changes});
  add("avg_over_time", {avg});
  add("sum_over_time", {sum});
  auto best = [](const Window& w) { return w.best; };
  add("min_over_time", {best, false, kEnds, [](double a, double b) { return a < b; }});
  add("max_over_time", {best, false, kEnds, [](double a, double b) { return a > b; }});
  add("stdvar_over_time", {variance});
  add("stddev_over_time", {[](const Window& w) { return std::sqrt(variance(w)); }});
  add("count_over_time", {[](const Window& w) { return static_cast<double>(w.samples.size()); }, false, kEnds});
  add("last_over_time", {[](const Window& w) { return w.samples.back().value; }, false, kEnds});
  add("present_over_time", {[](const Window&) { return 1.0; }, false, kEnds});
  add("absent_over_time", {[](const Window&) { return 1.0; }, false, kEnds});  // the evaluator turns it round
  all.push_back({"quantile_over_time", {Type::scalar, Type::range}, Type::vector, OfWindow{quantile_over_time}, 2});
  all.push_back({"predict_linear", {Type::range, Type::scalar}, Type::vector, OfWindow{predict_linear}, 2});
  all.back().uses_time = true;
  const OfWindow smoothing{.function = smoothed, .takes_factors = true};
  for (const std::string_view name : {"double_exponential_smoothing", "holt_winters"})  // the second is Prometheus 2's
    all.push_back({name, {Type::range, Type::scalar, Type::scalar}, Type::vector, smoothing, 3});
  return all;
}

}  // namespace weir::processor::promql
