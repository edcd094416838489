#pragma once
#include <algorithm>
#include <cstdint>
#include <new>
#include <utility>
#include <vector>

#include "base/util/huge_pages.h"
#include "base/util/prefetch.h"

namespace weir::processor {

/// Memory for many small objects that come and go all the time. A block that is given back serves the next one of its
/// size; all of it is freed once no block is left.
class BlockPool {
 public:
  BlockPool() : free_(kLargest / kUnit + 1) {}

  /// Aligned to 8 bytes.
  void* take(size_t size) {
    if (size > kLargest) return ::operator new(size);
    ++taken_;
    const size_t units = (size + kUnit - 1) / kUnit;
    std::vector<void*>& free = free_[units];
    if (free.empty()) return cut(units * kUnit);
    void* block = free.back();
    free.pop_back();
    // Whoever takes a block writes to it, and a processor waits for the memory behind every few of such writes.
    if (free.size() >= kAhead)
      for (size_t at = 0; at < size; at += 64) prefetch(static_cast<uint8_t*>(free[free.size() - kAhead]) + at);
    return block;
  }
  void give_back(void* block, size_t size) {
    if (size > kLargest) return ::operator delete(block);
    if (--taken_ == 0) {
      for (std::vector<void*>& free : free_) free.clear();
      chunks_.resize(1);
      chunk_used_ = 0;
      return;
    }
    try {
      free_[(size + kUnit - 1) / kUnit].push_back(block);
    } catch (const std::bad_alloc&) {
      return;  // destructors call this; the block is freed with its chunk
    }
  }

 private:
  static constexpr size_t kUnit = 16, kLargest = 1024, kAhead = 8;

  void* cut(size_t size) {
    // A few sessions need little memory; many get huge pages.
    constexpr size_t kFirstChunk = 16 << 10, kLargestChunk = 1 << 20;
    if (chunks_.empty() || chunk_used_ + size > chunks_.back().size()) {
      chunks_.emplace_back(chunks_.empty() ? kFirstChunk : std::min(2 * chunks_.back().size(), kLargestChunk));
      chunk_used_ = 0;
    }
    return chunks_.back().data() + std::exchange(chunk_used_, chunk_used_ + size);
  }

  std::vector<std::vector<void*>> free_;  // by units
  std::vector<huge_pages::Vector<uint8_t>> chunks_;
  size_t chunk_used_ = 0;  // of the last one
  size_t taken_ = 0;
};

}  // namespace weir::processor
