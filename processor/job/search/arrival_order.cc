#include "processor/job/search/arrival_order.h"

#include <algorithm>
#include <vector>

#include "base/wire/record_batch.h"

namespace weir::processor {
namespace {

/// When a batch was written. Senders set the timestamps, and one with a fast clock would hold up its whole partition.
/// So a timestamp counts only as far as one of the next few batches confirms it.
WallMillis confirmed_timestamp(const std::vector<wire::RecordBatchView>& batches, size_t b) {
  constexpr size_t kWitnesses = 8;
  constexpr WallMillis kLatestMs = 8'000'000'000'000;  // in 2223; a Duration holds no more
  WallMillis confirmed = b + 1 < batches.size() ? 0 : kLatestMs;
  for (size_t next = b + 1; next < batches.size() && next <= b + kWitnesses; ++next)
    confirmed = std::max(confirmed, batches[next].max_timestamp());
  return std::clamp<WallMillis>(std::min(batches[b].max_timestamp(), confirmed), 0, kLatestMs);
}

}  // namespace

void ArrivalOrder::add(PartitionId partition, const Buffer& batches, Offset from) {
  std::vector<wire::RecordBatchView> views;
  wire::BatchIterator each(batches.bytes());
  while (const auto batch = each.next()) views.push_back(*batch);

  Partition& at = partitions_.try_emplace(partition, Partition{created_ms_}).first->second;
  size_t begin = 0, end = 0;  // The run has these bytes.
  const auto end_run = [&] {
    if (end == begin) return;
    runs_.emplace(at.arrival_ms, Run{partition, at.arrival_ms, batches.slice(begin, end - begin), from});
    ++at.runs;
    begin = end;
  };
  for (size_t b = 0; b < views.size(); ++b) {
    if (const int64_t later_ms = confirmed_timestamp(views, b) - at.arrival_ms; later_ms > 0) {
      end_run();
      at.arrival_ms += (later_ms + kStepMs - 1) / kStepMs * kStepMs;
    }
    end += views[b].size_in_bytes();
  }
  end_run();
}

bool ArrivalOrder::holds(PartitionId partition) const {
  const auto at = partitions_.find(partition);
  return at != partitions_.end() && at->second.runs > 0;
}

ArrivalOrder::Run ArrivalOrder::pop() {
  Run run = std::move(runs_.extract(runs_.begin()).mapped());
  --partitions_[run.partition].runs;
  return run;
}

}  // namespace weir::processor
