// Whole clusters whose disks run full, stall and rot: clients are still served, and the node recovers by itself.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text/diag.h"
#include "broker/context/services.h"
#include "log/batch.h"
#include "log/segment/segment_files.h"
#include "tests/sim/mutations.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/workload/admin.h"
#include "tests/sim/workload/fetch_loop.h"
#include "tests/sim/workload/producer.h"

namespace weir::sim {
namespace {

class BadDisk : public ::testing::Test {
 protected:
  static constexpr int kPartitions = 3;

  BadDisk()
      : world_(21),
        cluster_(world_, {.config = {{"weir.scrub.interval.ms", "10000"}}, .small_limits = {}, .companion = {}}),
        ledger_(world_),
        admin_(world_, ledger_, "admin", 3, {{"t", kPartitions}}),
        producer_(world_, ledger_, "p", 3, {.topics = {"t"}, .client = 1, .pace = 20ms}),
        consumer_(world_, ledger_, "c", 3, {"t"}, true) {
    diag::set_level(diag::Level::off);
    cluster_.start_all();
    admin_.start();
    producer_.start();
    until([&] { return ledger_.records_acknowledged() > 300; }, 20s);
  }
  ~BadDisk() override {
    for (Client* c :
         {static_cast<Client*>(&admin_), static_cast<Client*>(&producer_), static_cast<Client*>(&consumer_)})
      c->shut();
  }
  SimFs& fs(int i) { return cluster_.machine(i).fs(); }
  const replication::MetadataImage& image(int i) { return cluster_.node(i)->services().image(); }
  const replication::PartitionImage& t(PartitionId p, int seen_by) { return *image(seen_by).partition({"t", p}); }

  bool until(const std::function<bool()>& pred, Duration limit) {
    const MonoTime end = world_.now() + limit;
    while (!world_.failed() && world_.now() < end) {
      if (pred()) return true;
      world_.run_for(10ms);
    }
    EXPECT_FALSE(world_.failed()) << world_.failure();
    return false;
  }
  /// Runs for `length` and returns the longest time without an acknowledgment.
  Duration longest_gap(Duration length) {
    Duration longest{0};
    MonoTime last = world_.now();
    uint64_t acked = ledger_.records_acknowledged();
    until(
        [&] {
          if (std::exchange(acked, ledger_.records_acknowledged()) != ledger_.records_acknowledged())
            last = world_.now();
          longest = std::max(longest, world_.now() - last);
          return false;
        },
        length);
    return longest;
  }
  bool all_in_sync(int seen_by) {
    for (PartitionId p = 0; p < kPartitions; ++p)
      if (t(p, seen_by).isr.size() != 3) return false;
    return true;
  }
  /// Afterwards records are read from the disks. Returns whether the cluster is whole again.
  bool restart_all() {
    world_.run_for(2s);
    for (int i = 0; i < 3; ++i) cluster_.kill(i);
    cluster_.start_all();
    world_.run_for(3s);  // until all have registered again: the images on their disks have full ISRs, too
    return until([&] { return image(0).partition({"t", 0}) && t(0, 0).leader > 0 && all_in_sync(0); }, 30s);
  }
  /// Expects everything acknowledged to be read, in order and once.
  void expect_complete() {
    consumer_.start();
    producer_.finish();
    std::string why;
    EXPECT_TRUE(until([&] { return ledger_.complete(why); }, 60s)) << why;
  }
  /// Damages the replica that is next in line to lead, and kills the leader at the moment when that one is emptied.
  void lose_leader_during_copy() {
    ASSERT_TRUE(restart_all());
    // The leader must not be the controller, whose successor would prefer the replica that it hears from first.
    PartitionId p = kPartitions;
    for (int attempt = 0; attempt < 5 && p == kPartitions; ++attempt) {
      const int first = t(0, 0).leader - 1;
      cluster_.kill(first);
      world_.run_for(3s);
      cluster_.start(first);
      world_.run_for(5s);
      for (p = 0; p < kPartitions && cluster_.node(t(p, 0).leader - 1)->services().quorum.is_leader();) ++p;
    }
    ASSERT_LT(p, kPartitions);
    const int leader = t(p, 0).leader - 1, rotten = t(p, 0).replicas[t(p, 0).replicas[0] == leader + 1 ? 1 : 0] - 1;
    const std::string file = std::string(SimCluster::kLogDir) + "/t-" + std::to_string(p) + "/00000000000000000000.log";
    ASSERT_TRUE(fs(rotten).rot(file, 100, 1).ok());
    fs(rotten).refused_suffix = log::kRepairedSuffix;  // no room to rewrite the segment
    const auto* replica = cluster_.node(rotten)->services().replicas.find({"t", p});
    ASSERT_TRUE(world_.run_until([&] { return replica->log_end_offset() == 0; }));
    cluster_.kill(leader);
  }

