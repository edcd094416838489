// Nodes that get little CPU keep their roles, and still notice real faults.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "base/text/diag.h"
#include "tests/sim/checkers.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/workload/admin.h"
#include "tests/sim/workload/producer.h"

namespace weir::sim {
namespace {

/// Three nodes and a light producer. The parameter is the seed.
class Starved : public ::testing::TestWithParam<uint64_t> {
 protected:
  void SetUp() override {
    diag::set_level(diag::Level::off);
    cluster.start_all();
    admin.start();
    admin.finish();
    producer.start();
    world.run_for(8s);
    ASSERT_GT(ledger.records_acknowledged(), 0U);
    first_epoch = node(0).quorum.view().epoch;
    node(0).quorum.on_batch([this](const auto&, const auto&, const replication::MetadataImage& before) {
      for (int i = 0; i < 3; ++i) fencings += std::exchange(alive.at(i), before.alive(i + 1)) && !alive.at(i);
    });
  }
  void TearDown() override {
    checkers.check();
    EXPECT_EQ(world.failure(), "");
    admin.shut();
    producer.shut();
  }

  broker::Services& node(int i) { return cluster.node(i)->services(); }
  int controller() { return node(0).quorum.view().leader - 1; }
  int elections() { return node(0).quorum.view().epoch - first_epoch; }
  int factor() {
    return std::max(
        {node(0).runtime.leeway().factor(), node(1).runtime.leeway().factor(), node(2).runtime.leeway().factor()});
  }
  Duration below(Duration most) { return Duration(world.random().below(most.count())); }

  /// The machine runs for moments, between pauses of up to a second. One in twenty lasts up to 6 s.
  void starve(int i, MonoTime until) {
    const Duration pause = below(world.random().chance(1, 20) ? 6s : 1s);
    if (world.now() + pause >= until) return;
    cluster.machine(i).pause();
    world.schedule_in(pause, Trace::fault, 0, [this, i] { cluster.machine(i).resume(); });
    world.schedule_in(pause + below(50ms), Trace::fault, 0, [this, i, until] { starve(i, until); });
  }
  void starve_all(Duration length) {
    for (int i = 0; i < 3; ++i) starve(i, world.now() + length);
    world.run_for(length);
  }
  bool is_fenced_within(int victim, Duration limit) {
    return world.run_until([&] { return !node((victim + 1) % 3).image().alive(victim + 1); }, limit);
  }

  SimWorld world{GetParam()};
  SimCluster cluster{world, {}};
  Ledger ledger{world};
  Checkers checkers{world, cluster, ledger};
  Admin admin{world, ledger, "admin", 3, {{"t0", 3}}};
  Producer producer{world, ledger, "producer", 3, {.topics = {"t0"}, .client = 1, .pace = 500ms}};
  LeaderEpoch first_epoch = 0;
  std::array<bool, 3> alive{};
  int fencings = 0;
};

TEST_P(Starved, NodesKeepTheirRolesAndAreQuickAgainAfterwards) {
  const uint64_t before = ledger.records_acknowledged();
  starve_all(600s);
  EXPECT_GT(ledger.records_acknowledged(), before + 300);
  EXPECT_GT(node(0).runtime.leeway().starved_for(), 500s);
  world.run_for(150s);
  EXPECT_LE(elections(), 2);
  EXPECT_LE(fencings, 2);
  for (const auto& partition : node(0).image().topic("t0")->partitions) EXPECT_LE(partition.leader_epoch, 4);
  const int victim = controller();
  cluster.machine(victim).pause();
  EXPECT_TRUE(is_fenced_within(victim, 1s));
}

TEST_P(Starved, AKillIsNoticedAtOnce) {
  starve_all(60s);
  world.run_for(1s);
  ASSERT_GE(factor(), 4);
  const int victim = (controller() + static_cast<int>(GetParam() % 2)) % 3;
  cluster.kill(victim);
  EXPECT_TRUE(is_fenced_within(victim, 150ms));
}

TEST_P(Starved, AFrozenNodeIsStillNoticed) {
  starve_all(60s);
  const int victim = static_cast<int>(GetParam() % 3);
  cluster.machine(victim).pause();
  for (const int other : {1, 2}) starve((victim + other) % 3, world.now() + 90s);
  EXPECT_TRUE(is_fenced_within(victim, 90s));
}

TEST_P(Starved, RepeatedDrillsChangeNoLimit) {
  for (int round = 0; round < 8; ++round) {
    const int victim = (controller() + round % 2) % 3;
    const MonoTime end = world.now() + 5s;
    round % 4 < 2 ? cluster.machine(victim).pause() : world.network().isolate({static_cast<uint32_t>(victim)});
    EXPECT_TRUE(is_fenced_within(victim, 1800ms)) << round;
    world.run_for(end - world.now());
    cluster.machine(victim).resume();
    world.network().heal_all();
    world.run_for(5s);
    ASSERT_EQ(factor(), 1) << round;
  }
}

TEST_P(Starved, NorDoPausesOfOneControllerAfterTheOther) {
  for (int round = 0; round < 12; ++round) {
    SimNode& victim = cluster.machine(controller());
    victim.pause();
    world.run_for(5s);
    victim.resume();
    world.run_for(1200ms);
    ASSERT_EQ(factor(), 1) << round;
  }
}

TEST_P(Starved, QuietNodesStopFencingOneThatKeepsComingBack) {
  const int victim = (controller() + 1) % 3;
  for (int round = 0; round < 12; ++round) {
    cluster.machine(victim).pause();
    world.run_for(2s);
    cluster.machine(victim).resume();
    world.run_for(6s);
  }
  EXPECT_GE(fencings, 3);
  EXPECT_LE(fencings, 4);
}

INSTANTIATE_TEST_SUITE_P(Seeds, Starved, ::testing::Range<uint64_t>(1, 5));

}  // namespace
}  // namespace weir::sim
