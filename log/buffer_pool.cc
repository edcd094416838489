#include "log/buffer_pool.h"

#include <algorithm>

namespace weir::log {
namespace {

constexpr size_t kSmallest = 64 * 1024;
constexpr size_t kKeptBytes = 2u << 20;

bool smaller(const Buffer& a, const Buffer& b) { return a.size() < b.size(); }

}  // namespace

Buffer BufferPool::take(size_t bytes) {
  auto fits = free_.end();
  for (auto it = free_.begin(); it != free_.end(); ++it) {
    if (it->size() >= bytes && (fits == free_.end() || smaller(*it, *fits))) fits = it;
  }
  if (fits != free_.end()) {
    Buffer b = std::move(*fits);
    free_.erase(fits);
    return b;
  }
  size_t capacity = kSmallest;
  while (capacity < bytes) capacity *= 2;
  return Buffer::allocate(capacity, kAlignment);
}

void BufferPool::give_back(Buffer buffer) {
  if (buffer.size() > kKeptBytes) return;
  free_.push_back(std::move(buffer));
  if (free_.size() > kept_max_) free_.erase(std::min_element(free_.begin(), free_.end(), smaller));
}

}  // namespace weir::log
