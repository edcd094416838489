// Slow disks, slow commits and full links make no running node look stopped, and do not hide one that is.
#include <gtest/gtest.h>

#include <optional>

#include "base/text/diag.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/workload/admin.h"
#include "tests/sim/workload/flood_client.h"

namespace weir::sim {
namespace {

/// Three brokers with light writes. The parameter is the seed.
class SignsOfLife : public ::testing::TestWithParam<uint64_t> {
 protected:
  static constexpr uint64_t kLinkBytesPerSecond = 2'000'000;

  /// Without separate controllers, the brokers are the voters.
  void start(int controllers = 0) {
    diag::set_level(diag::Level::off);
    cluster.emplace(world, ClusterOptions{.journal_bytes = 16 << 20, .controllers = controllers});
    cluster->start_all();
    admin.emplace(world, ledger, "admin", 3, std::vector<Admin::Wanted>{{"t0", 6}});
    admin->start();
    admin->finish();
    world.run_for(3s);
    writer.emplace(world, ledger, "writer", 3);
    writer->write({.topic = "t0", .every = 100ms});
    world.run_for(5s);
    ASSERT_GT(writer->take_figures(world.now()).bytes, 0U);
    first_epoch = node(0).quorum.view().epoch;
    first_partition_epochs = partition_epochs();
    node(0).quorum.on_batch([this](const auto&, const replication::MetadataRecords& records, const auto&) {
      for (const auto& record : records)
        if (const auto* change = std::get_if<wire::BrokerRegistrationChangeRecord>(&record))
          fencings += change->fenced == 1;
    });
  }
  void TearDown() override {
    EXPECT_EQ(world.failure(), "");
    admin->shut();
    writer->shut();
  }

  broker::Services& node(int i) { return cluster->node(i)->services(); }
  int controller() { return node(0).quorum.view().leader - 1; }
  /// Grows with each change of a leader or an ISR.
  int partition_epochs() {
    int sum = 0;
    for (const auto& partition : node(0).image().topic("t0")->partitions) sum += partition.partition_epoch;
    return sum;
  }

  void set_disk(int i, Duration latency) {
    cluster->machine(i).fs().slow_factor = 1'000'000;
    cluster->machine(i).fs().slowed_max = latency;
  }
  void limit_links() {
    for (uint32_t from = 0; from < 3; ++from)
      for (const uint32_t step : {1U, 2U})
        world.network().link(from, (from + step) % 3).rate.bytes_per_second = kLinkBytesPerSecond;
  }
  /// The request waits for its commit.
  void change_metadata(int through) {
    wire::CreateTopicsRequest request;
    request.topics.push_back({.name = "new" + std::to_string(topics++), .num_partitions = 1, .replication_factor = 1});
    node(through).quorum.call(request, 7, 30s, [](const Result<wire::CreateTopicsResponse>&) {});
  }
  void slow_down_controllers(Duration latency) {
    for (int i = 3; i < cluster->size(); ++i) set_disk(i, latency);
    for (int round = 0; round < 6; ++round) {
      change_metadata(round % 3);
      world.run_for(3s);
    }
    for (int i = 3; i < cluster->size(); ++i) set_disk(i, 1ms);
  }

  void expect_no_upheaval() {
    world.run_for(10s);
    EXPECT_EQ(node(0).quorum.view().epoch - first_epoch, 0) << "elections";
    EXPECT_EQ(fencings, 0) << "fencings";
    EXPECT_EQ(partition_epochs() - first_partition_epochs, 0) << "changes of leaders and ISRs";
    EXPECT_GT(writer->take_figures(world.now()).bytes, 0U);
  }

  SimWorld world{GetParam(), {.net_window = 4 << 20}};
  Ledger ledger{world};
  std::optional<SimCluster> cluster;
  std::optional<Admin> admin;
  std::optional<FloodClient> writer;
  LeaderEpoch first_epoch = 0;
  int first_partition_epochs = 0, fencings = 0, topics = 0;
};

TEST_P(SignsOfLife, HeartbeatsDoNotWaitForCommits) {
  start(1);
  slow_down_controllers(2500ms);
  expect_no_upheaval();
}

TEST_P(SignsOfLife, VotersDoNotWaitForTheirDisks) {
  start(3);
  slow_down_controllers(2500ms);
  expect_no_upheaval();
}

TEST_P(SignsOfLife, LatenciesThatJumpChangeNothing) {
  start();
  for (int round = 0; round < 12; ++round) {
    // The first jump after a calm minute is the hardest, because the limits are at their lowest.
    const bool is_slow = round % 2 == 0;
    for (uint32_t i = 0; i < 3; ++i) {
      set_disk(static_cast<int>(i), is_slow && world.random().chance(3, 4) ? 50ms : 50us);
      for (const uint32_t step : {1U, 2U}) world.network().delay(i, (i + step) % 3, is_slow ? 100ms : 100us);
    }
    change_metadata(round % 3);
    world.run_for((is_slow ? 3s : 125s) + Duration(world.random().below(1'000'000'000)));
  }
  expect_no_upheaval();
}

TEST_P(SignsOfLife, ASecondOfRecordsInEachLinkChangesNothing) {
  start();
  limit_links();
  writer->write({.topic = "t0", .record_bytes = kLinkBytesPerSecond / 2, .batches = 2, .every = 5s});
  world.run_for(20s);
  writer->finish();
  expect_no_upheaval();
}

TEST_P(SignsOfLife, NorDoesALinkThatSuddenlyGetsSlow) {
  start();
  writer->write({.topic = "t0", .record_bytes = kLinkBytesPerSecond / 2, .batches = 2, .every = 1500ms});
  world.run_for(3s + Duration(world.random().below(1'000'000'000)));
  limit_links();
  world.run_for(10s);
  writer->finish();
  expect_no_upheaval();
}

TEST_P(SignsOfLife, ANodeThatFreezesUnderLoadIsFencedWithinASecond) {
  start();
  writer->write({.topic = "t0", .record_bytes = 10'000, .every = 5ms});
  world.run_for(2s);
  const int victim = (controller() + static_cast<int>(GetParam() % 2)) % 3;
  cluster->machine(victim).pause();
  EXPECT_TRUE(world.run_until([&] { return !node((victim + 1) % 3).image().alive(victim + 1); }, 1s));
}

INSTANTIATE_TEST_SUITE_P(Seeds, SignsOfLife, ::testing::Range<uint64_t>(1, 5));

}  // namespace
}  // namespace weir::sim
