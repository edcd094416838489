#pragma once
#include <memory>
#include <string_view>
#include <vector>

#include "base/util/bytes.h"
#include "base/util/short_bytes.h"

namespace weir::processor {

/// Values in Parquet's encoding PLAIN: each has `width` bytes or, if that is 0, follows its length of 4 bytes.
class PlainValues {
 public:
  explicit PlainValues(size_t width) : width_(width) {}

  [[gnu::always_inline]] void add(std::string_view value) {
    if (size_ + 4 + value.size() > capacity_) grow(4 + value.size());
    uint8_t* to = data_.get() + size_;
    const size_t prefix = width_ ? 0 : 4;
    size_ += prefix + value.size();
    store_le(to, static_cast<uint32_t>(value.size()));  // overwritten unless it is needed
    copy_bytes(to + prefix, value.data(), value.size());
  }
  void clear() { size_ = 0; }

  /// The value that was added when bytes() had this size.
  std::string_view at(size_t position) const {
    const uint8_t* p = data_.get() + position;
    return as_string(width_ ? ConstBytes(p, width_) : ConstBytes(p + 4, load_le<uint32_t>(p)));
  }
  template <class F>
  void each(const F& f) const {
    for (size_t position = 0; position < size_;) {
      const std::string_view value = at(position);
      position += width_ ? width_ : 4 + value.size();
      f(value);
    }
  }
  std::string_view bytes() const { return as_string({data_.get(), size_}); }
  size_t width() const { return width_; }
  size_t memory_bytes() const { return capacity_; }

 private:
  void grow(size_t more);

  std::unique_ptr<uint8_t[]> data_;
  size_t size_ = 0, capacity_ = 0, width_;
};

/// Distinct values, numbered from 0 in the order of their arrival. Values are equal if their bytes are.
class ValueDictionary {
 public:
  explicit ValueDictionary(size_t width) : values_(width) {}

  /// Adds the values that are new, and returns the numbers of all, which are at most `count`.
  std::vector<uint32_t> number(const PlainValues& values, size_t count);

  const PlainValues& values() const { return values_; }
  size_t size() const { return positions_.size(); }
  size_t memory_bytes() const {
    return values_.memory_bytes() + 4 * positions_.capacity() + sizeof(Slot) * slots_.capacity();
  }

 private:
  static constexpr uint32_t kFree = UINT32_MAX;
  struct [[gnu::packed]] Slot {
    uint64_t key = 0;  // a short value itself, or the hash of a long one
    uint32_t number = kFree;
  };
  void grow();

  PlainValues values_;
  std::vector<uint32_t> positions_;  // in `values_`, by number
  std::vector<Slot> slots_;          // at most half full
};

}  // namespace weir::processor
