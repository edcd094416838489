#include <gtest/gtest.h>

#include "base/text/diag.h"
#include "base/wire/record_batch.h"
#include "broker/api/handlers.h"
#include "broker/node.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/sim_node.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::broker {
namespace {

const TopicPartition kTp{"t", 0};

/// Three nodes with one topic of one partition.
struct Cluster {
  sim::SimWorld world;
  sim::SimCluster nodes;
  explicit Cluster(uint64_t seed) : world(seed), nodes(world, {.nodes = 3}) {
    diag::set_level(diag::Level::off);
    nodes.start_all();
    EXPECT_TRUE(world.run_until([&] { return all_ready(); }));
    wire::CreateTopicsRequest r;
    auto& topic = r.topics.emplace_back();
    topic.name = kTp.topic;
    topic.num_partitions = 1;
    topic.replication_factor = 3;
    on(0, [r](Services& s) { s.quorum.call(r, 7, 5s, [](Result<wire::CreateTopicsResponse>) {}); });
    EXPECT_TRUE(world.run_until([&] { return leader() >= 0; }));
  }
  bool all_ready() {
    for (int i = 0; i < nodes.size(); ++i)
      if (!nodes.node(i) || !nodes.node(i)->ready()) return false;
    return true;
  }
  /// Runs on the node's own turn.
  void on(int i, std::function<void(Services&)> act) {
    nodes.machine(i).shard(0).post([this, i, act] { act(nodes.node(i)->services()); });
  }
  replication::Partition* partition(int i) {
    return nodes.node(i) ? nodes.node(i)->services().replicas.find(kTp) : nullptr;
  }
  int leader() {
    for (int i = 0; i < nodes.size(); ++i)
      if (auto* p = partition(i); p && p->leads()) return i;
    return -1;
  }
  void produce(int records) {
    wire::RecordBatchBuilder batch;
    for (int i = 0; i < records; ++i) batch.append(i, std::nullopt, as_bytes("x"));
    bool acked = false;
    on(leader(), [&, bytes = batch.build()](Services& s) {
      s.replicas.find(kTp)->produce(bytes, -1, 5s, log::PartitionLog::Origin::client,
                                    [&](Result<replication::ProduceOutcome> r) { acked = r.ok(); });
    });
    EXPECT_TRUE(world.run_until([&] { return acked; }));
  }
  template <class Response, class Request>
  Response ask(int i, void (*handler)(const ApiRequest&, Request, Reply<Response>), Request body, int16_t version) {
    ApiRequest request{nodes.node(i)->services(), {}, {}};
    request.header.api_version = version;
    std::optional<Response> got;
    handler(request, std::move(body), [&](Response r) { got = std::move(r); });
    EXPECT_TRUE(got) << "answered from memory";
    return got.value_or(Response{});
  }
  wire::ListOffsetsResponse::ListOffsetsPartitionResponse latest(int i, int16_t version, int8_t isolation = 0) {
    wire::ListOffsetsRequest r;
    r.replica_id = -1;
    r.isolation_level = isolation;
    r.topics.push_back({kTp.topic, {{kTp.partition, -1, -1}}});
    return ask<wire::ListOffsetsResponse>(i, handle_list_offsets, r, version).topics[0].partitions[0];
  }
  ErrorCode delete_all(int i) {
    wire::DeleteRecordsRequest r;
    r.topics.push_back({kTp.topic, {{kTp.partition, -1}}});
    return static_cast<ErrorCode>(
        ask<wire::DeleteRecordsResponse>(i, handle_delete_records, r, 2).topics[0].partitions[0].error_code);
  }
};

}  // namespace

TEST(DeleteRecords, UpToTheEndMeansWhatIsCommitted) {
  Cluster c(1);
  c.produce(5);
  std::optional<wire::DeleteRecordsResponse> got;
  c.on(c.leader(), [&](Services& s) {
    wire::RecordBatchBuilder batch;
    batch.append(0, std::nullopt, as_bytes("not committed yet"));
    s.replicas.find(kTp)->produce(batch.build(), 1, 5s, log::PartitionLog::Origin::client, [](const auto&) {});
    wire::DeleteRecordsRequest r;
    r.timeout_ms = 5000;
    r.topics.push_back({kTp.topic, {{kTp.partition, -1}}});
    ApiRequest request{s, {}, {}};
    request.header.api_version = 2;
    handle_delete_records(request, r, [&](wire::DeleteRecordsResponse response) { got = std::move(response); });
  });
  ASSERT_TRUE(c.world.run_until([&] { return got.has_value(); }));
  EXPECT_EQ(got->topics[0].partitions[0].error_code, 0);
  EXPECT_EQ(got->topics[0].partitions[0].low_watermark, 5);
}

/// KIP-207. When all nodes come back, the new leader's high watermark is behind what was committed for a while.
TEST(ListOffsets, TheEndOfAPartitionNeverFallsOverARestartOfAllNodes) {
  int refused = 0;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    Cluster c(seed);
    c.produce(20);
    ASSERT_EQ(c.latest(c.leader(), 7).offset, 20);
    for (int i = 0; i < 3; ++i) c.nodes.power_off(i);
    c.nodes.start_all();
    auto known = [&] {
      const int leader = c.leader();
      if (leader < 0) return false;
      const auto now = c.latest(leader, 7), old = c.latest(leader, 4), committed = c.latest(leader, 7, 1);
      EXPECT_EQ(committed.error_code, now.error_code);
      if (now.error_code == 0) {
        EXPECT_EQ(now.offset, 20);
        return true;
      }
      EXPECT_EQ(static_cast<ErrorCode>(now.error_code), ErrorCode::offset_not_available);
      EXPECT_EQ(static_cast<ErrorCode>(old.error_code), ErrorCode::leader_not_available);
      EXPECT_EQ(now.offset, -1);
      EXPECT_EQ(c.delete_all(leader), ErrorCode::offset_not_available);
      ++refused;
      return false;
    };
    EXPECT_TRUE(c.world.run_until(known));
  }
  EXPECT_GT(refused, 0) << "a restart in which the high watermark is known at once shows nothing";
}

}  // namespace weir::broker
