// The rules "slow" and "again and again", and what else takes more than one look at nodes and partitions.
#include <gmock/gmock.h>

#include <algorithm>
#include <initializer_list>
#include <string>
#include <vector>

#include "broker/diagnosis/health/diagnosis.h"

namespace weir::broker::health {
namespace {

using service::EventKind;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

class NodeRules : public testing::Test {
 protected:
  using Of = service::LatencyView::Of;
  static constexpr WallMillis kPresent = 1'700'000'000'000;

  NodeRules() {
    f.cluster.time_ms = kPresent;
    f.cluster.quorum.leader = 1;
    f.cluster.topics = {{.name = "t", .min_insync_replicas = 2}};
    f.cluster.partitions = {{.topic = "t", .leader = 2, .replicas = {1, 2, 3}, .isr = {1, 2, 3}}};
    for (const BrokerId id : {1, 2, 3})
      f.cluster.nodes.push_back(
          {.id = id, .alive = true, .voter = true, .uptime_ms = 900'000, .latencies = {{.usual_ms = 2}}});
  }
  service::NodeView& at(size_t id) { return f.cluster.nodes[id - 1]; }
  /// Adds the event for each of these times, in seconds before the present.
  void happened(std::initializer_list<int64_t> ago_s, EventKind kind, BrokerId node, const char* state = "") {
    for (const int64_t s : ago_s)
      f.cluster.events.push_back(
          {.time_ms = kPresent - s * 1000, .kind = kind, .node = node, .former_node = node, .state = state});
    std::ranges::stable_sort(f.cluster.events, {}, &service::EventView::time_ms);
  }
  std::vector<std::string> warnings() const {
    std::vector<std::string> out;
    for (const service::ProblemView& p : diagnose(f).problems)
      if (p.severity > service::Severity::info) out.push_back(p.message);
    return out;
  }
  bool is_overdue(int64_t age_s, int64_t idle_s, int64_t usual_s) {
    f.cluster.partitions[0].transactions = {
        {7, 0, kPresent - age_s * 1000, "sink-1", kPresent - idle_s * 1000, usual_s * 1000}};
    return !warnings().empty();
  }

  Facts f;
};

TEST_F(NodeRules, ASlowDiskExplainsTheLinksOfItsNode) {
  at(2).latencies[0].high_ms = 1800;
  at(1).latencies.push_back({Of::follower, 2, 2500, 0});
  EXPECT_THAT(warnings(), ElementsAre(StartsWith("Writes are slow: node 2's disk takes 1.8s.")));
}

TEST_F(NodeRules, ADiskIsComparedWithItsPastAndWithTheOthers) {
  at(2).latencies[0] = {.high_ms = 120, .usual_ms = 100};
  EXPECT_THAT(warnings(), IsEmpty());
  at(2).latencies[0] = {.high_ms = 120, .usual_ms = 3};
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("takes 120ms")));
  at(2).latencies[0] = {.high_ms = 300, .usual_ms = 300};
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("takes 300ms")));
  f.cluster.nodes = {at(2)};
  EXPECT_THAT(warnings(), IsEmpty());
  at(1).latencies[0] = {.high_ms = 900, .usual_ms = 900};
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("takes 900ms")));
}

TEST_F(NodeRules, SlowLinksAreBlamedOnTheNodeThatTheyShare) {
  at(3).latencies.push_back({Of::link, 2, 200, 0});
  at(2).latencies.push_back({Of::link, 3, 210, 0});
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("between node 2 and node 3 takes 210ms")));
  at(1).latencies.push_back({Of::follower, 3, 1200, 0});
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("between node 3 and nodes 1 and 2 takes 1.2s")));
  f.findings.found = {{"node_overloaded", "3"}};
  EXPECT_THAT(warnings(), ElementsAre(StartsWith("Node 3 stalls repeatedly")));
}

