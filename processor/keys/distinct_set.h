#pragma once
#include <roaring/roaring.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <functional>
#include <memory>

#include "processor/keys/value_set.h"

namespace weir::processor {

/// A set of 64-bit values: the state of DISTINCT aggregates. It is a hash table, or a Roaring bitmap while it has many
/// values that lie close together as signed integers. bench/README.md compares the two.
class DistinctSet {
 public:
  /// These three return by how much bytes() has changed.
  int64_t insert(uint64_t v) {
    if (dense_) return insert_dense(v);
    range_ = range_.with(v);
    if (!sparse_.insert(v)) return 0;
    const bool doubled = size() >= kDenseValuesMin && std::has_single_bit(size());
    return kHashedBytes + (doubled && inserts_suit_bitmap() ? condense() : 0);
  }
  int64_t merge(const DistinctSet& other);
  /// Becomes a bitmap if that is much smaller, even if inserts are slower then.
  int64_t condense();

  /// Starts to load the memory that insert(v) will need.
  void prefetch(uint64_t v) const { sparse_.prefetch(v); }
  size_t size() const { return dense_ ? dense_->size : sparse_.size(); }
  /// Approximate memory use of the values.
  int64_t bytes() const;
  /// A bitmap gives its values in the order of their low 32 bits.
  template <class F>
  void each(const F& f) const {
    dense_ ? each_dense(f) : sparse_.each(f);
  }

 private:
  static constexpr int64_t kHashedBytes = 16;  // per value
  static constexpr size_t kDenseValuesMin = 4096;
  struct Range {
    int64_t min = INT64_MAX, max = INT64_MIN;
    Range with(Range other) const { return {std::min(min, other.min), std::max(max, other.max)}; }
    Range with(uint64_t v) const { return with({static_cast<int64_t>(v), static_cast<int64_t>(v)}); }
    uint64_t span() const { return static_cast<uint64_t>(max) - static_cast<uint64_t>(min); }
  };
  /// The bitmap holds the low 32 bits of each value, which tell it from all others in the range.
  struct Dense {
    std::unique_ptr<roaring_bitmap_t, void (*)(const roaring_bitmap_t*)> bitmap;
    size_t size;
  };

  static bool suits_bitmap(size_t size, Range range);
  bool inserts_suit_bitmap() const;
  Dense to_dense() const;
  void make_dense();
  int64_t insert_dense(uint64_t v);
  void each_dense(const std::function<void(uint64_t)>& f) const;

  ValueSet sparse_;  // empty while there is `dense_`
  std::unique_ptr<Dense> dense_;
  Range range_;
};

}  // namespace weir::processor
