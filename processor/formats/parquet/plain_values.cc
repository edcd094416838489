#include "processor/formats/parquet/plain_values.h"

#include <algorithm>
#include <utility>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/util/prefetch.h"

namespace weir::processor {

void PlainValues::grow(size_t more) {
  const size_t capacity = std::max({size_ + more, capacity_ + capacity_ / 2, size_t{56}});
  auto larger = std::make_unique_for_overwrite<uint8_t[]>(capacity);
  std::copy_n(data_.get(), size_, larger.get());
  data_ = std::move(larger), capacity_ = capacity;
}

void ValueDictionary::grow() {
  const std::vector<Slot> old = std::exchange(slots_, std::vector<Slot>(std::max<size_t>(256, 2 * slots_.size())));
  const size_t mask = slots_.size() - 1;
  for (const Slot slot : old) {
    if (slot.number == kFree) continue;
    size_t i = slot.hash & mask;
    while (slots_[i].number != kFree) i = (i + 1) & mask;
    slots_[i] = slot;
  }
}

std::vector<uint32_t> ValueDictionary::number(const PlainValues& values, size_t count) {
  constexpr size_t kAhead = 12;
  std::vector<uint32_t> out(count + kAhead);  // holds the hashes first, so that their slots can be prefetched
  uint32_t* next = out.data();
  values.each(
      [&](std::string_view value) { *next++ = static_cast<uint32_t>(XXH3_64bits(value.data(), value.size())); });
  next = out.data();
  values.each([&](std::string_view value) {
    if (2 * size() >= slots_.size()) grow();
    const size_t mask = slots_.size() - 1;
    const uint32_t hash = *next;
    prefetch(&slots_[next[kAhead] & mask]);
    size_t i = hash & mask;
    for (; slots_[i].number != kFree; i = (i + 1) & mask) {
      if (slots_[i].hash != hash) continue;
      const std::string_view known = values_.at(positions_[slots_[i].number]);
      if (known.size() == value.size() && equal_bytes(known.data(), value.data(), value.size())) break;
    }
    if (slots_[i].number == kFree) {
      slots_[i] = {hash, static_cast<uint32_t>(size())};
      positions_.push_back(static_cast<uint32_t>(values_.bytes().size()));
      values_.add(value);
    }
    *next++ = slots_[i].number;
  });
  out.resize(static_cast<size_t>(next - out.data()));
  return out;
}

}  // namespace weir::processor
