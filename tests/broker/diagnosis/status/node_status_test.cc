#include "broker/diagnosis/status/node_status.h"

#include <gmock/gmock.h>

#include "base/text/json_writer.h"
#include "tests/broker/group_client.h"

namespace weir::broker {
namespace {

using testing::HasSubstr;
using testing::Not;

/// Stands for the services, and gives its node a status.
struct StatusHolder final : service::Service {
  void stop(std::function<void()> done) override { done(); }
  bool uses_metric(std::string_view name) const override { return name == used; }
  std::string used;
  const service::ServiceList services{this};
  std::optional<NodeStatus> status;
};

struct StatusWorld {
  explicit StatusWorld(int nodes, Settings settings = {{"weir.metrics.quiet.replicas.max", "10"}})
      : w(std::move(settings), nodes, 0, {[this](LocalNode& node) {
            auto made = std::make_unique<StatusHolder>();
            holders[node.node_id() - 1] = made.get();
            return made;
          }}) {
    for (const auto& [i, holder] : holders) add_status(i);
    w.world.run_for(2s);
  }
  void add_status(int i) {
    holders[i]->status.emplace(w.cluster.local(i).runtime, *w.cluster.node(i), holders[i]->services, false).set_ready();
  }
  void restart(int i) {
    CHECK(w.cluster.start(i), "the node starts", i);
    CHECK(w.world.run_until([&] { return w.cluster.node(i)->ready(); }), "the node joins", i);
    add_status(i);
  }
  template <class T>
  T get(void (NodeStatus::*poll)(std::function<void(T)>), int machine = 0) {
    std::optional<T> got;
    (*holders.at(machine)->status.*poll)([&](T result) { got = std::move(result); });
    CHECK(w.world.run_until([&] { return got.has_value(); }), "a poll has an end");
    return *got;
  }
  std::string health(int machine) { return JsonWriter().value(**get(&NodeStatus::poll_health, machine)).take(); }

