#pragma once
#include <functional>
#include <list>

#include "base/io/runtime.h"

namespace weir::broker {

/// Runs tasks after a delay, on the runtime's thread. Destroying it drops those that have not run.
class DelayedTasks {
 public:
  explicit DelayedTasks(io::Runtime& runtime) : runtime_(runtime) {}
  void after(Duration delay, std::function<void()> task);
  void clear() { timers_.clear(); }

 private:
  io::Runtime& runtime_;
  std::list<std::unique_ptr<io::Timer>> timers_;
};

}  // namespace weir::broker
