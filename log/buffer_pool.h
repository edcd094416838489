#pragma once
#include <cstddef>
#include <vector>

#include "base/util/buffer.h"

namespace weir::log {

/// Buffers for direct I/O (addresses and sizes in multiples of 4096) that are used again: a new one costs a page fault,
/// and on some virtual machines far more, for every 4 KiB.
class BufferPool {
 public:
  static constexpr size_t kAlignment = 4096;

  explicit BufferPool(size_t kept_max) : kept_max_(kept_max) {}
  /// At least `bytes` large.
  Buffer take(size_t bytes);
  /// Keeps it for the next take(), unless it is huge or there are enough larger ones.
  void give_back(Buffer buffer);

 private:
  size_t kept_max_;
  std::vector<Buffer> free_;
};

}  // namespace weir::log