  SimWorld world_;
  SimCluster cluster_;
  Ledger ledger_;
  Admin admin_;
  Producer producer_;
  Consumer consumer_;
};

TEST_F(BadDisk, OthersLeadWhileADiskIsFull) {
  const int full = t(0, 0).leader - 1, other = (full + 1) % 3;
  fs(full).quota_bytes = fs(full).used_bytes();
  EXPECT_LT(longest_gap(10s), 500ms);
  EXPECT_TRUE(image(other).broker(full + 1)->read_only);
  EXPECT_TRUE(image(other).alive(full + 1));
  for (PartitionId p = 0; p < kPartitions; ++p) {
    EXPECT_NE(t(p, other).leader, full + 1);
    EXPECT_EQ(t(p, other).isr.size(), 2u);
  }
  fs(full).quota_bytes = UINT64_MAX;
  EXPECT_TRUE(until([&] { return all_in_sync(other); }, 30s)) << "it returns by itself";
  expect_complete();
}

TEST_F(BadDisk, NothingIsLostWhenAllDisksAreFull) {
  for (int i = 0; i < 3; ++i) fs(i).quota_bytes = fs(i).used_bytes();
  world_.run_for(15s);
  for (PartitionId p = 0; p < kPartitions; ++p) EXPECT_NE(t(p, 0).leader, kNoBroker) << "it can be read";
  const uint64_t acked = ledger_.records_acknowledged();
  for (int i = 0; i < 3; ++i) fs(i).quota_bytes = UINT64_MAX;
  EXPECT_TRUE(until([&] { return ledger_.records_acknowledged() > acked + 100 && all_in_sync(0); }, 40s));
  expect_complete();
}

TEST_F(BadDisk, OthersLeadWhileADiskStandsStill) {
  const int stuck = t(0, 0).leader - 1, other = (stuck + 1) % 3;
  fs(stuck).slow_factor = 100'000;  // a sync takes 15 s and more
  fs(stuck).slowed_max = 60s;
  EXPECT_LT(longest_gap(10s), 3s);
  for (PartitionId p = 0; p < kPartitions; ++p) EXPECT_NE(t(p, other).leader, stuck + 1);
  fs(stuck).slow_factor = 1;
  EXPECT_TRUE(until([&] { return all_in_sync(other); }, 90s));
  expect_complete();
}

TEST_F(BadDisk, ARottenPartitionIsCopiedFromAnotherNode) {
  ASSERT_TRUE(restart_all());
  const int rotten = t(0, 0).leader - 1;
  const std::string file = std::string(SimCluster::kLogDir) + "/t-0/00000000000000000000.log";
  ASSERT_TRUE(fs(rotten).rot(file, 100, 1).ok());
  fs(rotten).refused_suffix = log::kRepairedSuffix;  // no room to rewrite the segment
  consumer_.start();                                 // fails the world if it gets CORRUPT_MESSAGE
  ASSERT_TRUE(until([&] { return t(0, 0).leader != rotten + 1; }, 5s)) << "another one leads";
  EXPECT_TRUE(until([&] { return all_in_sync(0); }, 30s)) << "and this one is whole again";
  auto* copy = cluster_.node(rotten)->services().replicas.find({"t", 0});
  ASSERT_NE(copy, nullptr);
  EXPECT_FALSE(copy->view(world_.now()).damaged);
  EXPECT_EQ(copy->log_start_offset(), 0);
  expect_complete();
}

TEST_F(BadDisk, NothingIsLostWithTheLeaderOfAReplicaThatWasJustEmptied) {
  ASSERT_NO_FATAL_FAILURE(lose_leader_during_copy());
  expect_complete();
}

TEST_F(BadDisk, TheCheckersCatchAReplicaThatIsEmptiedInTheIsr) {
  ASSERT_TRUE(set_mutation("emptied-in-isr").ok());
  lose_leader_during_copy();
  consumer_.start();
  world_.run_for(10s);
  ASSERT_TRUE(set_mutation("").ok());
  EXPECT_THAT(world_.failure(), ::testing::HasSubstr("a committed record was lost"));
}

TEST_F(BadDisk, ADeletedDirectoryIsCopiedAgainOnEachNodeInTurn) {
  for (int i = 0; i < 3; ++i) {
    const uint64_t life = cluster_.life(i);
    ASSERT_TRUE(until([&] { return fs(i).exists(std::string(SimCluster::kLogDir) + "/t-0"); }, 10s));
    ASSERT_TRUE(fs(i).remove_tree(std::string(SimCluster::kLogDir) + "/t-0").ok());
    EXPECT_LT(longest_gap(10s), 2s);
    EXPECT_TRUE(until([&] { return all_in_sync(i); }, 30s));
    EXPECT_FALSE(cluster_.node(i)->services().replicas.find({"t", 0})->log().damaged());
    EXPECT_EQ(cluster_.life(i), life);
  }
  ASSERT_TRUE(restart_all());
  expect_complete();
}

TEST_F(BadDisk, AReplicaWithoutFilesStaysOutOfTheIsrOfAnIdlePartition) {
  producer_.finish();
  world_.run_for(10s);  // a checkpoint, so that no start replays these records into memory
  ASSERT_TRUE(restart_all());
  world_.run_for(1s);  // until the leaders are settled
  const int leader = t(0, 0).leader - 1, follower = (leader + 1) % 3;
  const std::string dir = std::string(SimCluster::kLogDir) + "/t-0";
  for (const int other : {leader, (leader + 2) % 3})  // so that there is nothing to copy from
    ASSERT_TRUE(fs(other).rot(dir + "/00000000000000000000.log", 100, 1).ok());
  ASSERT_TRUE(fs(follower).remove_tree(dir).ok());
  const auto in_sync = [&] { return t(0, leader).in_sync(follower + 1); };
  ASSERT_TRUE(until([&] { return !in_sync(); }, 3s));
  EXPECT_FALSE(until(in_sync, 20s));
  EXPECT_TRUE(cluster_.node(follower)->services().replicas.find({"t", 0})->log().files_removed());
}

TEST_F(BadDisk, ReplicasThatAreAllDamagedRepairEachOther) {
  ASSERT_TRUE(restart_all());
  const std::string file = std::string(SimCluster::kLogDir) + "/t-0/00000000000000000000.log";
  const auto bytes = [&](int i) -> const auto& { return (*fs(i).open(file, false))->data(); };
  std::vector<FilePos> rotten;  // in another batch on each node
  for (size_t i = 0, at = 0; i < 3; ++i) {
    for (int skipped = 0; skipped < 3; ++skipped) at += log::BatchHeader(bytes(0).data() + at).size();
    rotten.push_back(at + log::BatchHeader::kSize);
  }
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(fs(i).rot(file, rotten[static_cast<size_t>(i)], 1).ok());
  consumer_.start();  // fails the world if it gets CORRUPT_MESSAGE
  const auto repaired = [&] {
    EXPECT_TRUE(all_in_sync(0)) << "no replica leaves the ISR";
    return std::ranges::all_of(
        rotten, [&](FilePos at) { return bytes(0)[at] == bytes(1)[at] && bytes(1)[at] == bytes(2)[at]; });
  };
  EXPECT_TRUE(until(repaired, 120s));
  expect_complete();
}

}  // namespace
}  // namespace weir::sim
