#include <set>

#include "base/wire/messages/add_partitions_to_txn.h"
#include "base/wire/messages/end_txn.h"
#include "base/wire/messages/find_coordinator.h"
#include "base/wire/messages/init_producer_id.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

wire::InitProducerIdResponse init(NodeWorld& w, ProducerId id = -1, ProducerEpoch epoch = -1,
                                  std::optional<std::string> transactional_id = {}) {
  wire::InitProducerIdRequest request;
  request.transactional_id = std::move(transactional_id);
  request.transaction_timeout_ms = 60'000;
  request.producer_id = id;
  request.producer_epoch = epoch;
  return w.call<wire::InitProducerIdResponse>(request, 4);
}

TEST(InitProducerId, EverybodyGetsANewId) {
  NodeWorld w;
  std::set<ProducerId> ids;
  auto take = [&](wire::InitProducerIdResponse r) {
    EXPECT_EQ(r.error_code, 0);
    EXPECT_EQ(r.producer_epoch, 0);
    EXPECT_GE(r.producer_id, 0);
    EXPECT_TRUE(ids.insert(r.producer_id).second) << r.producer_id;
  };
  for (int i = 0; i < 1100; ++i) take(init(w));  // more than a block of the controller's
  // An id that a client names may be another's.
  const ProducerId known = *ids.begin();
  take(init(w, known, 0));
  take(init(w, known, 5));
  w.restart();
  take(init(w));
}

TEST(AddPartitionsToTxn, ATransactionIsNamedOnce) {
  NodeWorld w;
  wire::AddPartitionsToTxnRequest request{.transactions = {{"a"}, {"b"}}};
  EXPECT_EQ(w.call<wire::AddPartitionsToTxnResponse>(request, 4).results_by_transaction.size(), 2u);
  request.transactions.push_back({"a"});
  EXPECT_EQ(w.call<wire::AddPartitionsToTxnResponse>(request, 4).error_code, number(ErrorCode::invalid_request));
}

TEST(EndTxn, ItDoesNotOvertakeTheRequestsBeforeIt) {
  NodeWorld w({{"transaction.state.log.num.partitions", "3"}}, 3);
  ASSERT_EQ(w.create("t"), 0);
  w.call<wire::FindCoordinatorResponse>(wire::FindCoordinatorRequest{"any", 1}, 2);
  w.world.run_for(1s);
  std::string id = "a";
  wire::InitProducerIdResponse producer;
  while ((producer = init(w, -1, -1, id)).error_code != 0 && id < "c") ++id[0];  // one that this node has
  ASSERT_EQ(producer.error_code, 0);
  wire::RecordBatchBuilder::Options options;
  options.producer_id = producer.producer_id;
  options.producer_epoch = producer.producer_epoch;
  options.base_sequence = 0;
  options.transactional = true;
  wire::RecordBatchBuilder batch(options);
  batch.append(w.node().services().runtime.wall_now(), std::nullopt, std::nullopt);
  std::vector<int16_t> errors;
  w.send<wire::ProduceResponse>(
      wire::ProduceRequest{id, -1, 5000, {{"t", {}, {{0, BufferChain{batch.build()}}}}}}, 12, w.lane,
      [&](const auto& r) { errors.push_back(r->responses.at(0).partition_responses.at(0).error_code); });
  w.send<wire::EndTxnResponse>(wire::EndTxnRequest{id, producer.producer_id, producer.producer_epoch, true}, 5, w.lane,
                               [&](const auto& r) { errors.push_back(r->error_code); });
  w.world.run_for(1s);
  EXPECT_EQ(errors, (std::vector<int16_t>{0, 0}));
  EXPECT_EQ(w.node().services().replicas.find({"t", 0})->last_stable_offset(), 2) << "the record and its marker";
}

TEST(InitProducerId, WhatIsRefused) {
  NodeWorld w;
  EXPECT_EQ(init(w, 7, -1).error_code, number(ErrorCode::invalid_request));
  EXPECT_EQ(init(w, -1, 7).error_code, number(ErrorCode::invalid_request));
  EXPECT_EQ(init(w, -1, -1, "").error_code, number(ErrorCode::invalid_request));
  const auto refused = init(w, -1, -1, "tx");
  EXPECT_EQ(refused.error_code, number(ErrorCode::not_coordinator));
  EXPECT_EQ(refused.producer_id, -1);
  EXPECT_EQ(refused.producer_epoch, -1);
}

TEST(InitProducerId, NewTransactionalIdsAreRefusedWhileTheirMemoryIsFull) {
  NodeWorld w({{"weir.transactional.ids.memory.bytes", "2000"}, {"transactional.id.expiration.ms", "60000"}});
  w.call<wire::FindCoordinatorResponse>(wire::FindCoordinatorRequest{"any", 1}, 2);
  w.world.run_for(1s);
  auto take = [&](char name) { return init(w, -1, -1, std::string(1000, name)).error_code; };
  EXPECT_EQ(take('a'), 0);
  EXPECT_EQ(take('b'), 0);
  EXPECT_EQ(take('c'), number(ErrorCode::policy_violation));
  EXPECT_EQ(take('a'), 0);
  w.world.run_for(125s);
  EXPECT_EQ(take('c'), 0);
}

}  // namespace
}  // namespace weir::broker
