#include "tools/drill/ack_log.h"

#include <algorithm>

namespace weir::drill {

void AckLog::add(PartitionId partition, Batch batch) {
  const std::lock_guard lock(mutex_);
  times_[static_cast<size_t>(partition)].push_back(batch.acknowledged_ms);
  sent_ms_[static_cast<size_t>(partition)] = batch.sent_ms;
  batches_.push_back(batch);
}

AckTimes AckLog::times() const {
  const std::lock_guard lock(mutex_);
  return times_;
}

int64_t AckLog::count() const {
  const std::lock_guard lock(mutex_);
  return std::ssize(batches_);
}

std::vector<int64_t> AckLog::took_ms(int64_t from_ms, int64_t to_ms) const {
  const std::lock_guard lock(mutex_);
  std::vector<int64_t> out;
  for (const Batch& batch : batches_) {
    if (batch.acknowledged_ms >= from_ms && batch.sent_ms < to_ms) out.push_back(batch.acknowledged_ms - batch.sent_ms);
  }
  return out;
}

int64_t AckLog::all_since() const {
  const std::lock_guard lock(mutex_);
  return std::ranges::min(sent_ms_);
}

int64_t AckLog::silent_since() const {
  const std::lock_guard lock(mutex_);
  int64_t oldest = INT64_MAX;
  for (const std::vector<int64_t>& times : times_) oldest = std::min(oldest, times.empty() ? 0 : times.back());
  return oldest;
}

}  // namespace weir::drill
