#pragma once
#include <cstdint>

namespace weir::broker {

/// Of this process.
int64_t resident_bytes();
double cpu_seconds();

}  // namespace weir::broker
