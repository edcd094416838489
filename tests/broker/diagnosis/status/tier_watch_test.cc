#include "broker/diagnosis/status/tier_watch.h"

#include <gtest/gtest.h>

#include "base/cluster/version_levels.h"
#include "broker/diagnosis/health/diagnosis.h"
#include "broker/diagnosis/health/incidents.h"
#include "broker/diagnosis/health/resource_trends.h"

namespace weir::broker {
namespace {

using service::Finding;
using service::Severity;

/// Node 1 of two, whose store has worked, and holds records.
class TierWatchTest : public testing::Test {
 protected:
  TierWatchTest() {
    for (const BrokerId id : {1, 2}) {
      replication::BrokerImage broker;
      broker.fenced = false;
      image.brokers[id] = std::make_shared<const replication::BrokerImage>(broker);
    }
    image.store = {Uuid::from_random(1, 2), {1, 2}};
    image.tiers[{Uuid::from_random(3, 4), 0}] = std::make_shared<const wire::Tier>(wire::Tier{.end = 100});
    facts.status.place = "s3://records";
    facts.status.counts.fill({.requests = 1});
  }

  std::vector<Finding> after(Duration time) {
    facts.now = facts.now + time;
    return watch.look(facts);
  }
  void fail(replication::StoreCall call) {
    ++facts.status.counts[static_cast<size_t>(call)].requests;
    ++facts.status.counts[static_cast<size_t>(call)].errors;
    facts.status.trouble = {facts.now, facts.now, "access denied"};
  }
  void fall_behind(uint64_t mib) { facts.status.behind = {{{"t", 0}, facts.now, mib << 20, ""}}; }

  replication::MetadataImage image;
  TierFacts facts{.status = {}, .image = image, .self = 1, .now = MonoTime{0} + 1000s, .wall_now = 1'700'000'000'000};
  TierWatch watch;
};

TEST_F(TierWatchTest, AStoreThatHasWorkedMayFailForAMoment) {
  fail(replication::StoreCall::put);
  EXPECT_TRUE(after(9s).empty());
  const Finding found = after(1s).at(0);
  EXPECT_EQ(found.kind, "store_failing");
  EXPECT_EQ(found.detail, "access denied");
  EXPECT_EQ(found.effect, "");
  ++facts.status.counts[static_cast<size_t>(replication::StoreCall::get)].errors;
  EXPECT_EQ(after(1s).at(0).effect, "unreadable");
  facts.status.trouble.reset();
  EXPECT_TRUE(after(1s).empty());
}

TEST_F(TierWatchTest, AMissingRightIsNamedSoonAfterTheStart) {
  facts.status.counts.back() = {};
  fail(replication::StoreCall::remove);
  EXPECT_EQ(after(2s).at(0).kind, "store_failing");
}

TEST_F(TierWatchTest, AFolderThatIsNotSharedIsNamedSoonAfterTheStart) {
  image.store.readers = {2};
  fail(replication::StoreCall::get);
  EXPECT_EQ(after(2s).at(0).kind, "store_failing");
}

TEST_F(TierWatchTest, OnlyABrokerNeedsTheSetting) {
  facts.status.place.clear();
  fail(replication::StoreCall::get);
  EXPECT_EQ(after(0s).at(0).kind, "store_not_set");
  facts.self = 9;
  EXPECT_TRUE(after(0s).empty());
}

TEST_F(TierWatchTest, ABacklogIsANoteUntilItGrows) {
  fall_behind(900);
  facts.disk_left_ms = 730'000;
  EXPECT_TRUE(after(29s).empty());
  EXPECT_EQ(after(1s).at(0).severity, Severity::info);
  fall_behind(999);  // the uploads have passed the first records, and more wait
  const Finding found = after(29s).at(0);
  EXPECT_EQ(found.severity, Severity::warning);
  EXPECT_EQ(found.effect, "running_out");
  EXPECT_TRUE(found.detail.starts_with("Up to 1,000 MiB wait on its disk, which will be full in about 12m."))
      << found.detail;
  fall_behind(8);
  EXPECT_TRUE(after(7s).empty());
}

TEST_F(TierWatchTest, ATopicSaysWhatItsTierWaitsFor) {
  facts.status.unborn = {{"t", 0}, {"t", 1}};
  image.store.readers = {1};
  EXPECT_TRUE(after(0s).empty());
  const std::vector<Finding> found = after(10s);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_TRUE(found[0].detail.starts_with("The store's marker has not been read by node 2.")) << found[0].detail;
}

TEST_F(TierWatchTest, ACopyOfTheClusterIsCritical) {
  facts.status.strangers = {{{"t", 3}, "a/b"}};
  const Finding found = after(0s).at(0);
  EXPECT_EQ(found.kind, "store_shared");
  EXPECT_EQ(found.severity, Severity::critical);
}

/// The disk of node 1 is 95 % full.
health::Facts nodes_with_a_store(std::vector<Finding> found) {
  health::Facts f;
  f.cluster.quorum.leader = 1;
  for (const BrokerId id : {1, 2})
    f.cluster.nodes.push_back({.id = id, .host = "127.0.0.1", .alive = true, .uptime_ms = 9});
  f.cluster.nodes[0].disk_total_bytes = 1'000'000;
  f.cluster.nodes[0].disk_free_bytes = 50'000;
  f.findings.found = std::move(found);
  return f;
}

TEST_F(TierWatchTest, AnOutageOfTheStoreIsOneIncident) {
  fail(replication::StoreCall::get);
  fall_behind(10);
  health::Facts cluster = nodes_with_a_store(after(30s));
  cluster.findings.found.push_back({"store_failing", "2", "timed out"});
  const std::vector<service::ProblemView> problems = health::diagnose(cluster).problems;
  const std::vector<service::IncidentView> incidents = health::incidents_of(problems);
  ASSERT_EQ(incidents.size(), 1U);
  EXPECT_EQ(problems.at(0).message, "The store of tiered topics fails on nodes 1 and 2: access denied");
  EXPECT_EQ(incidents[0].effect, "unreadable");
  EXPECT_EQ(incidents[0].causes, std::vector{0});
  EXPECT_EQ(incidents[0].consequences.size(), 2U);  // the disk and the uploads
}

TEST(TieredDisk, FillsWithoutAWarningWhileTheStoreHasItsRecords) {
  health::ResourceTrends trends;
  for (int64_t uploaded = 10'000; uploaded <= 850'000; uploaded += 10'000) {
    trends.look({{.name = health::ResourceTrends::kDisk,
                  .used = 100'000 + uploaded,
                  .limit = 1'000'000,
                  .giving_way = uploaded}});
  }
  std::vector<Finding> found;
  trends.add_findings(1, found);
  EXPECT_TRUE(health::diagnose(nodes_with_a_store(found)).problems.empty());
  EXPECT_EQ(health::diagnose(nodes_with_a_store({})).problems.at(0).kind, "disk_full");
}

}  // namespace
}  // namespace weir::broker
