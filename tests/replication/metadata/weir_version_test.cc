#include "replication/metadata/weir_version.h"

#include <gtest/gtest.h>

#include "tests/replication/controller/sim_quorum.h"

namespace weir::replication::test {
namespace {

/// An incarnation id as the release of that level draws it.
Uuid process_of_level(WeirVersion level, uint64_t seed = 1) {
  SplitMix64 random(seed);
  if (level >= kLevel0_3) return draw_incarnation(random, 0, level);
  Uuid id = Uuid::from_random(random.next(), 0);
  if (level == kLevel0_2) store_be<uint32_t>(id.bytes.data(), kIncarnationMark);
  return id;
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
    for (const WeirVersion level : {kLevel0_1, kLevel0_2, kNewestLevel})
      ASSERT_EQ(level_of_process(process_of_level(level, seed)), level) << seed;
  }
  EXPECT_EQ(level_of_process({}), kLevel0_1);
}

TEST(WeirVersion, OnlyAHeldProcessPassesForOne) {
  SplitMix64 random(1);
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    ASSERT_TRUE(holds_level(draw_incarnation(random, 0, kLevel0_2)));
    for (const WeirVersion level : {kLevel0_1, kLevel0_2, kNewestLevel})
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
    o.controller.level_max = kLevel0_3;
    o.on_foreign_metadata = [&](const Error& error) { why = error.detail; };
  };
  c.start(3);
  ASSERT_TRUE(c.until([&] { return !why.empty(); }));
  EXPECT_TRUE(why.starts_with("the cluster is at weir.version 7, but weir.version.max is 3")) << why;
  c.world().run_for(std::chrono::seconds(2));
  EXPECT_TRUE(c[3].node->image()->brokers.empty());
}

TEST(WeirVersion, TheOldestNodeDecidesEvenIfItIsDown) {
  EXPECT_EQ(version_with(0, {3, 1, 2}).level(), 1);
  EXPECT_EQ(version_with(0, {3, 1, 2}).oldest_node(), 2);
  EXPECT_EQ(version_with(1, {3, 2, 3}).next(), 2);
  EXPECT_FALSE(version_with(2, {3, 2, 3}).next());
  EXPECT_EQ(version_with(2, {3, 3, 3}).next(), 3);
}

TEST(WeirVersion, OnlyTheLevelOfRelease02NeedsNoRecord) {
  EXPECT_EQ(version_with(0, {3, 2}).level(), 2);
  EXPECT_EQ(version_with(1, {3, 2}).level(), 2);
  EXPECT_EQ(version_with(0, {3, 3}).level(), 2);
  EXPECT_EQ(version_with(3, {3, 1}).level(), 3);
}

TEST(WeirVersion, VotersWithoutTheBrokerRoleCount) {
  EXPECT_EQ(version_with(0, {3}, {{9, Uuid()}}).level(), 1);
  EXPECT_EQ(version_with(0, {3}, {{9, process_of_level(2)}}).next(), 2);
  EXPECT_EQ(version_with(2, {3}, {{9, process_of_level(3)}}).next(), 3);
  EXPECT_FALSE(version_with(0, {3}, {{9, std::nullopt}}).next());
  EXPECT_EQ(version_with(0, {3}, {{9, std::nullopt}}).level(), 2);
  EXPECT_EQ(version_with(1, {3}, {{9, std::nullopt}}).level(), 1);
}

TEST(WeirVersion, ANewClusterHasTheNewestLevelAndKeepsIt) {
  SimCluster c(1);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  wire::UpdateFeaturesRequest lower;
  lower.feature_updates.push_back({kWeirVersionFeature, kLevel0_2, true, 3});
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
    c.tweak = [](QuorumNodeOptions& o) { o.incarnation_id = process_of_level(kLevel0_2); };
    c.start(1);
    c.tweak = nullptr;
    EXPECT_FALSE(c.until([&] { return c[2].node->image()->alive(1); }, std::chrono::seconds(3)));
    EXPECT_EQ(c[2].node->cluster_version().nodes.at(1), kLevel0_2);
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
