#include "replication/metadata/weir_version.h"

#include <gtest/gtest.h>

#include "replication/controller/controller.h"
#include "tests/replication/controller/sim_quorum.h"

namespace weir::replication::test {
namespace {

/// The incarnation id of a process that accepts this level. For 0, it states none.
Uuid process_of_level(WeirVersion level, uint64_t seed = 1) {
  SplitMix64 random(seed);
  return level > 0 ? draw_incarnation(random, 0, level) : Uuid::from_random(random.next(), 0);
}

/// Leaves the metadata of a cluster at level 3 on the disks, with all nodes down.
void store_old_cluster(SimCluster& c) {
  c.tweak = [](QuorumNodeOptions& o) {
    o.controller.level_max = 3;
    o.incarnation_id = process_of_level(kNewestLevel, o.node_id);
  };
  c.start_all();
  c.world().run_for(std::chrono::seconds(5));
  for (const BrokerId id : {1, 2, 3}) {
    ASSERT_EQ(finalized_level(*c[id].node->image()), 3);
    ASSERT_FALSE(c[id].node->image()->alive(id)) << "nothing serves at that level";
  }
  for (const BrokerId id : {1, 2, 3}) c.kill(id);
  c.tweak = nullptr;
}

/// All brokers are fenced.
ClusterVersion version_with(WeirVersion finalized, const std::vector<WeirVersion>& brokers,
                            const VoterProcesses& voters = {}) {
  MetadataImage image;
  if (finalized > 0) image.features[kWeirVersionFeature] = finalized;
  for (const WeirVersion level : brokers) {
    const auto id = static_cast<BrokerId>(image.brokers.size() + 1);
    image.brokers[id] = std::make_shared<BrokerImage>(BrokerImage{.id = id, .incarnation_id = process_of_level(level)});
  }
  return {image, voters};
}

TEST(WeirVersion, EveryIncarnationTellsItsLevel) {
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    for (const WeirVersion level : {WeirVersion{0}, kOldestLevel, kNewestLevel})
      ASSERT_EQ(level_of_process(process_of_level(level, seed)), level) << seed;
  }
  EXPECT_EQ(level_of_process({}), 0);
}

TEST(WeirVersion, OnlyAHeldProcessPassesForOne) {
  SplitMix64 random(1);
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    ASSERT_TRUE(holds_level(draw_incarnation(random, 0, kOldestLevel)));
    for (const WeirVersion level : {WeirVersion{0}, kNewestLevel})
      ASSERT_FALSE(holds_level(process_of_level(level, seed))) << seed;
  }
}

TEST(WeirVersion, ANodeThatMeetsAHigherLevelEndsWithoutUsingItsMetadata) {
  SimCluster c(3);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  c.kill(3);
  std::string why;
  c.tweak = [&](QuorumNodeOptions& o) {
    o.controller.level_max = kOldestLevel;
    o.on_foreign_metadata = [&](const Error& error) { why = error.detail; };
  };
  c.start(3);
  ASSERT_TRUE(c.until([&] { return !why.empty(); }));
  EXPECT_TRUE(why.starts_with("the cluster is at weir.version 7, but weir.version.max is 6")) << why;
  c.world().run_for(std::chrono::seconds(2));
  EXPECT_TRUE(c[3].node->image()->brokers.empty());
}

TEST(WeirVersion, TheOldestNodeDecidesEvenIfItIsDown) {
  EXPECT_FALSE(version_with(6, {7, 6, 7}).next());
  EXPECT_FALSE(version_with(6, {7, 3, 7}).next());
  EXPECT_EQ(version_with(6, {7, 7, 7}).next(), 7);
}

TEST(WeirVersion, VotersWithoutTheBrokerRoleCount) {
  EXPECT_FALSE(version_with(6, {7}, {{9, process_of_level(6)}}).next());
  EXPECT_FALSE(version_with(6, {7}, {{9, std::nullopt}}).next());
  EXPECT_EQ(version_with(6, {7}, {{9, process_of_level(7)}}).next(), 7);
}

TEST(WeirVersion, OnlyMostVotersWithoutAnOlderOneRaiseAnOldCluster) {
  const Uuid current = process_of_level(kNewestLevel), older = process_of_level(kOldestLevel - 1);
  EXPECT_TRUE(may_rise_to_oldest_level({{1, current}, {2, process_of_level(kOldestLevel)}, {3, std::nullopt}}));
  EXPECT_FALSE(may_rise_to_oldest_level({{1, current}, {2, std::nullopt}}));
  EXPECT_FALSE(may_rise_to_oldest_level({{1, current}, {2, Uuid()}, {3, std::nullopt}}));
  EXPECT_FALSE(may_rise_to_oldest_level({{1, current}, {2, current}, {3, older}}));
  EXPECT_TRUE(check_no_voter_is_older({{1, current}, {2, Uuid()}}).ok()) << "it may withhold its id";
}

