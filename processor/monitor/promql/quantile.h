#pragma once
#include <vector>

namespace weir::processor::promql {

/// The value below which the share `q` of the values lies, interpolated between two of them; -Inf for q < 0 and +Inf
/// for q > 1. NaN counts as the smallest value. Reorders `values`.
double quantile(double q, std::vector<double>& values);

struct Bucket {
  double upper_bound = 0;
  double count = 0;  // of the values up to the bound
};
/// The same for a histogram: within a bucket, values are taken to be spread evenly. The buckets are sorted by their
/// bounds. NaN without a bucket for +Inf.
double quantile(double q, std::vector<Bucket>& buckets);
/// The share of a histogram's values that lie between two bounds, under the same assumptions.
double fraction(double lower, double upper, std::vector<Bucket>& buckets);

}  // namespace weir::processor::promql
