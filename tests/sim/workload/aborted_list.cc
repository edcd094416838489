#include "tests/sim/workload/aborted_list.h"

namespace weir::sim {
namespace {

bool is_abort_marker(const wire::RecordBatchView& batch) {
  if (!batch.is_control()) return false;
  auto records = wire::RecordIterator::open(batch);
  const auto record = records->next();  // compaction may have emptied the batch
  return record && *wire::parse_control_key(*record) == wire::ControlType::abort;
}

}  // namespace

std::optional<bool> AbortedList::hides(const wire::RecordBatchView& batch) {
  for (; !ahead_.empty() && ahead_.begin()->first <= batch.last_offset(); ahead_.erase(ahead_.begin()))
    aborting_.insert(ahead_.begin()->second);
  std::deque<Offset>& queue = queues_[batch.producer_id()];
  const bool by_queue = !queue.empty() && queue.front() <= batch.base_offset();
  const bool by_set = aborting_.contains(batch.producer_id());
  if (is_abort_marker(batch)) {
    aborting_.erase(batch.producer_id());
    if (by_queue) queue.pop_front();
  }
  if (batch.is_control() || !batch.is_transactional()) return false;
  return by_set == by_queue ? std::optional(by_set) : std::nullopt;
}

}  // namespace weir::sim
