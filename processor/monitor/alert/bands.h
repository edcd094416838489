#pragma once
#include <vector>

#include "processor/monitor/alert/detectors.h"
#include "processor/monitor/alert/evaluation.h"

namespace weir::processor::alert {

/// What the detector of a rule says about one of its series.
struct Judgement {
  Labels labels;
  double value = 0;
  Verdict verdict;
};
/// Of all series that the rule's expression has at this time. Not for rules with a threshold or `absent`.
Result<std::vector<Judgement>> judge_series(const Rule& rule, int64_t time_ms, int64_t interval_ms,
                                            Expressions& expressions);

/// The normal values of a series over time.
struct Band {
  struct Point {
    int64_t time_ms = 0;
    double low = 0, high = 0;
  };
  Labels labels;
  std::vector<Point> points;
};
/// What charts show of a rule: the bands at some times within the range. Empty for rules that have none.
Result<std::vector<Band>> find_bands(const Rule& rule, int64_t start_ms, int64_t end_ms, int64_t interval_ms,
                                     Expressions& expressions);

}  // namespace weir::processor::alert
