#pragma once
#include <functional>

#include "base/wire/messages/add_offsets_to_txn.h"
#include "base/wire/messages/add_partitions_to_txn.h"
#include "base/wire/messages/describe_transactions.h"
#include "base/wire/messages/end_txn.h"
#include "base/wire/messages/init_producer_id.h"
#include "base/wire/messages/list_transactions.h"
#include "broker/context/name_pattern.h"
#include "broker/coordinators/led_partitions.h"
#include "broker/coordinators/txn/backup_barrier.h"
#include "broker/coordinators/txn/led_transactions.h"

namespace weir::broker {

/// Serves the requests for the transactional ids whose partition of `__transaction_state` this node leads. Errors
/// besides those of transaction.h: not_coordinator, coordinator_load_in_progress, coordinator_not_available. Lives on
/// the shard's thread.
class TxnCoordinator {
 public:
  using Addition = wire::AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction;
  using Added = wire::AddPartitionsToTxnResponse::AddPartitionsToTxnResult;

  void attach(Services& node) { node_ = &node, search_.emplace(node.runtime), barrier_.emplace(node); }
  void on_leadership(replication::Partition& partition, bool leads) {
    if (partition.tp().topic == kTransactionsTopic) barrier_->on_coordinators_changed();
    led_.on_leadership(*node_, partition, leads, kept_bytes_);
  }
  void tick() { led_.tick(); }
  void check_invariants() const { led_.check_invariants(); }
  const LedPartitions<LedTransactions>& led() const { return led_; }
  BackupBarrier& barrier() { return *barrier_; }

  /// Precondition: the request has a transactional id.
  void init(const wire::InitProducerIdRequest& request, Reply<wire::InitProducerIdResponse> reply);
  /// Adds partitions or, with `verify_only`, tells which were added before: the others get transaction_abortable.
  /// `version` is the transaction version.
  void add(const Addition& addition, int16_t version, Reply<Added> reply);
  void add_offsets(const wire::AddOffsetsToTxnRequest& request, Reply<wire::AddOffsetsToTxnResponse> reply);
  void end(const wire::EndTxnRequest& request, int16_t version, Reply<wire::EndTxnResponse> reply);
  void describe(const wire::DescribeTransactionsRequest& request, Reply<wire::DescribeTransactionsResponse> reply);
  /// The search for a pattern ends early once `abandoned` says so.
  void list(const wire::ListTransactionsRequest& request, std::function<bool()> abandoned,
            Reply<wire::ListTransactionsResponse> reply);

 private:
  void run(const std::string& id, LedTransactions::Decide decide, LedTransactions::Decided done);

  Services* node_ = nullptr;
  size_t kept_bytes_ = 0;
  std::optional<NameSearch> search_;
  std::optional<BackupBarrier> barrier_;
  LedPartitions<LedTransactions> led_{kTransactionsTopic};
};

}  // namespace weir::broker
