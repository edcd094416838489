#pragma once
#include <map>
#include <optional>
#include <set>
#include <span>

#include "base/util/buffer.h"
#include "base/util/result.h"
#include "log/key_offsets.h"
#include "log/producer_state.h"

namespace weir::log {

/// The aborted transactions of a log, by producer.
class AbortedBatches {
 public:
  explicit AbortedBatches(std::span<const AbortedTxnEntry> aborted = {});
  bool contains(BatchHeader batch) const;

 private:
  std::map<std::pair<ProducerId, Offset>, Offset> first_offsets_;  // by the offset of the marker
};

/// What one pass over a log knows.
struct CompactionRules {
  const KeyOffsets& last;
  Offset known_to = 0;             // `last` has the records below
  Offset tombstones_below = 0;     // those below have been kept long enough
  const ProducerState& producers;  // of the whole log
  const AbortedBatches& aborted;
  /// Producers of whose current transaction the pass has seen a batch. compact_batch() keeps it up to date.
  std::set<ProducerId>& in_transaction;
};

/// Remembers the keys of the batch, unless it was aborted. False if there is no room for all of them: those that it
/// took do no harm, as the batch is then not `known`. Errors: the batch cannot be read.
Result<bool> note_keys(BatchHeader batch, const AbortedBatches& aborted, KeyOffsets& last);

/// What compaction leaves of a batch: the last record of each key, without old tombstones (Kafka's
/// Cleaner.shouldRetainRecord). Offsets stay. The result is empty if nothing is left; a batch that ends its segment
/// (`ends_segment`) or that is the last one of an active producer stays as a header, since the log would otherwise have
/// a hole, or followers would not know the producer. Aborted records are removed. A commit marker is removed like an
/// old tombstone once an earlier pass has removed all batches of its transaction. Abort markers stay, because
/// `.txnindex` refers to them. None: the batch stays as it is. Errors: the batch cannot be read.
Result<std::optional<Buffer>> compact_batch(BatchHeader batch, const CompactionRules& rules, bool ends_segment);

}  // namespace weir::log
