// Tiers after unclean elections, lost metadata, lost objects and clones.
#include "tests/sim/checkers.h"
#include "tests/sim/workload/tier_scene.h"

namespace weir::sim {
namespace {

class TierDisaster : public TierScene {
 protected:
  using TierScene::TierScene;

  /// Node 1 fills the tier while node 2 is down. Then node 2 is elected. Leaves `written` as the tier has it.
  void elect_below_the_tiers_end() {
    begin({1, 2}, {{"unclean.leader.election.enable", "true"}});
    write(10);
    cluster->kill(1);
    ASSERT_TRUE(until([&] { return node(0).image().partition({"t", 0})->isr.size() == 1; }));
    write(60);
    replace_leader(0, 1);
  }
  void replace_leader(int from, int to) {
    world.run_for(3s);
    written.resize(tier().end);
    cluster->kill(from);
    ASSERT_TRUE(cluster->start(to));
    ASSERT_TRUE(until([&] { return is_led_by(to + 1); }));
  }

  /// An object of node 1 is stored while that stands still, and node 2 takes over.
  void depose_during_an_upload() {
    begin({1, 2, 3}, {{"local.retention.bytes", "-1"}});
    store.latency = 1s;
    for (const uint64_t before = store.requests(Call::put); store.requests(Call::put) == before && !HasFailure();)
      write(1);
    cluster->machine(0).pause();
    store.fault(Call::put) = {Kind::refused, 100};
    ASSERT_TRUE(until([&] { return is_led_by(2); }));
    world.run_for(1s);
    cluster->machine(0).resume();
    world.run_for(3s);
  }

  /// Returns the objects that the metadata has forgotten. No node runs afterwards.
  std::vector<std::string> set_metadata_back() {
    constexpr int kController = 1;
    options.nodes = 1;
    begin({1});
    tiers->metadata_is_doubtful = true;
    write(50);
    settle();
    const Offset known_end = tier().end;
    SimFs::Snapshot snapshot = cluster->machine(kController).fs().take_snapshot();
    write(150);
    settle();
    std::vector<std::string> forgotten;
    for (const wire::TierObject& object : tiers->objects_of(tier()))
      if (object.base >= known_end) forgotten.push_back(path_of(object));
    gap = {known_end, leader()->local_start_offset()};
    tier_id = tier().id;
    for (int i = 0; i < cluster->size(); ++i) cluster->power_off(i);
    cluster->machine(kController).fs().roll_back(std::move(snapshot));
    // A broker whose copy of the metadata is newer would refuse to go on.
    SimFs& disk = cluster->machine(0).fs();
    EXPECT_TRUE(disk.remove_tree(std::string(SimCluster::kLogDir) + "/__cluster_metadata-0").ok());
    return forgotten;
  }
  void start_again() {
    cluster->start_all();
    ASSERT_TRUE(until([&] { return is_led_by(1) && list_offset(kEnd).error_code == 0; }))
        << cluster->gave_up(0) << cluster->start_error();
  }

