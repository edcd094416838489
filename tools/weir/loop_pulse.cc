#include "tools/weir/loop_pulse.h"

#include <algorithm>
#include <utility>

namespace weir::main {

LoopPulse::Verdict LoopPulse::step(uint64_t turns, MonoTime now) {
  const bool unwatched = now - looked_at_ > interval_ * 2;
  looked_at_ = now;
  if (turns != turns_ || (unwatched && !stopped_)) {
    turns_ = turns;
    turned_at_ = now;
    return std::exchange(stopped_, false) ? Verdict::back : Verdict::turning;
  }
  if (now - turned_at_ < limit_) return Verdict::turning;
  return std::exchange(stopped_, true) ? Verdict::still_stopped : Verdict::stopped;
}

void LoopStall::add(Duration interval, bool runnable, Duration cpu_time) {
  const Duration computed = cpu_time - std::exchange(cpu_time_, cpu_time);
  total_ += runnable ? std::clamp(computed, Duration{}, interval) : interval;
}

}  // namespace weir::main
