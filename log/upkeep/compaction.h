#pragma once
#include <map>
#include <optional>
#include <set>
#include <span>

#include "base/util/buffer.h"
#include "base/util/result.h"
#include "base/wire/record_batch.h"
#include "log/producers/producer_state.h"
#include "log/upkeep/key_offsets.h"

namespace weir::log {

/// The aborted transactions of a log, by producer.
class AbortedBatches {
 public:
  explicit AbortedBatches(std::span<const AbortedTxnEntry> aborted = {});
  /// Whether it is a batch or the marker of one of them.
  bool contains(BatchHeader batch) const;

 private:
  std::map<std::pair<ProducerId, Offset>, Offset> first_offsets_;  // by the offset of the marker
};

/// What one pass over a log knows.
struct CompactionRules {
  const KeyOffsets& last;
  Offset known_to = 0;             // `last` has the records below
  Offset tombstones_below = 0;     // those below have been kept long enough, and every replica has them
  const ProducerTable& producers;  // of the whole log
  const AbortedBatches& aborted;
  /// Producers of whose current transaction the pass has seen a batch. BatchCompaction keeps it up to date.
  std::set<ProducerId>& in_transaction;
  /// BatchCompaction raises it above each tombstone and marker that it removes for its age.
  Offset& purged_offset;
};

/// The work of a pass on one batch: note_keys() or filter(), until it is done(). A batch may have tens of thousands of
/// records, so each call takes at most `budget` of them, and deducts those. The batch's bytes must outlive this.
/// Reaching its end counts as one record. Both fail if the batch cannot be read.
class BatchCompaction {
 public:
  explicit BatchCompaction(BatchHeader batch) : batch_(batch) {}

  /// Remembers the keys, unless the batch was aborted. False if there is no room for all of them: those that it took do
  /// no harm, as the batch is then not `known`.
  Result<bool> note_keys(const AbortedBatches& aborted, KeyOffsets& last, size_t& budget);
  /// Drops superseded records, old tombstones and aborted records (Kafka's Cleaner.shouldRetainRecord).
  Status filter(const CompactionRules& rules, size_t& budget);
  /// What filter() has left; offsets stay. The result is empty if nothing is left; a batch that ends its segment
  /// (`ends_segment`) or that is the last one of an active producer stays as a header, since the log would otherwise
  /// have a hole, or followers would not know the producer. A marker is removed like an old tombstone once an
  /// earlier pass has removed all batches of its transaction, and the log no longer lists that as aborted.
  /// None: the batch stays as it is.
  std::optional<Buffer> finish(const CompactionRules& rules, bool ends_segment);

  BatchHeader batch() const { return batch_; }
  bool done() const { return done_; }

 private:
  /// `visit` looks the keys up in `keys`. If it returns false, so does this, and the batch cannot be continued.
  template <class Visit>
  Result<bool> visit_records(const KeyOffsets& keys, size_t& budget, Visit visit);

  BatchHeader batch_;
  std::optional<wire::RecordIterator> records_;
  std::optional<wire::RecordBatchBuilder> left_;
  bool done_ = false;
};

}  // namespace weir::log
