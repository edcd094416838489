#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "processor/monitor/ingest/pushed_metrics.h"

/// Histograms and summaries as the series NAME_bucket, NAME_sum and NAME_count.
namespace weir::processor {

struct Distribution {
  /// An upper bound, and the number of values between the bound before it and this one. By bounds.
  std::vector<std::pair<double, double>> buckets{};
  /// A quantile and its value.
  std::vector<std::pair<double, double>> quantiles{};
  std::optional<double> sum{};
  double count = 0;
};

/// Adds the records of a point. They have the labels, time and type of `common`, and are stale if its value is.
/// Errors: those of PushedMetrics::add().
Status add_distribution(const MetricRecord& common, const Distribution& point, PushedMetrics& out);

/// Counts the buckets of an exponential (native) histogram in classic ones. The bounds depend on the metric's name
/// alone: a sender changes its own from point to point, and rate() and `sum by (le)` need the same ones every time.
class FixedBuckets {
 public:
  explicit FixedBuckets(std::string_view metric);
  /// Values up to 2^(index / 2^scale).
  void add(int64_t index, int32_t scale, double count);
  /// The bucket around zero, or one of negative values.
  void add_small(double threshold, double count);
  std::vector<std::pair<double, double>> take() { return std::move(buckets_); }

 private:
  void add_power(double exponent, double count);

  const double lowest_, step_;  // exponents of 2
  std::vector<std::pair<double, double>> buckets_;
};

}  // namespace weir::processor
