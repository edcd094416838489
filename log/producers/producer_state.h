#pragma once
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "log/batch.h"
#include "log/partition_log.h"
#include "log/producers/producer_snapshot.h"
#include "log/txn_marker.h"

namespace weir::log {

/// One aborted transaction as `.txnindex` keeps it (format.md §6).
struct AbortedTxnEntry {
  ProducerId producer_id = kNoProducerId;
  Offset first_offset = 0;
  Offset last_offset = 0;         // of the abort marker
  Offset last_stable_offset = 0;  // when the marker was written
};

/// State of the idempotent producers of one partition: the last 5 batches of each (KIP-98, KIP-360) and their open
/// transactions. Follows the rules of Kafka 4's ProducerAppendInfo. Pure. The cost of a change does not depend on the
/// producers that it leaves alone.
class ProducerState {
 public:
  static constexpr size_t kBatchesKept = 5;
  using Entry = ProducerEntry;
  using Batch = ProducerEntry::Batch;

  /// Checks whether the batch may be appended next. Returns the base offset of the original if it is a retry. Errors:
  /// invalid_producer_epoch, out_of_order_sequence_number, invalid_txn_state, transaction_coordinator_fenced. Sequences
  /// are only checked with origin client.
  Result<std::optional<Offset>> check(BatchHeader batch, PartitionLog::Origin origin) const;
  /// Adds a batch that was appended to the log, so that its header has the final offsets. Returns the aborted
  /// transaction that it ends, if any.
  std::optional<AbortedTxnEntry> update(BatchHeader batch, WallMillis now);

  /// Forgets the producers without an open transaction if `epoch` is of another era than they are. update() does so,
  /// too.
  void enter_era(LeaderEpoch epoch);

  /// Applies a producer fence (producer_fence.h) at the log end. Errors: invalid_producer_epoch.
  Status fence(BatchHeader fence, Offset log_end, WallMillis now);

  /// First offset of the oldest transaction that is open, or that ended above the high watermark.
  std::optional<Offset> first_unstable_offset() const;
  void on_high_watermark(Offset hw);
  /// Ends the producer's open transaction, of which the log has no batch left. Precondition: it has one.
  void forget_txn(ProducerId id);
  void clear();
  /// Takes over what `other` knows about the producer.
  void copy_producer(const ProducerState& other, ProducerId id);
  /// Takes back the batches from `end` on. Returns false, and changes nothing, if it no longer knows what they have
  /// replaced. It knows that only for recent, uncommitted batches, and only while there are many producers.
  bool undo_from(Offset end);

  // --- idle producers, which are those without an open transaction
  /// When the one that has been idle longest last wrote.
  std::optional<WallMillis> idle_since() const;
  /// Forgets that one, and returns its `changed_at`. Precondition: there is one.
  Offset forget_idlest();
  /// Corrects when a producer last wrote, if it is known.
  void set_last_time(ProducerId id, WallMillis time);
  /// Those that last wrote after `limit` count as having written at `now`.
  void limit_times(WallMillis limit, WallMillis now);

  /// Base offset of the last batch of any producer: a truncation above it changes nothing here.
  Offset last_offset_seen() const { return image_.last_offset_seen; }
  size_t size() const { return image_.table.size(); }
  const ProducerTable& table() const { return image_.table; }
  const Entry* find(ProducerId id) const { return image_.table.find(id); }
  std::optional<ProducerInfo> describe(ProducerId id) const;
  /// Sorted by id.
  std::vector<ProducerInfo> describe_all() const;
  /// Those with an open transaction, the oldest transaction first.
  std::vector<ProducerInfo> describe_open() const;

  /// See ProducerImage.
  std::vector<uint8_t> encode(Offset offset, size_t bytes_max = SIZE_MAX) const {
    return image_.encode(offset, bytes_max);
  }
  std::shared_ptr<ProducerSnapshot> snapshot(Offset offset) const {
    return std::make_shared<ProducerSnapshot>(offset, image_);
  }
  static Result<ProducerState> decode(ConstBytes bytes, Offset expected_offset);
  void check_invariants() const;

 private:
  /// What a batch has replaced.
  struct Undo {
    Offset offset = 0;  // of the batch
    ProducerId id = kNoProducerId;
    std::optional<Entry> before;
    Offset last_offset_seen = -1;
  };
  Status check_sequence(const Entry* entry, BatchHeader batch) const;
  std::optional<AbortedTxnEntry> end_txn(Entry& entry, BatchHeader marker_batch, TxnMarker marker);
  /// Calls `change` with the producer's entry, which it adds if needed, and keeps `open_txns_` and `idle_` right.
  template <class Change>
  void edit(ProducerId id, const Change& change);
  void add_to_index(const Entry& entry);
  void remove_from_index(const Entry& entry);
  void erase(ProducerId id);
  /// Call before the batch at `offset` changes the producer.
  void note_undo(ProducerId id, Offset offset);
  void drop_oldest_undo();
  void drop_all_undo();

  ProducerImage image_;
  // Each producer is in one of these two.
  std::map<Offset, ProducerId> open_txns_;            // by first offset
  std::set<std::pair<WallMillis, ProducerId>> idle_;  // by the time of the last append
  Offset high_watermark_ = 0;
  std::list<Undo> undo_;
  Offset undo_from_ = INT64_MAX;  // `undo_` has all batches from here on
};

}  // namespace weir::log