  log::OffsetSpan gap;
  Uuid tier_id;
};

TEST_F(TierDisaster, TheTierWinsOverEachLogThatIsElectedUncleanly) {
  ASSERT_NO_FATAL_FAILURE(elect_below_the_tiers_end());
  ASSERT_GT(written.size(), 50);
  write(100);
  EXPECT_EQ(read(), written);
  ASSERT_NO_FATAL_FAILURE(replace_leader(1, 0));
  write(50);
  EXPECT_EQ(read(), written);
  ASSERT_TRUE(cluster->start(1));
  ASSERT_TRUE(until([&] { return node(0).image().partition({"t", 0})->isr.size() == 2; }));
  cluster->kill(0);
  ASSERT_TRUE(until([&] { return is_led_by(2); }));
  EXPECT_EQ(read(), written);
}

TEST_F(TierDisaster, TheMutationTierLosesChangesRecords) {
  ASSERT_TRUE(set_mutation("tier-loses").ok());
  ASSERT_NO_FATAL_FAILURE(elect_below_the_tiers_end());
  write(5);
  EXPECT_NE(read(), written);
}

TEST_F(TierDisaster, ADeposedLeaderDoesNotChangeTheTier) {
  ASSERT_NO_FATAL_FAILURE(depose_during_an_upload());
  EXPECT_EQ(objects_in(tier().id), 1);
  EXPECT_EQ(tier().end, 0);
}

TEST_F(TierDisaster, TheMutationTierUnfencedIsCaught) {
  ASSERT_TRUE(set_mutation("tier-unfenced").ok());
  ASSERT_NO_FATAL_FAILURE(depose_during_an_upload());
  expected_failure = fmt::format("tier {} takes an object of epoch 0 in epoch 1", tier().id.to_string());
}

TEST_F(TierDisaster, ObjectsThatTheMetadataHasForgottenAreAdopted) {
  ASSERT_GT(set_metadata_back().size(), 10);
  ASSERT_NO_FATAL_FAILURE(start_again());
  write(50);
  EXPECT_EQ(read(), written);
  settle();
}

TEST_F(TierDisaster, AnObjectOfAnotherHistoryIsNotAdopted) {
  options.tier_limits.object_bytes = 3200;  // so that objects and segments end at different offsets
  const std::vector<std::string> forgotten = set_metadata_back();
  const auto object_at = [](const std::string& path) {
    return *replication::parse_object_name(path.substr(path.find('/') + 1));
  };
  const auto real = std::ranges::find_if(forgotten, [&](const auto& path) { return object_at(path).end > gap.end; });
  ASSERT_TRUE(real != forgotten.end() && object_at(*real).base < gap.end) << "an object must span the log's start";
  // Its rival is from a later leader, whose records the log does not have.
  wire::TierObject rival = object_at(*real);
  const ConstBytes bytes = as_bytes(*store.objects().at(*real));
  wire::TierTrailer trailer = *replication::decode_trailer(bytes.subspan(rival.bytes), tier_id, rival);
  trailer.last_epoch = ++rival.epoch;
  trailer.index.back().last = rival;
  auto line = store.open(cluster->machine(0).start_shard());
  cluster->machine(0).shard(0).post([&] {
    line->put(replication::object_path(tier_id, rival),
              {Buffer::copy_of(bytes.first(rival.bytes)), replication::encode_trailer(trailer)}, [](const auto&) {});
  });
  ASSERT_TRUE(until([&] { return store.objects().contains(replication::object_path(tier_id, rival)); }));
  line.reset();
  cluster->machine(0).kill();
  ASSERT_NO_FATAL_FAILURE(start_again());
  ASSERT_TRUE(until([&] { return tier().end >= rival.end; }));
  EXPECT_EQ(std::ranges::count(tiers->objects_of(tier()), rival), 0);
  EXPECT_EQ(read(), written);
}

TEST_F(TierDisaster, TheMutationTierNotAdoptedIsCaught) {
  ASSERT_TRUE(set_mutation("tier-not-adopted").ok());
  set_metadata_back();
  ASSERT_NO_FATAL_FAILURE(start_again());
  world.run_for(10s);
  expected_failure = fmt::format(
      "t-0: the offsets from {0} to {1} are reported as lost, but the store has not lost {0}", gap.from, gap.end);
}

TEST_F(TierDisaster, ARealGapIsReportedAndNeverSkipped) {
  const std::vector<std::string> forgotten = set_metadata_back();
  for (const std::string& path : forgotten) store.lose(path);
  ASSERT_NO_FATAL_FAILURE(start_again());
  EXPECT_TRUE(until([&] { return tiers->is_reported({"t", 0}, gap); }));
  write(100);
  ASSERT_TRUE(until([&] { return leader()->local_start_offset() > gap.end; }));
  EXPECT_EQ(std::ssize(read(0, 5s)), gap.from);
  EXPECT_EQ(fetch(gap.from).error_code, number(ErrorCode::kafka_storage_error));
  EXPECT_EQ(read(gap.end), written_from(gap.end));
  for (const std::string& path : forgotten) store.put_back(path);
  EXPECT_EQ(read(), written);
}

TEST_F(TierDisaster, TheLossOfTheNewestIndexCostsOnlyItsOwnObject) {
  begin({1}, {{"local.retention.ms", "500"}});
  write(200);
  settle();
  const wire::TierObject newest = tier().newest;
  store.lose(path_of(newest));
  restart(0);
  write(100);
  ASSERT_TRUE(until([&] { return leader()->local_start_offset() == 300; }));
  EXPECT_EQ(read(0, 5s), Values(written.begin(), written.begin() + newest.base));
  EXPECT_EQ(read(newest.end), written_from(newest.end));
  EXPECT_TRUE(tiers->is_reported({"t", 0}, {newest.base, newest.end}));
  store.put_back(path_of(newest));
  EXPECT_EQ(read(), written);
}

TEST_F(TierDisaster, ASearchByTimeDoesNotSkipLostRecords) {
  begin({1}, {{"local.retention.ms", "500"}});
  const WallMillis first = client->machine().wall();
  for (int i = 0; i < 100; ++i) write_one({"t", 0}, "v", first + i);
  settle();
  const std::vector<wire::TierObject> objects = tiers->objects_of(tier());
  for (size_t i = 3; i < objects.size(); ++i) store.lose(path_of(objects[i]));
  restart(0);
  EXPECT_EQ(list_offset(first + objects[2].base).offset, objects[2].base);
  EXPECT_EQ(list_offset(first + objects[3].base).error_code, number(ErrorCode::kafka_storage_error));
}

TEST_F(TierDisaster, TheAuditWritesAMissingObjectAgainOrReportsIt) {
  options.tier_limits.audit_interval = 10s;
  options.tier_limits.listing_names = 4;
  begin({1}, {{"local.retention.bytes", "20000"}});
  write(300);
  settle();
  const std::vector<wire::TierObject> objects = tiers->objects_of(tier());
  const wire::TierObject old = objects[1], recent = objects.back();
  ASSERT_LE(old.end, leader()->local_start_offset());
  ASSERT_GE(recent.base, leader()->local_start_offset());
  store.lose(path_of(old));
  store.lose(path_of(recent));
  EXPECT_TRUE(until([&] { return tiers->is_reported({"t", 0}, {old.base, old.end}); }));
  EXPECT_TRUE(until([&] { return store.objects().contains(path_of(recent)); }));
  EXPECT_FALSE(tiers->is_reported({"t", 0}, {recent.base, recent.end}));
  ASSERT_EQ(configure({{"local.retention.ms", "500"}}), ErrorCode::none);
  ASSERT_TRUE(until([&] { return leader()->local_start_offset() == 300; }));
  restart(0);
  EXPECT_EQ(list_offset(kStart).offset, 0);
  EXPECT_EQ(read(old.end), written_from(old.end));
}

TEST_F(TierDisaster, AClusterThatFindsAClonesObjectsStopsDeleting) {
  options.nodes = 1;
  options.controllers = 0;
  options.tier_limits.audit_interval = 5s;
  begin({1});
  write(50);
  settle();
  options.letter = 'm';
  SimCluster clone(world, options);
  clone.machine(0).power_off();
  clone.machine(0).fs().roll_back(cluster->machine(0).fs().take_snapshot());
  ASSERT_TRUE(clone.start(0)) << clone.start_error();
  ASSERT_TRUE(until([&] { return leading_replica(clone, {"t", 0}) != nullptr; }));
  const auto write_to_clone = [&] {
    wire::RecordBatchBuilder batch;
    batch.append(clone.machine(0).wall(), std::nullopt, as_bytes(std::string(1500, 'c')));
    leading_replica(clone, {"t", 0})
        ->produce(batch.build(), -1, 5s, log::PartitionLog::Origin::client, [](const auto&) {});
  };
  for (int i = 0; i < 3; ++i) clone.machine(0).shard(0).post(write_to_clone);
  write(50);
  ASSERT_TRUE(until([&] { return !node(0).tiers->status().strangers.empty(); }));
  EXPECT_EQ(read(), written);
  const size_t before = objects_in(tier().id);
  ASSERT_EQ(delete_below(90), ErrorCode::none);
  world.run_for(20s);
  EXPECT_GE(objects_in(tier().id), before);
}

class TierFolder : public TierScene {
 protected:
  TierFolder() : TierScene(/*is_folder=*/true) {}
};

TEST_F(TierFolder, AnAbsenceBeforeTheFolderReturnsIsNoLoss) {
  begin({1});
  write(100);
  settle();
  store.latency = 100ms;
  store.unmounted.insert(&cluster->machine(0));
  // It returns just after a request has found nothing.
  store.watchers.emplace_back([this, asked = false](const SimNode& from, Call, const std::string& name) mutable {
    if (&from != &cluster->machine(0)) return;
    if (asked && name.starts_with("markers")) store.unmounted.clear();
    asked |= !name.starts_with("markers");
  });
  EXPECT_EQ(read(), written);
  world.run_for(3s);
}

/// The checkers of all runs, not only those with a tier.
TEST_F(TierDisaster, AFollowerThatMovesItsStartByItselfIsCaught) {
  options.store = nullptr;
  cluster.emplace(world, options).start_all();
  client.emplace(world, ledger, "client", options.nodes);
  Checkers checkers(world, *cluster, ledger);
  std::string why;
  ASSERT_TRUE(until([&] { return checkers.converged(why); }));
  ASSERT_EQ(create("t", {1, 2, 3}, {{"remote.storage.enable", "false"}}), ErrorCode::none);
  write(10);
  ledger.deletion_asked({"t", 0}, 4);
  for (const Offset start : {4, 5}) {
    ASSERT_FALSE(world.failed());
    node(1).runtime.post([&] { EXPECT_TRUE(node(1).replicas.find({"t", 0})->log().advance_log_start(start).ok()); });
    world.run_for(100ms);
    checkers.check();
    checkers.compare_logs();
  }
  expected_failure = "t-0 on node 2 starts at 5, but only the records below 4 may be deleted";
}

}  // namespace
}  // namespace weir::sim
