#include "log/upkeep/compaction.h"

#include <algorithm>
#include <array>

#include "log/batch.h"
#include "log/faults.h"

namespace weir::log {
namespace {

constexpr size_t kRecordsAhead = 16;  // whose keys are prefetched

/// Whether the tombstone or marker at `offset` goes now.
bool purge(Offset offset, const CompactionRules& rules) {
  if (offset >= std::min(rules.tombstones_below, rules.known_to)) return false;
  if (!mutations().compact_ignores_replicas) rules.purged_offset = std::max(rules.purged_offset, offset + 1);
  return true;
}

bool marker_stays(BatchHeader b, const CompactionRules& rules, bool ends_segment) {
  if (!read_txn_marker(b)) return true;
  const bool has_batches = rules.in_transaction.erase(b.producer_id()) > 0 &&
                           !mutations().compact_marker_before_records;
  // A consumer that is told of an aborted transaction drops its producer's batches until it finds the marker.
  return has_batches || ends_segment || rules.aborted.contains(b) || !purge(b.base_offset(), rules);
}

bool is_last_of_producer(BatchHeader b, const ProducerTable& producers) {
  if (!b.has_producer()) return false;
  const ProducerEntry* producer = producers.find(b.producer_id());
  return producer && !producer->batches.empty() && producer->batches.back().last_offset == b.last_offset();
}

bool stays(const wire::RecordView& record, const CompactionRules& rules) {
  if (record.offset >= rules.known_to) return true;
  if (!record.key) return false;
  const Offset last = rules.last.last(*record.key);
  if (last > record.offset || (last == record.offset && mutations().compact_newest)) return false;
  return record.value || !purge(record.offset, rules);
}

wire::RecordBatchBuilder::Options options_like(BatchHeader b, bool aborted) {
  wire::RecordBatchBuilder::Options options;
  options.compression = static_cast<wire::Compression>(b.codec());
  options.base_offset = b.base_offset();
  options.leader_epoch = b.leader_epoch();
  options.producer_id = b.producer_id();
  options.producer_epoch = b.producer_epoch();
  options.base_sequence = b.base_sequence();
  // A header that stays must not begin a transaction that the log forgets (SegmentStore::Rewrite).
  options.transactional = b.is_transactional() && !aborted;
  if (b.log_append_time()) options.log_append_time = b.max_timestamp();
  return options;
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

template <class Visit>
Result<bool> BatchCompaction::visit_records(const KeyOffsets& keys, size_t& budget, Visit visit) {
  if (!records_) {
    TRY_ASSIGN(const auto view, wire::RecordBatchView::parse(batch_.bytes()));
    TRY_ASSIGN(records_, wire::RecordIterator::open(view));
  }
  std::array<wire::RecordView, kRecordsAhead> ahead;
  while (budget > 0 && !done_) {
    size_t count = 0;
    for (; count < ahead.size() && budget > 0 && !done_; --budget) {
      const auto record = records_->next();
      done_ = !record;
      if (done_) continue;
      if (record->key) keys.prefetch(*record->key);
      ahead[count++] = *record;
    }
    if (!std::all_of(ahead.begin(), ahead.begin() + count, visit)) return false;
  }
  TRY(records_->status());
  return true;
}

Result<bool> BatchCompaction::note_keys(const AbortedBatches& aborted, KeyOffsets& last, size_t& budget) {
  done_ = batch_.is_control() || (aborted.contains(batch_) && !mutations().compact_aborted_keys);
  if (done_) return true;
  return visit_records(last, budget, [&](const wire::RecordView& r) { return !r.key || last.put(*r.key, r.offset); });
}

Status BatchCompaction::filter(const CompactionRules& rules, size_t& budget) {
  done_ = batch_.is_control();
  if (done_) return {};
  const bool aborted = rules.aborted.contains(batch_);
  if (!left_) left_.emplace(options_like(batch_, aborted));
  const auto keep = [&](const wire::RecordView& r) {
    if (!aborted && stays(r, rules)) left_->append_at(r.offset, r.timestamp, r.key, r.value, r.headers());
    return true;
  };
  TRY(visit_records(rules.last, budget, keep));
  return {};
}

std::optional<Buffer> BatchCompaction::finish(const CompactionRules& rules, bool ends_segment) {
  CHECK(done_, "a batch is finished before its last record", batch_.base_offset());
  if (batch_.is_control()) return marker_stays(batch_, rules, ends_segment) ? std::nullopt : std::optional(Buffer());
  if (batch_.is_transactional()) rules.in_transaction.insert(batch_.producer_id());
  if (left_->empty() && !ends_segment && !is_last_of_producer(batch_, rules.producers)) return Buffer();
  // Release 0.1.1 has left empty batches that are compressed, or that belong to aborted transactions.
  const bool outdated = left_->empty() && (batch_.size() > BatchHeader::kSize || rules.aborted.contains(batch_));
  if (left_->count() == batch_.record_count() && !outdated) return std::nullopt;
  left_->extend_to(batch_.last_offset());
  return left_->build();
}

}  // namespace weir::log
