#pragma once
#include <algorithm>
#include <cstddef>
#include <functional>

#include "base/util/check.h"

namespace weir::broker {

/// Counts the bytes that the connections of the event loop hold together. Each take() must be matched by a give().
class SharedBytes {
 public:
  explicit SharedBytes(size_t limit) : limit_(limit) {}
  void take(size_t bytes) {
    used_ += bytes;
    peak_ = std::max(peak_, used_);
  }
  void give(size_t bytes) {
    CHECK(used_ >= bytes, "more memory given back than taken", used_, bytes);
    const bool was_full = full();
    used_ -= bytes;
    if (was_full && !full() && on_room) on_room();
  }
  /// What is held beyond a lower limit stays until it is given back.
  void set_limit(size_t limit) {
    const bool was_full = full();
    limit_ = limit;
    if (was_full && !full() && on_room) on_room();
  }
  size_t used() const { return used_; }
  size_t limit() const { return limit_; }
  bool full() const { return used_ >= limit_; }
  bool nearly_full() const { return used_ >= limit_ - limit_ / 4; }
  /// The most that was used since the last forget_peak().
  size_t peak() const { return peak_; }
  void forget_peak() { peak_ = used_; }
  /// Called whenever it is no longer full.
  std::function<void()> on_room;

 private:
  size_t limit_, used_ = 0, peak_ = 0;
};

}  // namespace weir::broker
