#include <gtest/gtest.h>

#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_topics.h"
#include "replication/quorum/snapshot_file.h"
#include "tests/replication/controller/sim_quorum.h"

namespace weir::replication::test {
namespace {

const std::string kDir = "/data/metadata-snapshots";

/// Three nodes that take a snapshot after a few changes.
struct Snapshots : ::testing::Test {
  Snapshots() {
    c.tweak = [](QuorumNodeOptions& o) {
      o.snapshots = {.log_dir = "/data", .log_bytes = 2000};
      o.on_foreign_metadata = [](const Error& e) { ADD_FAILURE() << e.message(); };
    };
  }

  /// Creates and deletes topics; one of them stays.
  void change(int topics) {
    for (int i = 0; i < topics; ++i) {
      wire::CreateTopicsRequest create;
      auto& t = create.topics.emplace_back();
      t.name = "t" + std::to_string(next_++);
      t.num_partitions = 3;
      t.replication_factor = 1;
      const BrokerId at = c.leader();
      ASSERT_NE(at, kNoBroker);
      ASSERT_EQ(c.call<wire::CreateTopicsResponse>(at, create, 7)->topics[0].error_code, 0);
      if (i == topics / 2) continue;
      wire::DeleteTopicsRequest remove;
      remove.topics.emplace_back().name = t.name;
      ASSERT_EQ(c.call<wire::DeleteTopicsResponse>(at, remove, 6)->responses[0].error_code, 0);
    }
  }
  std::vector<std::string> files(BrokerId id) {
    std::vector<std::string> out;
    const auto entries = c[id].machine->fs().list(kDir);
    for (const auto& e : *entries)
      if (e.name.ends_with(".checkpoint")) out.push_back(e.name);
    std::sort(out.begin(), out.end());
    return out;
  }
  Offset log_start(BrokerId id) { return c[id].logs->find({"__cluster_metadata", 0})->log_start_offset(); }
  /// How long ago the leader received the last request for its log or snapshot from this node.
  Duration silence_of(BrokerId id) {
    const auto replicas = c[c.leader()].node->view().replicas;
    return std::ranges::find(replicas, id, &QuorumReplicaView::id)->last_fetch_ago;
  }
  /// Starts a node that needs a snapshot, and returns as soon as the leader has named one.
  void return_for_snapshot(BrokerId absent) {
    c.kill(absent);
    c.world().run_for(5s);
    change(60);
    c.world().run_for(1s);
    c.start(absent);
    ASSERT_TRUE(c.until([&] { return silence_of(absent) < 1s; }));
    ASSERT_LT(c[absent].logs->find({"__cluster_metadata", 0})->log_end_offset(), log_start(c.leader()));
  }
  bool has_snapshot(BrokerId id, const std::string& name) { return c[id].machine->fs().exists(kDir + "/" + name); }
  bool agree() {
    if (!c.settled()) return false;
    for (auto& [id, m] : c.members()) {
      const MetadataDelta delta = difference(*c[1].node->image(), *m.node->image());
      if (!delta.changed_topics.empty() || !delta.deleted_topics.empty() || !delta.changed_brokers.empty())
        return false;
    }
    return true;
  }
  void damage(BrokerId id, const std::string& name, FilePos at) {
    ASSERT_TRUE(c[id].machine->fs().rot(kDir + "/" + name, at, 1).ok());
  }

  SimCluster c{3, 1, false};
  int next_ = 0;
};

}  // namespace

TEST_F(Snapshots, CutTheLogAndAStartLoadsThem) {
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  change(60);
  ASSERT_TRUE(c.until([&] { return agree(); }));
  for (BrokerId id = 1; id <= 3; ++id) {
    EXPECT_GT(log_start(id), 0) << id;
    EXPECT_LE(files(id).size(), 3u);
    EXPECT_GE(files(id).size(), 2u);
  }
  for (BrokerId id = 1; id <= 3; ++id) c.kill(id, true);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return agree(); }));
  EXPECT_EQ(c[1].node->image()->topics.size(), 1u);
}

TEST_F(Snapshots, AreTakenAtTheFirstChangeAfterTheInterval) {
  c.tweak = [](QuorumNodeOptions& o) {
    o.snapshots = {.log_dir = "/data", .log_bytes = 1 << 30, .interval = std::chrono::hours(1)};
  };
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  change(1);
  c.world().run_for(std::chrono::seconds(1));
  EXPECT_FALSE(c[1].machine->fs().exists(kDir));
  c.world().run_for(std::chrono::hours(1));
  change(1);
  EXPECT_TRUE(c.until([&] { return c[1].machine->fs().exists(kDir) && !files(1).empty(); }));
}

