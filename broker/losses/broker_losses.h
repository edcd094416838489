#pragma once
#include <vector>

#include "base/views/problems.h"
#include "broker/context/services.h"

namespace weir::broker {

/// Puts into words what this node's replicas and share groups have lost.
class BrokerLosses {
 public:
  explicit BrokerLosses(Services& node) : node_(node), started_ms_(node.runtime.wall_now()) {}
  /// The losses since the last call.
  std::vector<service::Loss> take();

 private:
  Services& node_;
  const WallMillis started_ms_;
  int64_t given_up_ = 0;  // by all share groups
};

}  // namespace weir::broker
