#include "broker/context/topic_creator.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>

#include "base/text/diag.h"
#include "tests/sim/sim_cluster.h"

namespace weir::sim {
namespace {

using namespace std::chrono_literals;

TEST(TopicCreator, ANodeThatIsAwayGetsItsReplicasToo) {
  diag::set_level(diag::Level::off);
  SimWorld world(7);
  SimCluster cluster(world, {});
  cluster.start_all();
  auto live = [&](int i) {
    const auto& brokers = cluster.node(i)->services().image().brokers;
    return std::count_if(brokers.begin(), brokers.end(), [](const auto& b) { return !b.second->fenced; });
  };
  ASSERT_TRUE(world.run_until([&] { return live(0) == 3; }, 30s));
  cluster.kill(2);
  ASSERT_TRUE(world.run_until([&] { return live(0) == 2; }, 30s));

  std::optional<ErrorCode> made;
  broker::Services& node = cluster.node(0)->services();
  node.topics.ensure("__consumer_offsets", [&](ErrorCode code) { made = code; });
  ASSERT_TRUE(world.run_until([&] { return made.has_value(); }, 30s));
  EXPECT_EQ(made, ErrorCode::none);
  for (const auto& partition : node.image().topic("__consumer_offsets")->partitions)
    EXPECT_EQ(partition.replicas.size(), 3u);
}

TEST(TopicCreator, TheOffsetsTopicWaitsForItsBrokers) {
  diag::set_level(diag::Level::off);
  SimWorld world(7);
  SimCluster cluster(world, {.controllers = 1});
  auto create_with = [&](size_t brokers) {
    broker::Services& node = cluster.node(0)->services();
    EXPECT_TRUE(
        world.run_until([&] { return cluster.node(0)->ready() && node.image().brokers.size() == brokers; }, 30s));
    std::optional<ErrorCode> made;
    node.topics.ensure("__consumer_offsets", [&](ErrorCode code) { made = code; });
    EXPECT_TRUE(world.run_until([&] { return made.has_value(); }, 30s));
    return made;
  };
  ASSERT_TRUE(cluster.start(3) && cluster.start(0));
  EXPECT_EQ(create_with(1), ErrorCode::invalid_replication_factor);
  cluster.start_all();
  ASSERT_EQ(create_with(3), ErrorCode::none);
  EXPECT_EQ(cluster.node(0)->services().image().partition({"__consumer_offsets", 0})->replicas.size(), 3u);
}

}  // namespace
}  // namespace weir::sim
