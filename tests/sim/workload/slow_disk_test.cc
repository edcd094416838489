// A node's event loop does not wait for its disk, however slow and busy that is.
#include <gtest/gtest.h>

#include "base/text/diag.h"
#include "base/wire/messages/list_offsets.h"
#include "tests/sim/checkers.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/workload/bulk_client.h"
#include "tests/sim/workload/flood_client.h"

namespace weir::sim {
namespace {

/// Asks node 1 for the first record of each partition by its time, in one request.
class TimeSearcher final : public ScriptedClient {
 public:
  using ScriptedClient::ScriptedClient;
  void search(const BulkClient::Topic& topic) { spawn(run(topic)); }
  bool settled(std::string& /*why*/) override { return has_ended_; }
  int found() const { return found_; }

 private:
  Script run(BulkClient::Topic topic) {
    co_await pause(1ms);
    wire::ListOffsetsRequest request;
    request.replica_id = -1;
    request.topics.push_back({topic.name, {}});
    for (PartitionId p = 0; p < topic.partitions; ++p) request.topics[0].partitions.push_back({p, -1, 0});
    wire::ListOffsetsResponse response;
    const Code code = co_await ask(1, Lane::append, request, 7, response, 30s);
    for (const auto& answered : response.topics) {
      for (const auto& partition : answered.partitions) found_ += partition.error_code == 0 && partition.offset == 0;
    }
    has_ended_ = true;
    co_return code;
  }

  int found_ = 0;
  bool has_ended_ = false;
};

class SlowDisk : public ::testing::Test {
 protected:
  static ClusterOptions options() {
    ClusterOptions o;
    o.small_limits["segment.bytes"] = "40000";
    o.tail_cache_bytes = 1 << 20;
    o.journal_bytes = 8 << 20;
    o.config["num.network.threads"] = "0";
    return o;
  }
  void SetUp() override {
    diag::set_level(diag::Level::off);
    cluster.start_all();
    ASSERT_TRUE(settles());
  }
  void TearDown() override {
    EXPECT_EQ(world.failure(), "");
    admin.shut();
    flood.shut();
    searcher.shut();
  }
  bool settles() {
    std::string why;
    for (const MonoTime end = world.now() + 120s; world.now() < end;) {
      world.run_for(100ms);
      if (admin.settled(why) && checkers.converged(why)) return true;
    }
    return false;
  }
  /// The epochs of the quorum and of all leaders, which count elections.
  int64_t elections() {
    broker::Services& node = cluster.node(1)->services();
    int64_t epochs = node.quorum.view().epoch;
    for (const auto& [name, topic] : node.image().topics) {
      for (const replication::PartitionImage& partition : topic->partitions) epochs += partition.leader_epoch;
    }
    return epochs;
  }
  uint64_t waits() { return static_cast<SimDisk&>(cluster.machine(0).shard(0).disk()).waits(); }

  SimWorld world{1};
  SimCluster cluster{world, options()};
  Ledger ledger{world};
  Checkers checkers{world, cluster, ledger};
  BulkClient admin{world, ledger, "admin", 3};
  FloodClient flood{world, ledger, "flood", 3};
  TimeSearcher searcher{world, ledger, "searcher", 3};
  const BulkClient::Topic old{"old", 60, 16'000};
};

TEST_F(SlowDisk, ASearchByTimeInManyColdPartitionsIsAnsweredAndMovesNoLeader) {
  admin.create(old, {1});
  admin.spread({"busy", 3}, {1, 2, 3});
  ASSERT_TRUE(settles());
  admin.write(old, 6);
  ASSERT_TRUE(settles());
  world.run_for(90s);  // the old segments are closed
  cluster.machine(0).fs().device.rate = {5'000'000, 200};
  flood.write({.topic = "busy", .record_bytes = 16'000, .in_flight = 8});
  world.run_for(5s);
  const int64_t before = elections();
  searcher.search(old);
  std::string why;
  ASSERT_TRUE(world.run_until([&] { return searcher.settled(why); }, 40s));
  world.run_for(5s);
  EXPECT_EQ(elections() - before, 0) << "leaders have moved";
  EXPECT_EQ(searcher.found(), old.partitions);
}

TEST_F(SlowDisk, TheLoopWaitsForNoFileWhilePartitionsAreMadeFilledReadAndRemoved) {
  const uint64_t before = waits();
  admin.create(old, {1});
  ASSERT_TRUE(settles());
  admin.write(old, 6);
  ASSERT_TRUE(settles());
  world.run_for(90s);
  admin.read(old, {.max_bytes = 1 << 20, .partition_max_bytes = 1 << 20, .end = 6});
  ASSERT_TRUE(settles());
  admin.move(old, {2});
  ASSERT_TRUE(world.run_until([&] { return !cluster.machine(0).fs().exists("/data/old-0"); }, 60s));
  world.run_for(30s);
  EXPECT_EQ(waits() - before, 0U);
}

}  // namespace
}  // namespace weir::sim
