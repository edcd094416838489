#pragma once
#include <cmath>
#include <functional>
#include <optional>
#include <string>

#include "base/util/listeners.h"
#include "processor/monitor/series/metric_record.h"
#include "processor/monitor/series/record_reader.h"

namespace weir::processor {

/// For the sender of a sample with this outcome.
inline std::string why_left_out(SampleOutcome outcome) { return "a sample " + std::string(refusal_text(outcome)); }

/// NaN equals NaN here, but not a stale marker.
inline bool is_same_value(double a, double b) {
  return a == b || (std::isnan(a) && std::isnan(b) && is_stale(a) == is_stale(b));
}

/// What the store would do with a sample.
struct SampleVerdict {
  SampleOutcome outcome = SampleOutcome::added;
  std::optional<double> present{};  // the value that its series already has at that time
  bool late = false;                // its series has a later sample
};

/// What the writers of a topic of metrics need to know about the node's series.
struct SampleStore {
  /// On the monitor thread. It reserves room for a new series, but does not see samples that are still on their way.
  using Judge = std::function<SampleVerdict(const MetricRecord&)>;
  Judge judge;
  /// On the event loop: whether it has read what the topics had at the start. Errors: broker_not_available.
  std::function<Status()> loaded;
  /// On the event loop. Null if the node does not read the topic.
  std::function<Subscription(std::function<void(const RecordsRead&)>)> on_read;
};

}  // namespace weir::processor