TEST_F(NodeRules, PartitionsNameTheNodesAndTheLinkThatTheyLack) {
  f.cluster.partitions[0].isr = {1, 2};
  at(3).unreachable = {2};
  EXPECT_THAT(warnings(), ElementsAre(StartsWith("Node 3 cannot connect to node 2"),
                                      HasSubstr("they lack node 3. Node 3 cannot reach their leader, node 2.")));
  f.cluster.partitions[0].isr = {2};
  EXPECT_THAT(warnings().at(0), HasSubstr("they lack nodes 1 and 3."));
  f.cluster.partitions[0].leader.reset();
  at(2).alive = false;
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("wait for node 2."), StartsWith("Node 2 is down.")));
}

TEST_F(NodeRules, ANodeThatKeepsCrashingIsOneProblemAlsoWhileItIsUp) {
  happened({50, 30}, EventKind::node_down, 2);
  happened({90, 50, 30, 10, 5}, EventKind::isr_expand, 1);
  EXPECT_THAT(warnings(), IsEmpty());
  happened({10}, EventKind::node_down, 2, "restarted");
  happened({90, 70, 50, 30, 10}, EventKind::controller_change, 2);
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("3 times in 40s. Its process has kept running")));
  at(2).uptime_ms = 9000;
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("crashes or is killed")));
  EXPECT_EQ(diagnose(f).problems.at(0).since_ms, kPresent - 50'000);
  f.cluster.time_ms += 60'000;
  EXPECT_THAT(warnings(), IsEmpty());
}

TEST_F(NodeRules, WhatAnOperatorDoesIsNoSeries) {
  happened({50, 30, 10}, EventKind::node_down, 2, "restarted");
  const auto crashes = f.cluster.events;
  happened({51, 31, 11}, EventKind::node_down, 1, "stopped");
  happened({9, 7, 5, 3}, EventKind::leader_change, 3, "planned");
  EXPECT_THAT(warnings(), IsEmpty());
  f.cluster.events = crashes;
  happened({60}, EventKind::drill, kNoBroker, "began");
  EXPECT_THAT(warnings(), IsEmpty());
  happened({55}, EventKind::drill, kNoBroker, "passed");
  EXPECT_EQ(warnings().size(), 1U);
}

TEST_F(NodeRules, ElectionsAndChangesOfTheIsrRecur) {
  happened({80, 60, 40, 20}, EventKind::controller_change, 1);
  happened({70, 50, 30, 10}, EventKind::isr_shrink, 3);
  EXPECT_THAT(warnings(), IsEmpty()) << "the first election replaces nobody, and the node has not come back";
  happened({5}, EventKind::controller_change, 2);
  happened({60, 40, 20}, EventKind::isr_expand, 3);
  happened({70, 50, 30, 10}, EventKind::leader_change, 1, "failover");
  EXPECT_THAT(warnings(), ElementsAre(StartsWith("Node 1 keeps losing the leadership"),
                                      StartsWith("Node 3 keeps dropping out of the ISR: 4 times"),
                                      HasSubstr("keeps electing a controller: 4 times")));
}

TEST_F(NodeRules, ATransactionIsJudgedByItsWritesAndByThoseBeforeIt) {
  EXPECT_FALSE(is_overdue(60, 1, 0));
  EXPECT_TRUE(is_overdue(25, 25, 0));
  EXPECT_TRUE(is_overdue(90, 1, 0));
  EXPECT_FALSE(is_overdue(290, 200, 300));
  EXPECT_TRUE(is_overdue(700, 1, 300));
}

TEST_F(NodeRules, ALargeDiskWithRoomLeftIsANote) {
  at(1).disk_total_bytes = int64_t{1000} << 30;
  at(1).disk_free_bytes = int64_t{90} << 30;
  EXPECT_THAT(warnings(), IsEmpty());
  at(1).disk_free_bytes = int64_t{20} << 30;
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("98 % full")));
}

}  // namespace
}  // namespace weir::broker::health
