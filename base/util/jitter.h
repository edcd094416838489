#pragma once
#include <chrono>

#include "base/util/rng.h"

namespace weir {

/// From half of `pause` to all of it, so that clients that have failed together do not come back together.
inline std::chrono::milliseconds jittered(std::chrono::milliseconds pause, uint64_t seed = system_random_seed()) {
  return pause - std::chrono::milliseconds(SplitMix64(seed).below(static_cast<uint64_t>(pause.count()) / 2 + 1));
}

}  // namespace weir
