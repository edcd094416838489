#pragma once
#include <span>
#include <string>

#include "processor/monitor/alert/rule.h"

namespace weir::processor::alert {

/// What a detector says about the latest value of a series.
struct Verdict {
  bool fires = false;
  /// The band of normal values; empty while there is too little history.
  double low = 0, high = 0;
  /// How much of the necessary history exists, 0 to 1. Below 1 it never fires.
  double ready = 0;
  /// Why it fires: "9.1 is above the band 2.1 to 3.9 (median of 1h)".
  std::string reason;
};

/// Judges the last of `samples` by those before it. These are in order, evenly spaced except for gaps, and cover
/// history_of(). Not for `threshold` and `absent`, which need no history of values.
Verdict judge(const Detector& detector, std::span<const Sample> samples);

/// A range of time to read, relative to the value that is judged, and the distance of its samples.
struct HistoryRange {
  int64_t start_ms = 0, end_ms = 0, step_ms = 0;
};
std::vector<HistoryRange> history_of(const Detector& detector, int64_t interval_ms);
/// How far back there have to be samples, or else the detector never fires.
int64_t history_needed_ms(const Detector& detector);

}  // namespace weir::processor::alert
