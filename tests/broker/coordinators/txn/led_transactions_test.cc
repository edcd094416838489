// EndTxn, and the markers that follow it.
#include "broker/coordinators/txn/led_transactions.h"

#include "base/wire/messages/add_partitions_to_txn.h"
#include "base/wire/messages/describe_transactions.h"
#include "base/wire/messages/end_txn.h"
#include "base/wire/messages/init_producer_id.h"
#include "base/wire/messages/list_transactions.h"
#include "broker/context/faults.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

using namespace std::chrono_literals;

/// The coordinator is node 1. Topic "near" has its only replica there, and topic "far" on node 2.
struct TransactionEnds : testing::Test {
  TransactionEnds() {
    for (const auto& [name, node] : {std::pair("__transaction_state", 1), {"near", 1}, {"far", 2}}) {
      wire::CreateTopicsRequest request;
      auto& topic = request.topics.emplace_back();
      topic.name = name;
      topic.num_partitions = topic.replication_factor = -1;
      topic.assignments.push_back({0, {node}});
      EXPECT_EQ(w.call<wire::CreateTopicsResponse>(request, 7).topics.at(0).error_code, 0);
    }
    w.world.run_for(1s);
    producer = init("txn");
  }
  ~TransactionEnds() override { faults() = {}; }

  ProducerIdAndEpoch init(const std::string& id) {
    wire::InitProducerIdRequest request;
    request.transactional_id = id;
    request.transaction_timeout_ms = 30'000;
    const auto response = w.call<wire::InitProducerIdResponse>(request, 4);
    EXPECT_EQ(response.error_code, 0);
    return {response.producer_id, response.producer_epoch};
  }
  /// Writes one record to each topic, as a producer of KIP-890 does.
  void begin() {
    for (const auto& [topic, node] : {std::pair("far", 2), {"near", 1}}) {
      wire::RecordBatchBuilder batch(
          {.producer_id = producer.id, .producer_epoch = producer.epoch, .base_sequence = 0, .transactional = true});
      batch.append(w.node_wall_now(), std::nullopt, as_bytes("x"));
      wire::ProduceRequest request{.transactional_id = "txn", .acks = -1, .timeout_ms = 5000};
      request.topic_data.push_back({topic, {}, {{0, BufferChain{batch.build()}}}});
      w.target = node;
      EXPECT_EQ(w.call<wire::ProduceResponse>(request, 12).responses.at(0).partition_responses.at(0).error_code, 0);
    }
  }
  int16_t end(bool commit, int16_t version = 5) {
    const int16_t code = w.call<wire::EndTxnResponse>(wire::EndTxnRequest{"txn", producer.id, producer.epoch, commit},
                                                      version)
                             .error_code;
    w.world.run_for(1s);
    return code;
  }
  std::string state() {
    const wire::DescribeTransactionsRequest request{{"txn"}};
    const auto described = w.call<wire::DescribeTransactionsResponse>(request, 0).transaction_states.at(0);
    EXPECT_EQ(described.error_code, 0);
    return described.transaction_state;
  }
  /// What a read_committed consumer finds.
  std::string outcome(const std::string& topic) {
    replication::Partition& p = *w.cluster.node(topic == "far" ? 1 : 0)->services().replicas.find({topic, 0});
    if (p.last_stable_offset() < p.log_end_offset()) return "open";
    return p.log().aborted_txns(0, p.log_end_offset()).empty() ? "committed" : "aborted";
  }
  void commit_while_far_has_no_leader() {
    begin();
    w.cluster.kill(1);
    ASSERT_TRUE(w.world.run_until([&] {
      return w.node().services().image().partition({"far", 0})->leader == kNoBroker;
    }));
    EXPECT_EQ(end(true), 0);
    EXPECT_EQ(outcome("near"), "committed");
  }
  void bring_far_back() {
    w.cluster.start_all();
    auto serves = [&](int machine, const char* topic) {
      replication::Partition* p = w.cluster.node(machine)->services().replicas.find({topic, 0});
      return w.cluster.node(machine)->ready() && p && p->leads();
    };
    EXPECT_TRUE(w.world.run_until([&] { return serves(0, "__transaction_state") && serves(1, "far"); }));
    w.world.run_for(2s);
  }