  std::map<int, StatusHolder*> holders;
  NodeWorld w;
};

TEST(NodeStatus, AnotherNodeFollowsALargeClusterByItsChanges) {
  StatusWorld s(3);
  s.w.create("t", 1100);
  s.w.world.run_for(3s);
  EXPECT_THAT(s.health(1), HasSubstr(R"("status":"ok")"));
  s.w.produce("t", 30);
  const auto busy = *s.get(&NodeStatus::poll_cluster, 1);
  EXPECT_EQ(busy->partitions.at(0).high_watermark, 30);
  EXPECT_GT(busy->partitions.at(0).records_in_rate, 0);
  EXPECT_EQ(busy->partitions.at(1099).high_watermark, 0);
  s.w.world.run_for(12s);
  EXPECT_EQ((*s.get(&NodeStatus::poll_cluster, 1))->partitions.at(0).records_in_rate, 0);
  s.w.cluster.kill(2);
  s.w.world.run_for(8s);
  EXPECT_THAT(s.health(1), HasSubstr(R"("n":1100,"of":1100)"));
}

TEST(NodeStatus, ASlowLinkAndACutOneAreNamed) {
  StatusWorld s(3);
  const BrokerId controller = s.w.cluster.node(0)->services().image().controller;
  const auto from = static_cast<uint32_t>(controller % 3), to = (from + 1) % 3;
  s.w.world.run_for(12s);
  s.w.world.network().delay(from, to, 200ms);
  s.w.world.run_for(25s);
  EXPECT_THAT(s.health(controller - 1), HasSubstr("link_slow"));
  s.w.world.network().delay(from, to, 0s);
  s.w.world.run_for(15s);
  EXPECT_THAT(s.health(controller - 1), HasSubstr(R"("status":"ok")"));
  s.w.world.network().cut_both(from, to);
  s.w.world.run_for(20s);
  EXPECT_THAT(s.health(controller - 1), HasSubstr(fmt::format("Node {} cannot connect to node {}", from + 1, to + 1)));
}

/// A node notices a disk that stands still only after its session timeout.
const Settings kPatient{{"broker.session.timeout.ms", "600000"}};

TEST(NodeStatus, WritesThatWaitForTheLeadersDiskAreAStall) {
  StatusWorld s(1, kPatient);
  s.w.create("t", 2);
  s.w.cluster.machine(0).fs().slow_factor = 300'000;
  s.w.produce("t");
  s.w.cluster.machine(0).fs().slow_factor = 1;
  for (const Duration pause : {2s, 15s}) {  // the partition's traffic has faded at the second look
    s.w.world.run_for(pause);
    EXPECT_THAT(s.health(0), HasSubstr("stalled on node 1: writes to 1 partition (t-0) wait for its own disk."));
  }
  s.w.world.run_for(200s);
  EXPECT_THAT(s.health(0), HasSubstr(R"("status":"ok")"));
}

TEST(NodeStatus, AFollowerThatStoresNothingStallsAcknowledgementsAndThenItsCopy) {
  StatusWorld s(3, kPatient);
  s.w.create("t", 2, {{"min.insync.replicas", "3"}});
  const int stuck = s.w.node().services().image().controller == 2 ? 2 : 1;
  s.w.produce("t");
  s.w.cluster.machine(stuck).fs().slow_factor = 300'000;
  s.w.produce("t");
  s.w.cluster.machine(stuck).fs().slow_factor = 1;
  s.w.world.run_for(2s);
  EXPECT_THAT(s.health(0), HasSubstr(fmt::format("(t-0) wait for node {}.", stuck + 1)));
  s.w.world.run_for(18s);
  EXPECT_THAT(s.health(3 - stuck),
              testing::AllOf(HasSubstr(fmt::format("Copying is stalled: node {} is behind in 1 partition", stuck + 1)),
                             Not(HasSubstr("partitions_stalled")), Not(HasSubstr("link_slow"))));
  s.w.world.run_for(200s);
  EXPECT_THAT(s.health(0), HasSubstr(R"("status":"ok")"));
}

TEST(NodeStatus, ANodeThatIsDownOrCatchesUpUnderAThrottleIsNotStalled) {
  StatusWorld s(3);
  const auto expect_no_stall_for = [&](int seconds) {
    for (int i = 0; i < seconds; ++i) {
      s.w.world.run_for(1s);
      ASSERT_THAT(s.health(0), Not(HasSubstr("_stalled"))) << i;
    }
  };
  s.w.create("t", 1, {{"leader.replication.throttled.replicas", "*"}});
  ASSERT_EQ(s.w.configure(replication::ConfigType::broker, "1", {{"leader.replication.throttled.rate", "100"}}), 0);
  const int away = s.w.node().services().image().controller == 2 ? 2 : 1;
  s.w.cluster.kill(away);
  for (int i = 0; i < 20; ++i) s.w.produce("t", 300);
  expect_no_stall_for(20);
  s.restart(away);
  expect_no_stall_for(60);
  EXPECT_THAT(s.health(0), HasSubstr("partitions_under_replicated"));
  ASSERT_EQ(s.w.configure(replication::ConfigType::broker, "1", {{"leader.replication.throttled.rate", "9000000"}}), 0);
  expect_no_stall_for(10);
  EXPECT_THAT(s.health(0), HasSubstr(R"("status":"ok")"));
}

TEST(NodeStatus, GroupsFollowCommitsAndDeletions) {
  StatusWorld s(1);
  GroupClient groups(s.w);
  s.w.create("t", 700);
  s.w.produce("t", 30);
  s.w.world.run_for(3s);
  for (const Offset commit : {10, 25}) {
    ASSERT_EQ(groups.commit("g", {"t", 0}, commit), 0);
    const service::GroupView group = (*s.get(&NodeStatus::poll_groups))->groups.at(0);
    EXPECT_EQ(group.lag, 30 - commit);
    EXPECT_GE(group.lag_ms, 3000);
  }
  EXPECT_THAT(s.get(&NodeStatus::own_metrics), Not(HasSubstr(R"(partition="2")")));
  s.w.remove("t");
  s.w.world.run_for(3s);
  EXPECT_THAT(s.get(&NodeStatus::metrics), Not(HasSubstr(R"(topic="t")")));
}

TEST(NodeStatus, QuietPartitionsHaveNoOwnSeriesUnlessARuleNamesTheMetric) {
  StatusWorld s(1);
  const std::string series = R"(weir_partition_high_watermark{topic="t",partition="0"} )";
  const auto own = [&] { return s.get(&NodeStatus::own_metrics); };
  s.w.create("t", 3);
  EXPECT_THAT(own(), HasSubstr(series + "0"));
  s.w.create("wide", 20);
  EXPECT_THAT(own(), testing::AllOf(Not(HasSubstr(series)), HasSubstr("weir_quiet_replicas 23")));
  EXPECT_THAT(s.get(&NodeStatus::metrics), HasSubstr(series + "0"));
  s.w.produce("t", 30);
  EXPECT_THAT(own(), HasSubstr(series + "0")) << "so that its rate has the first records";
  EXPECT_THAT(own(), testing::AllOf(HasSubstr(series + "30"), HasSubstr("weir_quiet_replicas 20")));
  s.w.world.run_for(OwnSeries::kQuietAfter + 1s);
  EXPECT_THAT(own(), Not(HasSubstr(series)));
  s.holders[0]->used = "weir_partition_high_watermark";
  EXPECT_THAT(own(), testing::AllOf(HasSubstr(series + "30"), Not(HasSubstr("weir_partition_isr_size"))));
}

TEST(NodeStatus, OnlyLastingTrafficAddsOwnSeriesBeyondTheLimit) {
  StatusWorld s(1);
  const auto own_after_traffic = [&] {
    for (int i = 0; i < 30; ++i) s.w.produce("t" + std::to_string(i));
    return s.get(&NodeStatus::own_metrics);
  };
  for (int i = 0; i < 30; ++i) s.w.create("t" + std::to_string(i), 1);
  EXPECT_THAT(s.get(&NodeStatus::own_metrics), HasSubstr("weir_quiet_replicas 30"));
  EXPECT_THAT(own_after_traffic(), HasSubstr("weir_quiet_replicas 20"));
  s.w.world.run_for(OwnSeries::kBusyAfter);
  EXPECT_THAT(own_after_traffic(), Not(HasSubstr("(quiet)")));
}

}  // namespace
}  // namespace weir::broker
