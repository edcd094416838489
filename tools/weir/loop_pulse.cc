#include "tools/weir/loop_pulse.h"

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

}  // namespace weir::main
