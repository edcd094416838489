#pragma once
#include <cstddef>

namespace weir::log {

/// Bytes of an entry of `.txnindex` (format.md §6).
inline constexpr size_t kTxnEntrySize = 34;

}  // namespace weir::log
