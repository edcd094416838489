#pragma once
#include <cstdint>
#include <string>

#include "base/io/runtime.h"

namespace weir::io {

/// Extends the file to `bytes` with blocks that belong to it, without writing them. Blocks. After an error, the file
/// may be longer than before. Errors: those of Disk; unsupported if only a write takes room, as in the simulator.
Status preallocate(const Runtime& runtime, const std::string& path, uint64_t bytes);

}  // namespace weir::io
