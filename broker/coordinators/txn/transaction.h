#pragma once
#include <optional>
#include <set>

#include "base/util/topic_partition.h"
#include "base/wire/records/transaction_log_value.h"
#include "broker/coordinators/coordinator_record.h"

/// The rules for one transactional id: KIP-98, with the epoch bumps of KIP-360, KIP-588 and KIP-890. Pure. Kafka:
/// TransactionCoordinator and TransactionMetadata.
namespace weir::broker {

/// Numbered as in `__transaction_state`.
enum class TxnState : int8_t { empty, ongoing, prepare_commit, prepare_abort, complete_commit, complete_abort };
/// Kafka's name, such as "PrepareCommit".
const char* txn_state_name(TxnState state);

/// With version 2, every transaction ends with a new producer epoch, and partitions are added by their leaders.
inline constexpr int16_t kTxnVersion2 = 2;

struct Transaction {
  ProducerIdAndEpoch producer;
  ProducerEpoch last_epoch = -1;           // with which the producer may still ask for the current one
  ProducerId previous_id = kNoProducerId;  // whose epochs were used up
  ProducerId next_id = kNoProducerId;      // takes over when this transaction is complete
  int32_t timeout_ms = 0;
  TxnState state = TxnState::empty;
  std::set<TopicPartition> partitions;
  WallMillis started_ms = -1, updated_ms = -1;
  int16_t version = 0;

  /// Its outcome is decided, and its markers are being written.
  bool prepared() const { return state == TxnState::prepare_commit || state == TxnState::prepare_abort; }
  /// The id and epoch with which the producer continues.
  ProducerIdAndEpoch next_producer() const {
    return next_id == kNoProducerId ? producer : ProducerIdAndEpoch{next_id, 0};
  }

  wire::TransactionLogValue to_record() const;
  /// None for a state that is never written.
  static std::optional<Transaction> from_record(const wire::TransactionLogValue& value);
};

struct TxnContext {
  WallMillis now = 0;
  ProducerId unused_id = kNoProducerId;  // if a decision has asked for one
};

struct TxnDecision {
  ErrorCode error = ErrorCode::none;  // concurrent_transactions: decide again when the transaction is complete
  std::optional<Transaction> next{};  // to be written, even with an error
  bool needs_id = false;              // nothing is decided: call again with TxnContext::unused_id
};

/// InitProducerId. `txn` is null for an unknown transactional id. `expected`: the producer's current id and epoch, if
/// it has any. An ongoing transaction is aborted first.
TxnDecision init_producer(const Transaction* txn, std::optional<ProducerIdAndEpoch> expected, int32_t timeout_ms,
                          const TxnContext& context);
/// Adds the partitions, and begins a transaction if there is none.
TxnDecision add_partitions(const Transaction* txn, ProducerIdAndEpoch producer,
                           const std::set<TopicPartition>& partitions, int16_t version, const TxnContext& context);
/// Whether the producer may add to the transaction, or write to its partitions. Errors: invalid_producer_id_mapping,
/// producer_fenced, concurrent_transactions.
ErrorCode check_producer(const Transaction* txn, ProducerIdAndEpoch producer);
/// EndTxn. A repeated request succeeds.
TxnDecision end_transaction(const Transaction* txn, ProducerIdAndEpoch producer, bool commit, int16_t version,
                            const TxnContext& context);
/// Aborts an ongoing transaction with a new epoch, so that its producer can write no more.
TxnDecision fence_producer(const Transaction& txn, const TxnContext& context);
/// The state after all markers of a prepared transaction are written.
Transaction complete(Transaction txn, WallMillis now);

}  // namespace weir::broker
