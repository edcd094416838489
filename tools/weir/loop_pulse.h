#pragma once
#include <cstdint>

#include "base/util/types.h"

namespace weir::main {

/// Decides whether an event loop is silent, from how often it has turned. Pure. Time during which step() was not called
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

/// Adds up for how long one turn of a loop has been blocked or computing. Pure. Time in which its thread only waited
/// for a processor does not count, and neither does a pause of the whole process.
class LoopStall {
 public:
  static constexpr Duration kLimit = 20s;

  /// Called every `interval` while the loop does not turn. `cpu_time` is all that its thread has used so far.
  void add(Duration interval, bool runnable, Duration cpu_time);
  bool is_stuck() const { return total_ >= kLimit; }

 private:
  Duration total_{}, cpu_time_{};
};

}  // namespace weir::main
