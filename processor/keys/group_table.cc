#include "processor/keys/group_table.h"

#define XXH_INLINE_ALL
#include <xxhash.h>
#undef XXH_INLINE_ALL

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/util/short_bytes.h"

namespace weir::processor {

namespace {
constexpr size_t kSlots = 64, kArenaBytes = 16 * 1024;
}  // namespace

GroupTable::GroupTable(size_t words, size_t groups)
    : words_(words), slots_(std::max(kSlots, std::bit_ceil(2 * groups))), arena_(kArenaBytes) {}

void GroupTable::clear() {
  slots_ = huge_pages::Vector<Slot>(kSlots);
  groups_ = {};
  arena_ = Arena(kArenaBytes);
}

uint64_t GroupTable::hash_of(const uint8_t* key, size_t size) { return XXH3_64bits(key, size); }

[[gnu::flatten]] void GroupTable::hash_all(const std::string_view* keys, Selection rows, uint64_t* hashes) {
  rows.each([=](size_t i) { hashes[i] = XXH3_64bits(keys[i].data(), keys[i].size()); });
}

uint64_t* GroupTable::insert(const uint8_t* k, size_t size, uint64_t hash) {
  if ((groups_.size() + 1) * 2 > slots_.size()) grow();
  auto* state = reinterpret_cast<uint64_t*>(arena_.allocate((words_ + 1) * 8 + size));
  std::memset(state, 0, words_ * 8);
  state[words_] = size;
  copy_bytes(state + words_ + 1, k, size);
  groups_.push_back(state);
  size_t mask = slots_.size() - 1, i = hash & mask;
  while (slots_[i].state) i = (i + 1) & mask;
  slots_[i] = {hash, state};
  return state;
}

void GroupTable::grow() {
  huge_pages::Vector<Slot> old(slots_.size() * 2);
  old.swap(slots_);
  size_t mask = slots_.size() - 1;
  for (const Slot& s : old) {
    if (!s.state) continue;
    size_t i = s.hash & mask;
    while (slots_[i].state) i = (i + 1) & mask;
    slots_[i] = s;
  }
}

}  // namespace weir::processor