  NodeWorld w{{}, 3};
  ProducerIdAndEpoch producer;
};

TEST_F(TransactionEnds, ACommitPutsOneMarkerIntoEveryPartition) {
  begin();
  EXPECT_EQ(outcome("far"), "open");
  EXPECT_EQ(end(true), 0);
  EXPECT_EQ(end(true), 0) << "the response was lost";
  EXPECT_EQ(state(), "CompleteCommit");
  for (const char* topic : {"near", "far"}) EXPECT_EQ(outcome(topic), "committed");
  EXPECT_EQ(w.node().services().replicas.find({"near", 0})->log_end_offset(), 2);
}

TEST_F(TransactionEnds, AnAbortHidesTheRecordsOfEveryPartition) {
  begin();
  EXPECT_EQ(end(false), 0);
  EXPECT_EQ(state(), "CompleteAbort");
  for (const char* topic : {"near", "far"}) EXPECT_EQ(outcome(topic), "aborted");
}

TEST_F(TransactionEnds, APartitionWithoutALeaderGetsItsMarkerLaterEvenFromTheNextCoordinator) {
  commit_while_far_has_no_leader();
  EXPECT_EQ(state(), "PrepareCommit");
  w.cluster.kill(0);
  bring_far_back();
  EXPECT_EQ(outcome("far"), "committed");
  EXPECT_EQ(state(), "CompleteCommit");
}

TEST_F(TransactionEnds, TheDeliberateBugLeavesSuchAPartitionHanging) {
  faults().leaderless_without_marker = true;
  commit_while_far_has_no_leader();
  bring_far_back();
  EXPECT_EQ(outcome("far"), "open");
}

TEST_F(TransactionEnds, ADeletedTopicNeedsNoMarker) {
  commit_while_far_has_no_leader();
  ASSERT_EQ(w.remove("far"), 0);
  w.world.run_for(1s);
  EXPECT_EQ(state(), "CompleteCommit");
}

TEST_F(TransactionEnds, ACommitAfterTheTimeoutIsFencedInBothProtocols) {
  begin();
  w.world.run_for(32s);
  EXPECT_EQ(end(true, 4), number(ErrorCode::producer_fenced));
  EXPECT_EQ(end(true, 5), number(ErrorCode::producer_fenced));
  EXPECT_EQ(end(false, 5), 0);
  for (const char* topic : {"near", "far"}) EXPECT_EQ(outcome(topic), "aborted");
}

TEST_F(TransactionEnds, TheTimeoutIsTheSameWhenTheTimeJumps) {
  for (const Duration step : {24h, -24h}) {
    producer = init("txn");
    // Nodes follow the step while the transaction is open.
    for (int i = 0; i < 3; ++i) w.cluster.machine(i).step_wall(step);
    w.world.run_for(20s);
    begin();
    w.world.run_for(25s);
    EXPECT_EQ(outcome("near"), "open");
    w.world.run_for(8s);
    EXPECT_EQ(outcome("near"), "aborted");
  }
}

TEST_F(TransactionEnds, AnIdThatWasUsedWhileTheClockWasBehindStays) {
  for (int i = 0; i < 3; ++i) w.cluster.machine(i).step_wall(30 * 24h);
  w.world.run_for(240s);
  EXPECT_EQ(init("txn").id, producer.id);
}

TEST_F(TransactionEnds, ATransactionThatBeganInTheFutureTimesOutAtTheNextCoordinator) {
  begin();
  for (int i = 0; i < 3; ++i) {
    w.cluster.kill(i);
    w.cluster.machine(i).step_wall(-24h);
  }
  bring_far_back();
  w.world.run_for(32s);
  EXPECT_EQ(outcome("near"), "aborted");
}

TEST_F(TransactionEnds, TransactionsAreListedByPattern) {
  init("other");
  wire::ListTransactionsRequest request;
  request.transactional_id_pattern = "t.n";
  const auto listed = w.call<wire::ListTransactionsResponse>(request, 2).transaction_states;
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed[0].producer_id, producer.id);
  request.transactional_id_pattern = "(";
  EXPECT_EQ(w.call<wire::ListTransactionsResponse>(request, 2).error_code,
            number(ErrorCode::invalid_regular_expression));
}

}  // namespace
}  // namespace weir::broker
