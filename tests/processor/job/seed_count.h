#pragma once
#include <cstdint>

namespace weir::processor {

/// A build with sanitizers is about ten times slower, so it gets a third of the seeds.
constexpr uint64_t seed_count(uint64_t in_release) {
#ifdef WEIR_SANITIZED
  return in_release / 3;
#else
  return in_release;
#endif
}

}  // namespace weir::processor
