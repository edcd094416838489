#pragma once
#include <vector>

#include "processor/monitor/series/metric_record.h"

namespace weir::processor {

/// The series of one program that is asked for its metrics again and again. As in Prometheus, each gets the labels of
/// its target, and ends as soon as the program no longer has it.
class TargetSeries {
 public:
  /// `target`: labels that tell this program from others.
  explicit TargetSeries(Labels target) : target_(std::move(target)) {}

  /// What to record: the samples that the program has given now, and the ends of those series that it no longer has.
  std::vector<MetricRecord> update(std::vector<MetricRecord> samples, int64_t now_ms);

 private:
  const Labels target_;
  std::vector<Labels> known_;  // sorted
};

}  // namespace weir::processor
