#include "log/upkeep/key_offsets.h"

#define XXH_INLINE_ALL
#include <xxhash.h>
#undef XXH_INLINE_ALL

namespace weir::log {

size_t KeyOffsets::find(const huge_pages::Vector<Slot>& slots, uint64_t high, uint64_t low) {
  size_t at = low & (slots.size() - 1);
  while (slots[at].offset != kNoOffset && (slots[at].low != low || slots[at].high != high))
    at = (at + 1) & (slots.size() - 1);
  return at;
}

bool KeyOffsets::grow() {
  const size_t count = slots_.empty() ? 1024 : 2 * slots_.size();
  if (!slots_.empty() && count * sizeof(Slot) > bytes_max_) return false;
  huge_pages::Vector<Slot> slots(count);
  for (const Slot& slot : slots_) {
    if (slot.offset != kNoOffset) slots[find(slots, slot.high, slot.low)] = slot;
  }
  slots_ = std::move(slots);
  return true;
}

bool KeyOffsets::put(ConstBytes key, Offset offset) {
  const XXH128_hash_t hash = XXH3_128bits(key.data(), key.size());
  if (!slots_.empty()) {
    Slot& slot = slots_[find(slots_, hash.high64, hash.low64)];
    if (slot.offset != kNoOffset) return slot.offset = offset, true;
  }
  if (4 * (size_ + 1) > 3 * slots_.size() && !grow()) return false;
  slots_[find(slots_, hash.high64, hash.low64)] = {hash.high64, hash.low64, offset};
  ++size_;
  return true;
}

void KeyOffsets::prefetch(ConstBytes key) const {
  if (!slots_.empty()) __builtin_prefetch(&slots_[XXH3_128bits(key.data(), key.size()).low64 & (slots_.size() - 1)]);
}

Offset KeyOffsets::last(ConstBytes key) const {
  if (slots_.empty()) return kNoOffset;
  const XXH128_hash_t hash = XXH3_128bits(key.data(), key.size());
  return slots_[find(slots_, hash.high64, hash.low64)].offset;
}

}  // namespace weir::log
