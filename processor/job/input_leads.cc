// The part of InputReader that decides which partitions are too far ahead in event time to be read.
#include <algorithm>

#include "processor/faults.h"
#include "processor/job/input_reader.h"

namespace weir::processor {

/// The watermark that the input's slowest partition with unread records will soon have.
int64_t InputReader::next_watermark(size_t i) const {
  int64_t least = INT64_MAX;
  for (size_t p = 0; p < topics_[i].partitions; ++p) {
    const Partition& in = topics_[i].parts[p];
    const PartitionProgress& at = progress(i, p);
    if (at.status != PartitionStatus::active || in.lost || at.next_offset >= in.high_watermark || !has_unread(i, p))
      continue;
    least = std::min(least, at.is_in_backlog() ? INT64_MIN : at.event_time_watermark + in.stride_ms);
  }
  return least;
}

/// A step keeps the rows of a partition until the slowest one has caught up, so the oldest records are read first.
void InputReader::follow_leads() {
  std::vector<int64_t> next(topics_.size());
  for (size_t i = 0; i < topics_.size(); ++i) next[i] = next_watermark(i);
  for (size_t i = 0; i < topics_.size(); ++i) {
    topics_[i].lead_max = INT64_MAX;
    for (const int peer : run_.core->times().peers(static_cast<int>(i)))
      topics_[i].lead_max = std::min(topics_[i].lead_max, next[static_cast<size_t>(peer)]);
    for (size_t p = 0; p < topics_[i].partitions; ++p) {
      Partition& in = topics_[i].parts[p];
      if (!in.is_ahead || leads_too_far(i, p)) continue;
      in.is_ahead = false;
      in.held.empty() ? fetch(i, p) : take_soon(i, p);
    }
  }
}

/// The last fetch of a partition does not wait, so live records never do.
bool InputReader::leads_too_far(size_t i, size_t p) const {
  const Partition& in = topics_[i].parts[p];
  return !faults().leads_unchecked && in.next_fetch < in.high_watermark &&
         progress(i, p).effective_watermark() > topics_[i].lead_max;
}

/// What was fetched is dropped if other partitions need its memory.
void InputReader::leave_in_log(size_t i, size_t p) {
  Partition& in = topics_[i].parts[p];
  in.is_ahead = true;
  if (!turns_.has_waiting() || in.held.empty() || table(i).outside || table(i).source.delay_ms > 0) return;
  in.held.clear();
  in.next_fetch = progress(i, p).next_offset;
  count_held(i, p);
}

/// A partition that is left in the log waits for the slowest one with unread records, and so does its step.
void InputReader::blame_slowest(StepHold& hold) const {
  const std::vector<Partition>& parts = topics_[static_cast<size_t>(hold.input)].parts;
  // A start that has failed leaves no partitions.
  if (hold.partition >= std::ssize(parts) || !parts[static_cast<size_t>(hold.partition)].is_ahead) return;
  for (const int peer : run_.core->times().peers(hold.input)) {
    const auto i = static_cast<size_t>(peer);
    for (size_t p = 0; p < topics_[i].partitions; ++p) {
      if (!has_unread(i, p) || progress(i, p).effective_watermark() >= hold.watermark) continue;
      hold.input = peer;
      hold.partition = static_cast<PartitionId>(p);
      hold.watermark = progress(i, p).effective_watermark();
    }
  }
}

}  // namespace weir::processor
