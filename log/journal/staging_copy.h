#pragma once
#include <cstdint>

#include "base/util/bytes.h"

namespace weir::log {

/// Copies bytes into a buffer that only the disk will read, and returns their end there. Long runs bypass the
/// processor's cache, which would first load the old contents of the buffer and then evict records that are still
/// needed.
uint8_t* staging_copy(ConstBytes from, uint8_t* to);

}  // namespace weir::log
