#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "base/service/node.h"

namespace weir::processor::monitor {

/// Holds work back until this node knows the jobs that were submitted before it, so that a rule on the results of a new
/// job is not told that they do not exist. Lives on the event loop.
class JobWait {
 public:
  explicit JobWait(service::Node& node) : node_(node) {}

  /// `told`: whether the node knows every job that `__weir_jobs` has before the offset. Without it, nothing waits.
  void set_test(std::function<bool(Offset end)> told) { told_ = std::move(told); }
  /// Calls `work` after a few seconds at the latest.
  void then(std::function<void()> work);
  /// Drops the work that is waiting. Call it before the destructor.
  void stop();

 private:
  struct Waiter {
    std::function<void()> work;
    MonoTime until;
    Offset end = kNoOffset;  // The topic ends here, once that is known.
  };
  void release();

  service::Node& node_;
  std::function<bool(Offset)> told_;
  std::unique_ptr<service::Partitions> partitions_;
  std::vector<std::shared_ptr<Waiter>> waiters_;
  io::Timer timer_{[this] { release(); }};
};

}  // namespace weir::processor::monitor
