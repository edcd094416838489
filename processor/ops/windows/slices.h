#pragma once
#include <cstdint>

#include "processor/plan/plan.h"

namespace weir::processor {

/// The largest multiple of `unit` that is at most `v`.
inline int64_t floor_to(int64_t v, int64_t unit) {
  int64_t r = v % unit;
  return v - (r < 0 ? r + unit : r);
}

/// How time is cut into the slices and windows of a TUMBLE, HOP or CUMULATE (plan.h). The windows of a slice end every
/// slice_ms, from the end of the slice to last_end().
struct Slices {
  WindowSpec window;

  int64_t slice_of(int64_t time) const { return floor_to(time - window.offset_ms, window.slice_ms) + window.offset_ms; }
  /// The first end after the watermark `w`.
  int64_t first_end(int64_t slice, int64_t w) const {
    const int64_t end = slice + window.slice_ms;
    return end - 1 > w ? end : end + floor_to(w + 1 - end, window.slice_ms) + window.slice_ms;
  }
  int64_t last_end(int64_t slice) const {
    if (window.kind != WindowKind::cumulate) return slice + window.size_ms;
    return window_start(slice, 0) + window.size_ms;
  }
  int64_t window_start(int64_t slice, int64_t end) const {
    if (window.kind != WindowKind::cumulate) return end - window.size_ms;
    return floor_to(slice - window.offset_ms, window.size_ms) + window.offset_ms;
  }
};

}  // namespace weir::processor
