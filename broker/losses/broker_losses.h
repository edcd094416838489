#pragma once
#include <set>
#include <vector>

#include "base/views/problems.h"
#include "broker/context/services.h"

namespace weir::broker {

/// Puts into words what this node's replicas and share groups have lost.
class BrokerLosses {
 public:
  /// Precondition: the node has not registered yet.
  explicit BrokerLosses(Services& node);
  /// The losses since the last call.
  std::vector<service::Loss> take();

 private:
  Services& node_;
  const WallMillis started_ms_;
  const std::set<TopicPartition> found_at_start_;
  std::vector<replication::RecordLoss> earlier_;  // found by an earlier start; held back until they can be acknowledged
  int64_t given_up_ = 0;                          // by all share groups
};

}  // namespace weir::broker
