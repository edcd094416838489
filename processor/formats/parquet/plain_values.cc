#include "processor/formats/parquet/plain_values.h"

#include <algorithm>
#include <utility>

#define XXH_INLINE_ALL
#include <xxhash.h>
#undef XXH_INLINE_ALL

#include "base/util/prefetch.h"

namespace weir::processor {
namespace {

/// A value of up to 7 bytes has its length in the highest byte, where a hash has all bits set.
uint64_t dictionary_key(std::string_view value, size_t exact_bytes) {
  const uint8_t* p = as_bytes(value).data();
  const uint64_t n = value.size();
  if (n > exact_bytes) return XXH3_64bits(p, n) | uint64_t{0xFF} << 56;
  if (n == 8) return load_le<uint64_t>(p);
  if (n >= 4) return n << 56 | uint64_t{load_le<uint32_t>(p + n - 4)} << 8 * (n - 4) | load_le<uint32_t>(p);
  return n == 0 ? 0 : n << 56 | uint64_t{p[n - 1]} << 16 | uint64_t{p[n / 2]} << 8 | p[0];
}

size_t dictionary_place(uint64_t key) {
  constexpr uint64_t kOdd = 0x9E37'79B9'7F4A'7C15;
  key *= kOdd;
  return (key ^ key >> 32) * kOdd >> 32;
}

}  // namespace

void PlainValues::grow(size_t more) {
  const size_t capacity = std::max({size_ + more, capacity_ + capacity_ / 2, size_t{56}});
  auto larger = std::make_unique_for_overwrite<uint8_t[]>(capacity);
  std::copy_n(data_.get(), size_, larger.get());
  data_ = std::move(larger);
  capacity_ = capacity;
}

void ValueDictionary::grow() {
  const std::vector<Slot> old = std::exchange(slots_, std::vector<Slot>(std::max<size_t>(256, 2 * slots_.size())));
  const size_t mask = slots_.size() - 1;
  for (const Slot slot : old) {
    if (slot.number == kFree) continue;
    size_t i = dictionary_place(slot.key) & mask;
    while (slots_[i].number != kFree) i = (i + 1) & mask;
    slots_[i] = slot;
  }
}

std::vector<uint32_t> ValueDictionary::number(const PlainValues& values, size_t count) {
  constexpr size_t kAhead = 12;
  const size_t exact_bytes = values.width() ? 8 : 7;
  std::vector<uint64_t> keys(count + kAhead);  // first, so that their slots can be prefetched
  uint64_t* next_key = keys.data();
  values.each([&](std::string_view value) { *next_key++ = dictionary_key(value, exact_bytes); });
  std::vector<uint32_t> out(static_cast<size_t>(next_key - keys.data()));
  uint32_t* next = out.data();
  next_key = keys.data();
  if (slots_.empty()) grow();
  size_t mask = slots_.size() - 1;
  values.each([&](std::string_view value) {
    if (mask > 4096) prefetch(&slots_[dictionary_place(next_key[kAhead]) & mask]);
    const uint64_t key = *next_key++;
    size_t i = dictionary_place(key) & mask;
    for (; slots_[i].number != kFree; i = (i + 1) & mask) {
      if (slots_[i].key != key) continue;
      if (value.size() <= exact_bytes) break;
      const std::string_view known = values_.at(positions_[slots_[i].number]);
      if (known.size() == value.size() && equal_bytes(known.data(), value.data(), value.size())) break;
    }
    if (slots_[i].number != kFree) {
      *next++ = slots_[i].number;
      return;
    }
    slots_[i] = {key, *next++ = static_cast<uint32_t>(size())};
    positions_.push_back(static_cast<uint32_t>(values_.bytes().size()));
    values_.add(value);
    if (2 * size() > mask) {
      grow();
      mask = slots_.size() - 1;
    }
  });
  return out;
}

}  // namespace weir::processor
