#include "processor/monitor/promql/quantile.h"

#include <algorithm>
#include <cmath>
#include <optional>

namespace weir::processor::promql {

namespace {

std::optional<double> outside(double q) {
  if (std::isnan(q)) return NAN;
  if (q < 0) return -INFINITY;
  if (q > 1) return INFINITY;
  return std::nullopt;
}

/// Joins buckets with equal bounds. Returns false if there is no bucket for +Inf.
bool join_equal(std::vector<Bucket>& buckets) {
  size_t count = 0;
  for (const Bucket& b : buckets) {
    if (count > 0 && buckets[count - 1].upper_bound == b.upper_bound)
      buckets[count - 1].count += b.count;
    else
      buckets[count++] = b;
  }
  buckets.resize(count);
  return count > 0 && buckets.back().upper_bound == INFINITY;
}

/// How many values lie below the bound. The first bucket begins at 0, or at -Inf if it ends at or below 0.
double count_below(double bound, const std::vector<Bucket>& buckets) {
  Bucket before{buckets[0].upper_bound > 0 ? 0 : -INFINITY, 0};
  for (const Bucket& b : buckets) {
    if (bound <= before.upper_bound) break;
    if (bound < b.upper_bound) {
      if (std::isinf(before.upper_bound)) return b.count;
      return before.count +
             (b.count - before.count) * (bound - before.upper_bound) / (b.upper_bound - before.upper_bound);
    }
    before = b;
  }
  return before.count;
}

}  // namespace

double quantile(double q, std::vector<double>& values) {
  if (values.empty()) return NAN;
  if (auto result = outside(q)) return *result;
  const auto less = [](double a, double b) { return std::isnan(a) ? !std::isnan(b) : a < b; };
  const double rank = q * static_cast<double>(values.size() - 1), weight = rank - std::floor(rank);
  const auto lower = values.begin() + static_cast<ptrdiff_t>(rank);
  std::nth_element(values.begin(), lower, values.end(), less);
  const auto upper = lower + 1 == values.end() ? lower : std::min_element(lower + 1, values.end(), less);
  return *lower * (1 - weight) + *upper * weight;
}

double quantile(double q, std::vector<Bucket>& buckets) {
  if (auto result = outside(q)) return *result;
  if (!join_equal(buckets)) return NAN;
  const size_t count = buckets.size();
  // Counts never fall from one bucket to the next, unless they were read at different times.
  for (size_t i = 1; i < count; ++i)
    if (buckets[i].count < buckets[i - 1].count) buckets[i].count = buckets[i - 1].count;
  if (count < 2 || buckets.back().count == 0) return NAN;

  double rank = q * buckets.back().count;
  size_t b = 0;
  while (b < count - 1 && !(buckets[b].count >= rank)) ++b;
  if (b == count - 1) return buckets[count - 2].upper_bound;
  if (b == 0 && buckets[0].upper_bound <= 0) return buckets[0].upper_bound;
  double start = b == 0 ? 0 : buckets[b - 1].upper_bound;
  double below = b == 0 ? 0 : buckets[b - 1].count;
  return start + (buckets[b].upper_bound - start) * ((rank - below) / (buckets[b].count - below));
}

double fraction(double lower, double upper, std::vector<Bucket>& buckets) {
  if (!join_equal(buckets) || buckets.back().count == 0 || std::isnan(lower) || std::isnan(upper)) return NAN;
  if (lower >= upper) return 0;
  const double all = buckets.back().count;
  return (std::min(count_below(upper, buckets), all) - std::min(count_below(lower, buckets), all)) / all;
}

}  // namespace weir::processor::promql
