#pragma once
#include "base/util/types.h"

namespace weir {

/// Whether a time lies in the first months of 1970, as today's seconds do if they are read as milliseconds.
inline bool looks_like_seconds(WallMillis time_ms) { return time_ms >= 1'000'000'000 && time_ms < 10'000'000'000; }

}  // namespace weir
