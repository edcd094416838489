#include "tools/drill/ack_log.h"

#include <algorithm>

namespace weir::drill {

void AckLog::add(PartitionId partition, Batch batch) {
  const std::lock_guard lock(mutex_);
  times_[static_cast<size_t>(partition)].push_back(batch.acknowledged_ms);
  sent_ms_[static_cast<size_t>(partition)] = batch.sent_ms;
}

AckTimes AckLog::times() const {
  const std::lock_guard lock(mutex_);
  return times_;
}

int64_t AckLog::count() const {
  const std::lock_guard lock(mutex_);
  int64_t sum = 0;
  for (const std::vector<int64_t>& times : times_) sum += std::ssize(times);
  return sum;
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
