#include "broker/coordinators/txn/transaction.h"

#include "base/util/check.h"
#include "broker/context/faults.h"

namespace weir::broker {
namespace {

/// The last epoch is never given to a producer: the coordinator needs it to fence the one before.
bool exhausted(ProducerEpoch epoch) { return epoch >= INT16_MAX - 1; }

TxnDecision prepare(Transaction txn, bool commit, int16_t version, const TxnContext& context) {
  if (version >= kTxnVersion2) {
    if (exhausted(txn.producer.epoch)) {
      if (context.unused_id == kNoProducerId) return {.needs_id = true};
      txn.next_id = context.unused_id;
    }
    txn.last_epoch = txn.producer.epoch++;
  }
  if (txn.state != TxnState::ongoing) txn.started_ms = context.now;
  txn.state = commit ? TxnState::prepare_commit : TxnState::prepare_abort;
  txn.updated_ms = context.now;
  txn.version = version;
  return {.next = std::move(txn)};
}

/// The answer to an EndTxn for a transaction that has ended already.
ErrorCode repeated_end(TxnState state, bool commit) {
  if (state == (commit ? TxnState::complete_commit : TxnState::complete_abort)) return ErrorCode::none;
  if (state == (commit ? TxnState::prepare_commit : TxnState::prepare_abort)) return ErrorCode::concurrent_transactions;
  return ErrorCode::invalid_txn_state;
}

}  // namespace

const char* txn_state_name(TxnState state) {
  constexpr const char* kNames[] = {"Empty",        "Ongoing",        "PrepareCommit",
                                    "PrepareAbort", "CompleteCommit", "CompleteAbort"};
  return kNames[static_cast<size_t>(state)];
}

wire::TransactionLogValue Transaction::to_record() const {
  wire::TransactionLogValue value;
  value.producer_id = producer.id;
  value.producer_epoch = producer.epoch;
  value.last_producer_epoch = last_epoch;
  value.previous_producer_id = previous_id;
  value.next_producer_id = next_id;
  value.transaction_timeout_ms = timeout_ms;
  value.transaction_status = static_cast<int8_t>(state);
  value.transaction_start_timestamp_ms = started_ms;
  value.transaction_last_update_timestamp_ms = updated_ms;
  value.client_transaction_version = version;
  auto& topics = value.transaction_partitions.emplace();
  for (const TopicPartition& tp : partitions) {
    if (topics.empty() || topics.back().topic != tp.topic) topics.push_back({tp.topic, {}});
    topics.back().partition_ids.push_back(tp.partition);
  }
  return value;
}

std::optional<Transaction> Transaction::from_record(const wire::TransactionLogValue& value) {
  if (value.transaction_status < 0 || value.transaction_status > static_cast<int8_t>(TxnState::complete_abort))
    return std::nullopt;
  Transaction txn{.producer = {value.producer_id, value.producer_epoch},
                  .last_epoch = value.last_producer_epoch,
                  .previous_id = value.previous_producer_id,
                  .next_id = value.next_producer_id,
                  .timeout_ms = value.transaction_timeout_ms,
                  .state = static_cast<TxnState>(value.transaction_status),
                  .started_ms = value.transaction_start_timestamp_ms,
                  .updated_ms = value.transaction_last_update_timestamp_ms,
                  .version = value.client_transaction_version};
  if (!value.transaction_partitions) return txn;
  for (const auto& topic : *value.transaction_partitions)
    for (PartitionId partition : topic.partition_ids) txn.partitions.insert({topic.topic, partition});
  return txn;
}

TxnDecision init_producer(const Transaction* txn, std::optional<ProducerIdAndEpoch> expected, int32_t timeout_ms,
                          const TxnContext& context) {
  const bool current = !txn || !expected || *expected == txn->producer;
  if (!current) {
    // The producer missed the last bump: its response was lost, or its transaction timed out.
    const bool one_behind = expected->epoch == txn->last_epoch &&
                            expected->id == (exhausted(expected->epoch) && txn->producer.epoch == 0 ? txn->previous_id
                                                                                                    : txn->producer.id);
    if (!one_behind || txn->state == TxnState::ongoing) return {ErrorCode::producer_fenced};
  }
  if (txn && txn->prepared()) return {ErrorCode::concurrent_transactions};
  if (txn && txn->state == TxnState::ongoing) {
    TxnDecision decision = fence_producer(*txn, context);
    // A new producer takes over, so the old one must not get the new epoch.
    if (decision.next && !expected) decision.next->last_epoch = -1;
    decision.error = ErrorCode::concurrent_transactions;
    return decision;
  }
  Transaction next = txn ? *txn : Transaction{};
  if (current) {
    next.last_epoch = txn && expected ? txn->producer.epoch : ProducerEpoch{-1};
    if (txn && !exhausted(txn->producer.epoch)) {
      ++next.producer.epoch;
    } else {
      if (context.unused_id == kNoProducerId) return {.needs_id = true};
      next.previous_id = next.producer.id;
      next.producer = {context.unused_id, 0};
    }
  }
  next.state = TxnState::empty;
  next.timeout_ms = timeout_ms;
  next.started_ms = -1;
  next.updated_ms = context.now;
  return {.next = std::move(next)};
}

ErrorCode check_producer(const Transaction* txn, ProducerIdAndEpoch producer) {
  if (txn && txn->prepared() && txn->next_producer() == producer) return ErrorCode::concurrent_transactions;
  if (!txn || txn->producer.id != producer.id) return ErrorCode::invalid_producer_id_mapping;
  if (txn->producer.epoch != producer.epoch) return ErrorCode::producer_fenced;
  return txn->prepared() ? ErrorCode::concurrent_transactions : ErrorCode::none;
}

TxnDecision add_partitions(const Transaction* txn, ProducerIdAndEpoch producer,
                           const std::set<TopicPartition>& partitions, int16_t version, const TxnContext& context) {
  if (const ErrorCode error = check_producer(txn, producer); error != ErrorCode::none) return {error};
  const bool ongoing = txn->state == TxnState::ongoing;
  Transaction next = *txn;
  next.partitions.insert(partitions.begin(), partitions.end());
  if (ongoing && next.partitions.size() == txn->partitions.size()) return {};
  if (!ongoing) next.started_ms = context.now;
  next.state = TxnState::ongoing;
  next.updated_ms = context.now;
  next.version = version;
  return {.next = std::move(next)};
}

TxnDecision end_transaction(const Transaction* txn, ProducerIdAndEpoch producer, bool commit, int16_t version,
                            const TxnContext& context) {
  if (!txn) return {ErrorCode::invalid_producer_id_mapping};
  const bool ended = txn->state != TxnState::empty && txn->state != TxnState::ongoing;
  if (version >= kTxnVersion2 && ended && producer.epoch == txn->last_epoch) {
    // The first request has bumped the epoch, or replaced the id.
    const bool replaced = producer.id == txn->previous_id && exhausted(producer.epoch) && txn->producer.epoch == 0;
    if (replaced || producer.id == txn->producer.id) {
      // A producer repeats only what it has asked for, so it was the timeout that aborted its transaction. Applications
      // recover from this error, but not from invalid_txn_state (KAFKA-20785).
      const bool aborted = txn->state == TxnState::prepare_abort || txn->state == TxnState::complete_abort;
      return {commit && aborted ? ErrorCode::producer_fenced : repeated_end(txn->state, commit)};
    }
  }
  const ErrorCode error = check_producer(txn, producer);
  if (version < kTxnVersion2 && ended && producer == txn->producer) return {repeated_end(txn->state, commit)};
  if (error != ErrorCode::none) return {error};
  // With version 2, a producer that does not know whether a partition was added may always abort.
  if (txn->state != TxnState::ongoing && (commit || version < kTxnVersion2)) return {ErrorCode::invalid_txn_state};
  return prepare(*txn, commit, version, context);
}

TxnDecision fence_producer(const Transaction& txn, const TxnContext& context) {
  CHECK(txn.state == TxnState::ongoing, "only an ongoing transaction is fenced", static_cast<int>(txn.state));
  return prepare(txn, faults().fence_commits, kTxnVersion2, context);
}

Transaction complete(Transaction txn, WallMillis now) {
  CHECK(txn.prepared(), "only a prepared transaction completes", static_cast<int>(txn.state));
  txn.state = txn.state == TxnState::prepare_commit ? TxnState::complete_commit : TxnState::complete_abort;
  if (txn.next_id != kNoProducerId) txn.previous_id = txn.producer.id;
  txn.producer = txn.next_producer();
  txn.next_id = kNoProducerId;
  txn.partitions.clear();
  txn.updated_ms = now;
  return txn;
}

}  // namespace weir::broker
