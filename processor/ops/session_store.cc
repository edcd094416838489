#include "processor/ops/session_store.h"

#include <utility>

#include "base/util/prefetch.h"

namespace weir::processor {

void SessionKeys::prefetch_keys(const uint64_t* hashes, size_t count, int64_t due_max) const {
  auto prefetch_block = [](const void* block) { prefetch(block), prefetch(static_cast<const uint8_t*>(block) + 64); };
  for (size_t i = 0; i < count; ++i) prefetch(&slots_[hashes[i] & mask()]), prefetch(&slots_[hashes[i] & mask()] + 1);
  const SessionKey* keys[kPrefetchedMax];
  size_t n = 0;
  for (size_t i = 0; i < count; ++i) {
    // Checks only the two slots that hold nearly all keys, to avoid a branch.
    const size_t at = hashes[i] & mask();
    const Slot& slot = slots_[(at + (slots_[at].hash != hashes[i])) & mask()];
    keys[n] = slot.key;
    n += (slot.hash == hashes[i]) & (slot.key != nullptr) & (slot.due <= due_max);
  }
  for (size_t i = 0; i < n; ++i) prefetch_block(keys[i]);
  const Session* sessions[kPrefetchedMax];
  size_t left = 0;
  for (size_t i = 0; i < n; ++i) left += (sessions[left] = keys[i]->first) != nullptr;
  while (left > 0) {
    for (size_t i = 0; i < left; ++i) prefetch_block(sessions[i]);
    n = std::exchange(left, 0);
    for (size_t i = 0; i < n; ++i) left += (sessions[left] = sessions[i]->next) != nullptr;
  }
}

}  // namespace weir::processor
