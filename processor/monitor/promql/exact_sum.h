#pragma once
#include <cmath>

namespace weir::processor::promql {

/// A sum that keeps what rounding takes away from each addition (Knuth's two-sum).
struct ExactSum {
  double sum = 0, lost = 0;

  void add(double x) {
    double next = sum + x, added = next - sum;
    lost += (sum - (next - added)) + (x - added);
    sum = next;
  }
  double value() const { return std::isinf(sum) ? sum : sum + lost; }
};

}  // namespace weir::processor::promql