TEST_F(Snapshots, BringANodeUpToDateThatWasDownOrLostItsDisk) {
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  for (bool empty : {false, true}) {
    SCOPED_TRACE(empty);
    const BrokerId absent = c.leader() % 3 + 1;
    c.kill(absent);
    if (empty) c.replace_disk(absent);
    c.world().run_for(5s);  // until the leader no longer keeps its log for it
    ASSERT_TRUE(c.until([&] { return c.leader() != kNoBroker; }));
    change(60);
    ASSERT_GT(log_start(c.leader()), 0);
    c.start(absent);
    ASSERT_TRUE(c.until([&] { return agree(); }));
    EXPECT_GT(log_start(absent), 0);
    // It soon counts as a voter again, so the leader can do without the third node.
    c.world().run_for(std::chrono::seconds(1));
    c.kill(absent % 3 + 1);
    ASSERT_TRUE(c.until([&] { return c.leader() != kNoBroker; }));
    change(1);
    c.start(absent % 3 + 1);
    ASSERT_TRUE(c.until([&] { return agree(); }));
  }
}

TEST_F(Snapshots, TheLeaderKeepsTheOneThatIsBeingFetchedAndTheLogBehindIt) {
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  const BrokerId leader = c.leader(), slow = leader % 3 + 1;
  ASSERT_NO_FATAL_FAILURE(return_for_snapshot(slow));
  const std::string fetched = files(leader).back();
  c[slow].machine->pause();
  change(20);
  ASSERT_LT(silence_of(slow), 1s);
  c[slow].machine->resume();
  EXPECT_TRUE(c.until([&] { return has_snapshot(slow, fetched); }));
  EXPECT_LE(log_start(leader), snapshot_of_file(fetched)->offset);
  ASSERT_TRUE(c.until([&] { return agree(); }));
  change(20);
  EXPECT_FALSE(has_snapshot(leader, fetched));
}

TEST_F(Snapshots, TheLeaderKeepsItsLogForASlowFollowerUpToALimit) {
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  const BrokerId leader = c.leader(), slow = leader % 3 + 1;
  c[slow].machine->pause();
  const Offset needed = c[slow].logs->find({"__cluster_metadata", 0})->log_end_offset();
  change(20);
  EXPECT_LE(log_start(leader), needed);
  change(200);
  ASSERT_LT(silence_of(slow), 2s);
  EXPECT_GT(log_start(leader), needed);
  c[slow].machine->resume();
  EXPECT_TRUE(c.until([&] { return agree(); }));
}

TEST_F(Snapshots, AreNotFetchedByteByByteIfTheLogIsFetchedBatchByBatch) {
  c.tweak = [tweak = c.tweak](QuorumNodeOptions& o) {
    tweak(o);
    o.quorum.fetch_bytes = 1;
  };
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  const BrokerId leader = c.leader(), absent = leader % 3 + 1;
  ASSERT_NO_FATAL_FAILURE(return_for_snapshot(absent));
  const std::string fetched = files(leader).back();
  EXPECT_TRUE(c.until([&] { return has_snapshot(absent, fetched); }, 20ms));  // a round trip takes 0.1 ms
}

TEST_F(Snapshots, TheLeaderReplacesADamagedOneThatAFollowerNeeds) {
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  const BrokerId absent = c.leader() % 3 + 1;
  c.kill(absent);
  change(60);
  c.world().run_for(std::chrono::seconds(5));
  for (const std::string& name : files(c.leader())) damage(c.leader(), name, 100);
  c.start(absent);
  EXPECT_TRUE(c.until([&] { return agree(); }));
}

TEST_F(Snapshots, TheOneBeforeADamagedOneIsUsed) {
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  change(60);
  ASSERT_TRUE(c.until([&] { return agree(); }));
  const BrokerId victim = c.leader() % 3 + 1;
  c.kill(victim);
  const std::vector<std::string> all = files(victim);
  ASSERT_GE(all.size(), 2u);
  damage(victim, all.back(), 100);
  c.start(victim);
  ASSERT_TRUE(c.until([&] { return agree(); }));

  c.kill(victim);
  for (const std::string& name : files(victim)) damage(victim, name, 101);
  const Status refused = c.try_start(victim);
  ASSERT_FALSE(refused.ok());
  EXPECT_NE(refused.error().message().find("Put back a copy"), std::string::npos) << refused.error().message();
}

}  // namespace weir::replication::test
