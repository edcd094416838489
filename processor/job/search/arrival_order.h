#pragma once
#include <map>

#include "base/util/buffer.h"
#include "base/util/types.h"

namespace weir::processor {

/// Sorts the batches of a topic's partitions by when they reached a job, as far as their timestamps tell. Pure.
class ArrivalOrder {
 public:
  /// Times are rounded up to this step, counted from the job's creation.
  static constexpr int64_t kStepMs = 500;

  /// Consecutive batches of one partition that arrived in the same step.
  struct Run {
    PartitionId partition = 0;
    WallMillis arrival_ms = 0;
    Buffer batches;
    Offset from = 0;  // records below are ignored
  };

  /// Records that were written before `created_ms` arrive at that time.
  explicit ArrivalOrder(WallMillis created_ms) : created_ms_(created_ms) {}

  /// Takes the partition's next batches.
  void add(PartitionId partition, const Buffer& batches, Offset from);
  bool empty() const { return runs_.empty(); }
  bool holds(PartitionId partition) const;
  /// Removes the earliest run. Precondition: there is one.
  Run pop();

 private:
  struct Partition {
    WallMillis arrival_ms = 0;  // when its last run arrived
    size_t runs = 0;
  };

  const WallMillis created_ms_;
  std::map<PartitionId, Partition> partitions_;
  std::multimap<WallMillis, Run> runs_;
};

}  // namespace weir::processor
