#pragma once
#include <algorithm>

#include "base/util/types.h"

/// A mark is a time that was read from a clock and kept: when something last happened, or since when it lasts. If the
/// clock was ahead and has been corrected, the mark lies in the future, and must not hold anything up until then.
namespace weir {

/// Up to this, it is better to wait for the clock: those of two nodes differ a little, too.
inline constexpr int64_t kMarkAheadMsMax = 20'000;

inline bool lies_ahead(WallMillis mark, WallMillis now) { return mark > now + kMarkAheadMsMax; }

/// A mark that lies ahead counts as now. Returns whether it did.
inline bool pull_back(WallMillis& mark, WallMillis now) {
  if (!lies_ahead(mark, now)) return false;
  mark = now;
  return true;
}

/// Tells the owner of many marks when to look at them: at first, and whenever the time has gone back.
class LatestTime {
 public:
  bool went_back(WallMillis now) {
    latest_ = std::max(latest_, now);
    return pull_back(latest_, now);
  }

 private:
  WallMillis latest_ = INT64_MAX;
};

}  // namespace weir
