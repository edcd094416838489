#pragma once
#include <cstdint>

#include "base/util/bytes.h"
#include "base/util/huge_pages.h"
#include "base/util/types.h"

namespace weir::log {

/// The last offset of each key in a part of a log, within a budget of memory. It holds 128-bit hashes instead of keys:
/// among a million keys, two have the same with a probability below 10^-26.
class KeyOffsets {
 public:
  explicit KeyOffsets(size_t bytes_max) : bytes_max_(bytes_max) {}
  /// Offsets must not decrease. False, and nothing has changed, if there is no room for another key.
  bool put(ConstBytes key, Offset offset);
  /// kNoOffset if the key is not there.
  Offset last(ConstBytes key) const;
  /// Begins to load the key's slot into the processor's cache. Doing so for several keys overlaps their cache misses.
  void prefetch(ConstBytes key) const;
  size_t size() const { return size_; }

 private:
  struct Slot {
    uint64_t high = 0, low = 0;
    Offset offset = kNoOffset;  // an empty slot has none
  };
  /// The slot of the key, or the empty one where it belongs.
  static size_t find(const huge_pages::Vector<Slot>& slots, uint64_t high, uint64_t low);
  bool grow();

  size_t bytes_max_;
  huge_pages::Vector<Slot> slots_;  // a power of two, at most three quarters of them in use
  size_t size_ = 0;
};

}  // namespace weir::log
