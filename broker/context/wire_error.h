#pragma once
#include <cstdint>

#include "base/util/error.h"

namespace weir::broker {

/// The error code that clients get: Weir's own codes are mapped to Kafka's.
ErrorCode wire_error(ErrorCode code);
inline int16_t wire_code(ErrorCode code) { return static_cast<int16_t>(wire_error(code)); }

}  // namespace weir::broker
