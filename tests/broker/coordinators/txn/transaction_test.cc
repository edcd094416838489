#include "broker/coordinators/txn/transaction.h"

#include <gtest/gtest.h>

namespace weir::broker {
namespace {

/// One transactional id, whose every state passes through its record.
struct TransactionalId : testing::Test {
  template <class Decide>
  ErrorCode run(const Decide& decide) {
    TxnDecision decision = decide(txn ? &*txn : nullptr, TxnContext{});
    if (decision.needs_id) decision = decide(txn ? &*txn : nullptr, TxnContext{0, next_id++});
    if (decision.next) txn = Transaction::from_record(decision.next->to_record());
    return decision.error;
  }
  ErrorCode init(std::optional<ProducerIdAndEpoch> expected = {}) {
    return run([&](const Transaction* t, const TxnContext& c) { return init_producer(t, expected, 1000, c); });
  }
  ErrorCode add(ProducerIdAndEpoch producer, int16_t version) {
    return run([&](const Transaction* t, const TxnContext& c) {
      return add_partitions(t, producer, {{"t", 0}}, version, c);
    });
  }
  ErrorCode end(ProducerIdAndEpoch producer, bool commit, int16_t version) {
    return run(
        [&](const Transaction* t, const TxnContext& c) { return end_transaction(t, producer, commit, version, c); });
  }
  void write_markers() { txn = complete(*txn, 0); }

  std::optional<Transaction> txn;
  ProducerId next_id = 10;
};

TEST_F(TransactionalId, AnEndMayBeRepeatedButNotReversed) {
  init();
  for (const int16_t version : {int16_t{1}, kTxnVersion2}) {
    const ProducerIdAndEpoch producer = txn->producer;
    EXPECT_EQ(add(producer, version), ErrorCode::none);
    EXPECT_EQ(end(producer, true, version), ErrorCode::none);
    EXPECT_EQ(end(producer, true, version), ErrorCode::concurrent_transactions);
    EXPECT_EQ(add(txn->next_producer(), version), ErrorCode::concurrent_transactions);
    write_markers();
    EXPECT_EQ(end(producer, true, version), ErrorCode::none);
    EXPECT_EQ(end(producer, false, version), ErrorCode::invalid_txn_state);
    EXPECT_EQ(txn->producer.epoch, producer.epoch + (version == kTxnVersion2));
  }
}

TEST_F(TransactionalId, ANewProducerAbortsAndFencesTheOldOne) {
  init();
  const ProducerIdAndEpoch old = txn->producer;
  add(old, 1);
  EXPECT_EQ(init(), ErrorCode::concurrent_transactions);
  EXPECT_EQ(txn->state, TxnState::prepare_abort);
  write_markers();
  EXPECT_EQ(init(old), ErrorCode::producer_fenced);
  EXPECT_EQ(init(), ErrorCode::none);
  EXPECT_EQ(add(old, 1), ErrorCode::producer_fenced);
  EXPECT_EQ(end(old, true, 1), ErrorCode::producer_fenced);
}

TEST_F(TransactionalId, AProducerWhoseTransactionTimedOutMayContinue) {
  init();
  const ProducerIdAndEpoch producer = txn->producer;
  add(producer, 1);
  run([](const Transaction* t, const TxnContext& c) { return fence_producer(*t, c); });
  write_markers();
  EXPECT_EQ(end(producer, true, 1), ErrorCode::producer_fenced);
  EXPECT_EQ(init(producer), ErrorCode::none);
  EXPECT_EQ(add(txn->producer, 1), ErrorCode::none);
}

TEST_F(TransactionalId, OnlyVersion2MayAbortWhatHasNotBegun) {
  init();
  EXPECT_EQ(end(txn->producer, false, 1), ErrorCode::invalid_txn_state);
  EXPECT_EQ(end(txn->producer, true, 2), ErrorCode::invalid_txn_state);
  EXPECT_EQ(end(txn->producer, false, 2), ErrorCode::none);
}

TEST_F(TransactionalId, AProducerIdIsReplacedWhenItsEpochsRunOut) {
  init();
  txn->producer.epoch = INT16_MAX - 1;
  const ProducerIdAndEpoch last = txn->producer;
  add(last, 2);
  EXPECT_EQ(end(last, true, 2), ErrorCode::none);
  EXPECT_EQ(txn->producer, (ProducerIdAndEpoch{10, INT16_MAX})) << "for the markers";
  write_markers();
  EXPECT_EQ(txn->producer, (ProducerIdAndEpoch{11, 0}));
  EXPECT_EQ(end(last, true, 2), ErrorCode::none) << "the response was lost";
  EXPECT_EQ(add(last, 2), ErrorCode::invalid_producer_id_mapping);
}

}  // namespace
}  // namespace weir::broker
