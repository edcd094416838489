#include "log/compaction.h"

#include <algorithm>

#include "base/wire/record_batch.h"
#include "log/batch.h"
#include "log/faults.h"

namespace weir::log {
namespace {

bool marker_stays(BatchHeader b, const CompactionRules& rules) {
  const std::optional<TxnMarker> marker = read_txn_marker(b);
  if (!marker) return true;
  const bool has_batches = rules.in_transaction.erase(b.producer_id()) > 0;
  return has_batches || !marker->commit || b.base_offset() >= std::min(rules.tombstones_below, rules.known_to);
}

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

AbortedBatches::AbortedBatches(std::span<const AbortedTxnEntry> aborted) {
  for (const AbortedTxnEntry& e : aborted) first_offsets_[{e.producer_id, e.last_offset}] = e.first_offset;
}

bool AbortedBatches::contains(BatchHeader b) const {
  if (!b.is_transactional()) return false;
  const auto next = first_offsets_.lower_bound({b.producer_id(), b.base_offset()});
  return next != first_offsets_.end() && next->first.first == b.producer_id() && next->second <= b.base_offset();
}

Result<bool> note_keys(BatchHeader b, const AbortedBatches& aborted, KeyOffsets& last) {
  if (b.is_control() || (aborted.contains(b) && !mutations().compact_aborted_keys)) return true;
  TRY_ASSIGN(const auto view, wire::RecordBatchView::parse(b.bytes()));
  TRY_ASSIGN(auto records, wire::RecordIterator::open(view));
  while (auto record = records.next()) {
    if (record->key && !last.put(*record->key, record->offset)) return false;
  }
  TRY(records.status());
  return true;
}

Result<std::optional<Buffer>> compact_batch(BatchHeader b, const CompactionRules& rules, bool ends_segment) {
  if (b.is_control()) return marker_stays(b, rules) || ends_segment ? std::nullopt : std::optional(Buffer());
  if (b.is_transactional()) rules.in_transaction.insert(b.producer_id());
  const bool aborted = rules.aborted.contains(b);
  TRY_ASSIGN(const auto view, wire::RecordBatchView::parse(b.bytes()));
  TRY_ASSIGN(auto records, wire::RecordIterator::open(view));
  wire::RecordBatchBuilder::Options options;
  options.compression = view.compression();
  options.base_offset = b.base_offset();
  options.leader_epoch = b.leader_epoch();
  options.producer_id = b.producer_id();
  options.producer_epoch = b.producer_epoch();
  options.base_sequence = b.base_sequence();
  options.transactional = b.is_transactional();
  if (b.log_append_time()) options.log_append_time = b.max_timestamp();
  wire::RecordBatchBuilder left(options);
  while (auto record = records.next()) {
    if (!aborted && stays(*record, rules))
      left.append_at(record->offset, record->timestamp, record->key, record->value, record->headers());
  }
  TRY(records.status());
  if (left.empty() && !ends_segment && !is_last_of_producer(b, rules.producers)) return std::optional(Buffer());
  if (left.count() == b.record_count()) return std::optional<Buffer>();
  left.extend_to(b.last_offset());
  return std::optional(left.build());
}

}  // namespace weir::log