TEST(WeirVersion, AnOldClusterRisesBeforeABrokerServes) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    SimCluster c(3, seed, false);
    store_old_cluster(c);
    for (const BrokerId id : {1, 2}) c.start(id);
    ASSERT_TRUE(c.until([&] { return c[1].node->image()->alive(1) || c[1].node->image()->alive(2); }));
    EXPECT_GE(finalized_level(*c[1].node->image()), kOldestLevel);
    c.start(3);
    EXPECT_TRUE(c.until([&] { return c.settled() && finalized_level(*c[1].node->image()) == kNewestLevel; }));
  }
}

TEST(WeirVersion, ANodeBesideAnOlderReleaseEndsAndLeavesTheLevel) {
  SimCluster c(3, 1, false);
  store_old_cluster(c);
  std::string why;
  c.tweak = [&](QuorumNodeOptions& o) {
    if (o.node_id == 1) o.incarnation_id = process_of_level(kOldestLevel - 1);
    o.on_foreign_metadata = [&why, id = o.node_id](const Error& error) {
      if (id != 1) why = error.detail;
    };
  };
  c.start_all();
  ASSERT_TRUE(c.until([&] { return !why.empty(); }));
  EXPECT_TRUE(why.starts_with("node 1 does not accept weir.version 6") && why.contains("Stop all nodes")) << why;
  c.world().run_for(std::chrono::seconds(5));
  for (const BrokerId id : {2, 3}) EXPECT_LE(finalized_level(*c[id].node->image()), 3);
}

TEST(WeirVersion, AnOlderBrokerThatWasLeftRunningLosesItsRegistration) {
  for (const WeirVersion level : {0, 3}) {
    SimCluster c(1);
    c.start_all();
    ASSERT_TRUE(c.until([&] { return c.settled(); }));
    MetadataImage image = *c[1].node->image();
    BrokerImage older = *image.broker(1);
    older.id = 9;
    older.fenced = true;  // so that the controller does not probe it
    older.incarnation_id = process_of_level(level);
    image.brokers[older.id] = std::make_shared<BrokerImage>(older);
    Offset end = 1000;
    Controller controller(
        *c[1].runtime, *c[1].transport, 1, {},
        {.append = [&](const MetadataRecords& records) -> Result<Offset> { return end += std::ssize(records); },
         .log_end = [&] { return end; },
         .voters = [] { return VoterProcesses(); }});
    controller.activate(image, kNoBroker, false);
    wire::BrokerHeartbeatRequest beat;
    beat.broker_id = older.id;
    beat.broker_epoch = older.epoch;
    auto code = ErrorCode::none;
    controller.handle(beat, {},
                      [&](const wire::BrokerHeartbeatResponse& r) { code = static_cast<ErrorCode>(r.error_code); });
    EXPECT_EQ(code, ErrorCode::stale_broker_epoch) << level;
  }
}

TEST(WeirVersion, ANewClusterHasTheNewestLevelAndKeepsIt) {
  SimCluster c(1);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  wire::UpdateFeaturesRequest lower;
  lower.feature_updates.push_back({kWeirVersionFeature, kOldestLevel, true, 3});
  EXPECT_EQ(c.call<wire::UpdateFeaturesResponse>(1, lower, 1)->error_code,
            static_cast<int16_t>(ErrorCode::invalid_update_version));
  EXPECT_EQ(finalized_level(*c[1].node->image()), kNewestLevel);
}

TEST(WeirVersion, ANodeThatGoesBackNeitherRegistersNorLeads) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    SimCluster c(3, seed, false);
    c.start_all();
    ASSERT_TRUE(c.until([&] { return c.settled(); }));
    c.kill(1);
    ASSERT_TRUE(c.until([&] { return c.settled(); }));
    c.tweak = [](QuorumNodeOptions& o) { o.incarnation_id = process_of_level(kOldestLevel); };
    c.start(1);
    c.tweak = nullptr;
    EXPECT_FALSE(c.until([&] { return c[2].node->image()->alive(1); }, std::chrono::seconds(3)));
    EXPECT_EQ(c[2].node->cluster_version().nodes.at(1), kOldestLevel);
    const BrokerId former = c.leader();
    c.kill(former);
    ASSERT_TRUE(c.until([&] { return c.leader() != kNoBroker; }));
    EXPECT_NE(c.leader(), 1);
    c.start(former);
    c.kill(1);
    c.start(1);
    EXPECT_TRUE(c.until([&] { return c.settled(); }));
  }
}

}  // namespace
}  // namespace weir::replication::test
