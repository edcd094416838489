#pragma once
#include <cstdint>

namespace weir::io {

/// How many connections this thread's listeners have closed for lack of file descriptors since the last call. In the
/// simulator there are none.
int64_t take_refused_accepts();

}  // namespace weir::io
