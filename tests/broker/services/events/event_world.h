#pragma once
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/text/diag.h"
#include "broker/context/topic_creator.h"
#include "broker/services/events/event_api.h"
#include "broker/services/events/event_store.h"
#include "tests/sim/sim_cluster.h"

namespace weir::broker {

/// Simulated nodes with entities in the topic `orders`.
class EventWorld {
 public:
  /// What a process has besides its node.
  struct Process {
    Process(broker::Services& n, const EventStoreOptions& options) : node(n), store(n, options), client(n), api(n) {}
    broker::Services& node;
    EventStore store;
    EventClient client;
    EventApi api;
    std::shared_ptr<void> more;  // of the test
  };
  using Begin = std::function<void(Process&)>;

  explicit EventWorld(uint64_t seed = 1, int nodes = 1, EventStoreOptions options = {}, Begin begin = nullptr)
      : world(seed), store_options_(options), begin_(std::move(begin)), cluster(world, cluster_options(nodes)) {
    diag::set_level(diag::Level::off);
    cluster.start_all();
    EXPECT_TRUE(world.run_until([&] { return processes.size() == static_cast<size_t>(nodes); }, 60s));
    std::optional<ErrorCode> made;
    processes.begin()->second->node.topics.ensure("orders", [&](ErrorCode code) { made = code; });
    EXPECT_TRUE(world.run_until([&] { return made.has_value(); }, 60s));
    EXPECT_EQ(made, ErrorCode::none);
  }
  ~EventWorld() { diag::set_level(diag::Level::info); }

  void kill(int i) {
    cluster.kill(i);
    processes.erase(i);
  }
  /// The node that leads the partition; -1: none.
  int leader(PartitionId partition = 0) {
    for (int i = 0; i < cluster.size(); ++i) {
      auto* p = cluster.up(i) ? cluster.node(i)->services().replicas.find({"orders", partition}) : nullptr;
      if (p && p->leads()) return i;
    }
    return -1;
  }

  sim::SimWorld world;

 private:
  sim::ClusterOptions cluster_options(int nodes) {
    sim::ClusterOptions o;
    o.nodes = nodes;
    o.config = {{"num.partitions", "1"}};
    o.companion = [this](int i, LocalNode& node) {
      auto made = std::make_shared<Process>(node.services(), store_options_);
      processes[i] = made.get();
      made->api.start();
      if (begin_) begin_(*made);
      return made;
    };
    return o;
  }
  const EventStoreOptions store_options_;
  const Begin begin_;

 public:
  std::map<int, Process*> processes;  // of the nodes that serve
  sim::SimCluster cluster;
};

}  // namespace weir::broker
