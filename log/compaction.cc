#include "log/compaction.h"

#include "base/wire/record_batch.h"
#include "log/batch.h"
#include "log/faults.h"

namespace weir::log {
namespace {

bool stays_whole(BatchHeader b) { return b.is_control() || b.is_transactional(); }

bool is_last_of_producer(BatchHeader b, const ProducerState& producers) {
  if (!b.has_producer()) return false;
  const ProducerState::Entry* producer = producers.find(b.producer_id());
  return producer && !producer->batches.empty() && producer->batches.back().last_offset == b.last_offset();
}

bool stays(const wire::RecordView& record, const CompactionRules& rules) {
  if (record.offset >= rules.known_to) return true;
  if (!record.key) return false;
  const Offset last = rules.last.last(*record.key);
  if (last > record.offset || (last == record.offset && mutations().compact_newest)) return false;
  return record.value || record.offset >= rules.tombstones_below;
}

}  // namespace

Result<bool> note_keys(BatchHeader b, KeyOffsets& last) {
  if (stays_whole(b)) return true;
  TRY_ASSIGN(const auto view, wire::RecordBatchView::parse(b.bytes()));
  TRY_ASSIGN(auto records, wire::RecordIterator::open(view));
  while (auto record = records.next()) {
    if (record->key && !last.put(*record->key, record->offset)) return false;
  }
  TRY(records.status());
  return true;
}

Result<std::optional<Buffer>> compact_batch(BatchHeader b, const CompactionRules& rules, bool ends_segment) {
  if (stays_whole(b)) return std::optional<Buffer>();
  TRY_ASSIGN(const auto view, wire::RecordBatchView::parse(b.bytes()));
  TRY_ASSIGN(auto records, wire::RecordIterator::open(view));
  wire::RecordBatchBuilder::Options options;
  options.compression = view.compression();
  options.base_offset = b.base_offset();
  options.leader_epoch = b.leader_epoch();
  options.producer_id = b.producer_id();
  options.producer_epoch = b.producer_epoch();
  options.base_sequence = b.base_sequence();
  if (b.log_append_time()) options.log_append_time = b.max_timestamp();
  wire::RecordBatchBuilder left(options);
  while (auto record = records.next()) {
    if (stays(*record, rules))
      left.append_at(record->offset, record->timestamp, record->key, record->value, record->headers());
  }
  TRY(records.status());
  if (left.empty() && !ends_segment && !is_last_of_producer(b, rules.producers)) return std::optional(Buffer());
  if (left.count() == b.record_count()) return std::optional<Buffer>();
  left.extend_to(b.last_offset());
  return std::optional(left.build());
}

}  // namespace weir::log
