#pragma once
#include <cstdint>

namespace weir::processor::alert {

/// How far the node's time can be trusted (base/cluster/node_clock.h).
struct ClockDoubt {
  /// For so long a sample counts, so a smaller error does not hide it.
  static constexpr int64_t kHarmlessMs = 5 * 60'000;

  int64_t ms = 0;       // by which the time may be too late
  bool jumped = false;  // within the last minute

  /// Whether samples and reports may be missing only because of the time. No alert ends for that.
  bool holds_alerts() const { return jumped || ms >= kHarmlessMs; }
  /// Whether a time has passed only if the clock is right.
  bool covers(int64_t time_ms, int64_t now) const { return now - ms < time_ms && time_ms <= now; }
};

}  // namespace weir::processor::alert
