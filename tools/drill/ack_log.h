#pragma once
#include <mutex>
#include <vector>

#include "tools/drill/outage.h"

namespace weir::drill {

/// When the partitions acknowledged the batches of one client. Thread-safe.
class AckLog {
 public:
  explicit AckLog(int partitions) : times_(static_cast<size_t>(partitions)), sent_ms_(times_.size(), -1) {}

  struct Batch {
    int64_t sent_ms, acknowledged_ms;
  };
  void add(PartitionId partition, Batch batch);

  AckTimes times() const;
  int64_t count() const;
  /// How long each batch took that was on its way at some time in [from_ms, to_ms).
  std::vector<int64_t> took_ms(int64_t from_ms, int64_t to_ms) const;
  /// Every partition has acknowledged a batch that was sent at or after this time; -1 until each has acknowledged one.
  int64_t all_since() const;
  /// The last acknowledgement of the partition that has been silent for longest.
  int64_t silent_since() const;

 private:
  mutable std::mutex mutex_;
  AckTimes times_;
  std::vector<Batch> batches_;
  std::vector<int64_t> sent_ms_;  // by partition: when the last acknowledged batch was sent
};

}  // namespace weir::drill
