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

}  // namespace

double quantile(double q, std::vector<double>& values) {
  if (values.empty()) return NAN;
  if (auto result = outside(q)) return *result;
  std::sort(values.begin(), values.end(), [](double a, double b) { return std::isnan(a) ? !std::isnan(b) : a < b; });
  double rank = q * static_cast<double>(values.size() - 1);
  auto lower = static_cast<size_t>(rank);
  size_t upper = std::min(lower + 1, values.size() - 1);
  double weight = rank - std::floor(rank);
  return values[lower] * (1 - weight) + values[upper] * weight;
}

double quantile(double q, std::vector<Bucket>& buckets) {
  if (auto result = outside(q)) return *result;
  if (buckets.empty() || buckets.back().upper_bound != INFINITY) return NAN;
  size_t count = 0;  // of buckets with different bounds
  for (const Bucket& b : buckets) {
    if (count > 0 && buckets[count - 1].upper_bound == b.upper_bound)
      buckets[count - 1].count += b.count;
    else
      buckets[count++] = b;
  }
  buckets.resize(count);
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

}  // namespace weir::processor::promql
