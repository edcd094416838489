#include "broker/context/delayed_tasks.h"

namespace weir::broker {

void DelayedTasks::after(Duration delay, std::function<void()> task) {
  const auto slot = timers_.emplace(timers_.end());
  *slot = std::make_unique<io::Timer>([this, slot, task = std::move(task)]() mutable {
    const auto run = std::move(task);
    timers_.erase(slot);  // destroys this closure
    run();
  });
  runtime_.arm_in(**slot, delay);
}

}  // namespace weir::broker
