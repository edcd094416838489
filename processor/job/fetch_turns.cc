#include "processor/job/fetch_turns.h"

namespace weir::processor {

void FetchTurns::add(Key partition) {
  if (waiting_.insert(partition).second) order_.push_back(partition);
}

std::optional<FetchTurns::Key> FetchTurns::next(size_t bytes, size_t limit) {
  if (order_.empty() || (all_bytes_ > 0 && all_bytes_ + bytes > limit)) return std::nullopt;
  const Key first = order_.front();
  order_.pop_front();
  waiting_.erase(first);
  count(first, bytes);
  return first;
}

void FetchTurns::count(Key partition, size_t bytes) {
  all_bytes_ -= std::exchange(bytes_[partition], bytes);
  all_bytes_ += bytes;
}

void FetchTurns::forget_bytes() {
  bytes_.clear();
  all_bytes_ = 0;
}

}  // namespace weir::processor
