#pragma once
#include <cstdint>

#include "base/util/types.h"

namespace weir::main {

/// Decides whether an event loop is stuck, from how often it has turned. Pure. Time during which step() was not called
/// does not count: the whole process was stopped then.
class LoopPulse {
 public:
  enum class Verdict : uint8_t { turning, stopped, still_stopped, back };
  LoopPulse(Duration limit, Duration interval) : limit_(limit), interval_(interval) {}

  /// Called every `interval`.
  Verdict step(uint64_t turns, MonoTime now);
  /// Time since the loop last turned.
  Duration silent(MonoTime now) const { return now - turned_at_; }

 private:
  const Duration limit_, interval_;
  uint64_t turns_ = UINT64_MAX;
  MonoTime turned_at_, looked_at_;
  bool stopped_ = false;
};

}  // namespace weir::main
