#include "log/segment/record_search.h"

#include <algorithm>

#include "base/wire/record_batch.h"

namespace weir::log {

Result<TimestampOffset> first_record_at(BatchHeader batch, WallMillis target, Offset from) {
  TRY_ASSIGN(auto view, wire::RecordBatchView::parse(batch.bytes()));
  CHECK(view.base_offset() == batch.base_offset(), "two readings of one header differ", view.base_offset());
  TRY_ASSIGN(auto records, wire::RecordIterator::open(view));
  while (auto record = records.next()) {
    if (record->offset >= from && record->timestamp >= target)
      return TimestampOffset{record->timestamp, record->offset, batch.leader_epoch()};
  }
  TRY(records.status());
  return TimestampOffset{};
}

Result<WallMillis> max_timestamp_from(BatchHeader batch, Offset from) {
  if (batch.base_offset() >= from) return batch.max_timestamp();
  TRY_ASSIGN(auto view, wire::RecordBatchView::parse(batch.bytes()));
  TRY_ASSIGN(auto records, wire::RecordIterator::open(view));
  WallMillis largest = -1;
  while (auto record = records.next()) {
    if (record->offset >= from) largest = std::max(largest, record->timestamp);
  }
  TRY(records.status());
  return largest;
}

}  // namespace weir::log
