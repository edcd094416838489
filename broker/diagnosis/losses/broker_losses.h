#pragma once
#include <set>
#include <utility>
#include <vector>

#include "base/views/problems.h"
#include "broker/context/services.h"
#include "broker/diagnosis/losses/loss_account.h"

namespace weir::broker {

/// Puts into words what this node's replicas and share groups have lost.
class BrokerLosses {
 public:
  /// Precondition: the node has not registered yet.
  explicit BrokerLosses(Services& node);
  /// The losses since the last call, and some recent ones again.
  std::vector<service::Loss> take();
  /// Withdraws the losses whose records this node serves again. Returns whether there were any.
  bool withdraw_returned(LossAccount& account) const;

 private:
  bool serves_again(const replication::RecordLoss& loss) const;

  Services& node_;
  const WallMillis started_ms_;
  /// A loss that was withdrawn hides the same one from a node that has not read that yet, so it is reported again.
  std::vector<std::pair<MonoTime, replication::RecordLoss>> recent_;
  int64_t given_up_ = 0;  // by all share groups
};

}  // namespace weir::broker
