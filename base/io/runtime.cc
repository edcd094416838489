#include "base/io/runtime.h"

#include <algorithm>

#include "base/cluster/node_clock.h"

namespace weir::io {

NodeClock& Runtime::clock() const { return NodeClock::of_process(); }

WallMillis Runtime::lasting_now() const { return clock().without_lead(wall_now()); }

WallMillis Runtime::sure_now() const {
  // The clock may jump between these calls, so the larger of two doubts counts.
  const auto lag_ms = [this] { return clock().doubt_ms() + clock().margin_ms(); };
  const int64_t before_ms = lag_ms();
  const WallMillis now = wall_now();
  return std::max<WallMillis>(0, now - std::max(before_ms, lag_ms()));
}

}  // namespace weir::io
