#pragma once
#include <deque>
#include <map>
#include <optional>
#include <set>

#include "base/wire/record_batch.h"

namespace weir::sim {

/// Applies the list of aborted transactions in a fetch response in both of the ways that clients have.
///
/// - Java, Sarama and kafka-python keep a set of producers. An entry adds its producer, and an abort marker removes it.
///   So an entry that stands twice does no harm.
/// - librdkafka and franz-go keep a queue of first offsets for each producer. An abort marker uses up one of them, and
///   the next one applies from its offset on.
class AbortedList {
 public:
  static constexpr const char* kDisagreement = "Java and librdkafka differ on whether a batch is aborted";

  /// `aborted`: each has a `producer_id` and a `first_offset`.
  template <class Transactions>
  explicit AbortedList(const Transactions& aborted) {
    for (const auto& txn : aborted) ahead_.emplace(txn.first_offset, txn.producer_id);
    for (const auto& [first, producer] : ahead_) queues_[producer].push_back(first);
  }

  /// Whether a consumer leaves out the batch's records; nothing if the clients differ. Call it for every batch, in
  /// order.
  std::optional<bool> hides(const wire::RecordBatchView& batch);

 private:
  std::multimap<Offset, ProducerId> ahead_;
  std::set<ProducerId> aborting_;
  std::map<ProducerId, std::deque<Offset>> queues_;
};

}  // namespace weir::sim
