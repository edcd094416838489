#pragma once
#include <functional>
#include <optional>

#include "base/util/topic_partition.h"

namespace weir::service {

/// Where the partitions of the cluster end, as their leaders last told this node. Lives on the event loop.
class PartitionEnds {
 public:
  struct End {
    Offset high_watermark = 0;
    /// The last stable offset, if an open transaction has kept it in place for some seconds.
    std::optional<Offset> held_at{};
  };
  virtual ~PartitionEnds() = default;

  /// Asks the other nodes, unless that was done a moment ago. Calls `then` within two seconds.
  virtual void refresh(std::function<void()> then) = 0;
  virtual std::optional<End> end_of(const TopicPartition& tp) const = 0;
};

}  // namespace weir::service
