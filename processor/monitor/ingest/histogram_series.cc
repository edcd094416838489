#include "processor/monitor/ingest/histogram_series.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace weir::processor {
namespace {

constexpr int kFixedBounds = 49;

/// The shortest form, such as 1e+05: it is a label of released series.
std::string bound_text(double value) {
  if (!std::isfinite(value)) return std::isnan(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
  char text[32];
  return {text, std::to_chars(text, text + sizeof text, value).ptr};
}

}  // namespace

Status add_distribution(const MetricRecord& common, const Distribution& point, PushedMetrics& out) {
  const auto add = [&](const char* suffix, double value, const char* label = nullptr, double at = 0) {
    MetricRecord record = common;
    set_label(record.labels, kMetricName, std::string(metric_name(common.labels)) + suffix);
    if (label) set_label(record.labels, label, bound_text(at));
    if (!is_stale(common.sample.value)) record.sample.value = value;
    return out.add(std::move(record));
  };
  if (metric_name(common.labels).empty()) return out.add(common);  // which refuses it
  double below = 0;
  for (const auto& [bound, count] : point.buckets)
    if (bound < HUGE_VAL) TRY(add("_bucket", below += count, "le", bound));
  if (common.type != "summary") TRY(add("_bucket", point.count, "le", HUGE_VAL));
  for (const auto& [quantile, value] : point.quantiles) TRY(add("", value, "quantile", quantile));
  if (point.sum) TRY(add("_sum", *point.sum));
  return add("_count", point.count);
}

FixedBuckets::FixedBuckets(std::string_view metric)
    : lowest_(metric.ends_with("_seconds") ? -14 : -16), step_(metric.ends_with("_seconds") ? 0.5 : 1) {
  buckets_.emplace_back(0, 0);
  for (int i = 0; i < kFixedBounds; ++i) {
    // Not exp2(), whose last digit may differ between C libraries: the bound is a label.
    const double exponent = lowest_ + i * step_, whole = std::floor(exponent);
    buckets_.emplace_back(std::ldexp(exponent == whole ? 1 : M_SQRT2, static_cast<int>(whole)), 0);
  }
}

void FixedBuckets::add(int64_t index, int32_t scale, double count) {
  add_power(std::ldexp(static_cast<double>(index), -std::clamp(scale, -64, 64)), count);
}

void FixedBuckets::add_small(double threshold, double count) {
  if (threshold >= buckets_[1].first) return add_power(std::log2(threshold), count);
  buckets_[0].second += count;
}

void FixedBuckets::add_power(double exponent, double count) {
  const double steps = std::max(0.0, std::ceil((exponent - lowest_) / step_));
  if (steps < kFixedBounds) buckets_[1 + static_cast<size_t>(steps)].second += count;
}

}  // namespace weir::processor
