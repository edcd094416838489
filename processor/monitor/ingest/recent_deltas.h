#pragma once
#include <cstdint>
#include <vector>

#include "processor/monitor/series/metric_record.h"

namespace weir::processor {

/// Remembers the origins of the last deltas. To the store, two equal deltas of one millisecond are a repetition.
class RecentDeltas {
 public:
  /// False if a delta of another origin is known for this series and time. Older ones are forgotten at random.
  bool claim(const MetricRecord& delta) {
    slots_.resize(kSlots);
    const uint64_t sample = hash_labels(delta.labels) + static_cast<uint64_t>(delta.sample.time_ms);
    const uint64_t origin = delta.origin + static_cast<uint64_t>(delta.delta_since_ms.value_or(0));
    Slot& slot = slots_[sample % kSlots];
    if (slot.sample != sample) slot = {sample, origin};
    return slot.origin == origin;
  }

 private:
  static constexpr size_t kSlots = 1 << 16;  // 1 MiB, from the first delta on
  struct Slot {
    uint64_t sample = 0, origin = 0;
  };
  std::vector<Slot> slots_;
};

}  // namespace weir::processor
