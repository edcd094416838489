#pragma once
#include <map>
#include <set>

#include "base/wire/record_batch.h"

namespace weir::wire {

/// Tells which batches of a read belong to aborted transactions, as a read_committed consumer does (KIP-98).
class AbortedFilter {
 public:
  AbortedFilter() = default;
  /// `aborted`: the transactions that overlap the read, each with a `producer_id` and a `first_offset`.
  template <class Transactions>
  explicit AbortedFilter(const Transactions& aborted) {
    for (const auto& txn : aborted) ahead_.emplace(txn.first_offset, txn.producer_id);
  }

  /// Call it for every batch of the read, in order.
  bool is_aborted(const RecordBatchView& batch);
  /// The next batches of the read, with an empty batch of the same offsets in place of each aborted one. An incomplete
  /// batch at the end stays.
  Buffer without_aborted(const Buffer& batches);

 private:
  std::multimap<Offset, ProducerId> ahead_;  // by first offset
  std::set<ProducerId> producers_;           // in the middle of an aborted transaction
};

}  // namespace weir::wire
