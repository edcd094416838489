#include "base/wire/aborted_filter.h"

#include "base/util/flatten.h"

namespace weir::wire {

bool AbortedFilter::is_aborted(const RecordBatchView& batch) {
  for (; !ahead_.empty() && ahead_.begin()->first <= batch.last_offset(); ahead_.erase(ahead_.begin()))
    producers_.insert(ahead_.begin()->second);
  if (batch.is_control()) producers_.erase(batch.producer_id());
  return batch.is_transactional() && producers_.contains(batch.producer_id());
}

Buffer AbortedFilter::without_aborted(const Buffer& batches) {
  if (ahead_.empty() && producers_.empty()) return batches;
  BufferChain kept;
  size_t from = 0;
  BatchIterator iterator(batches);
  while (const auto batch = iterator.next()) {
    if (!is_aborted(*batch)) continue;
    const size_t end = batches.size() - iterator.leftover();
    kept.push_back(batches.slice(from, end - batch->size_in_bytes() - from));
    RecordBatchBuilder empty({.base_offset = batch->base_offset(), .leader_epoch = batch->leader_epoch()});
    empty.extend_to(batch->last_offset());
    kept.push_back(empty.build());
    from = end;
  }
  kept.push_back(batches.slice(from));
  return flatten(kept);
}

}  // namespace weir::wire
