#include "processor/monitor/service/history_repair.h"

#include <gmock/gmock.h>

#include "base/wire/messages/delete_records.h"
#include "processor/monitor/promql/api.h"
#include "processor/monitor/service/monitoring.h"
#include "tests/processor/monitor/host/monitor_world.h"

namespace weir::processor::monitor {
namespace {

/// Three simulated nodes with real folders `series`. The first one leads the topic, and they are counted from 0.
struct HistoryRepairTest : testing::Test {
  HistoryRepairTest() {
    std::filesystem::create_directories(top);
    EXPECT_EQ(w.create("metrics"), 0);
    add_and_truncate();
  }
  ~HistoryRepairTest() override {
    for (int i = 0; i < 3; ++i)
      if (w.cluster.up(i)) w.cluster.kill(i);
    SeriesArchive::remove(top);
  }
  std::unique_ptr<service::Service> make(broker::LocalNode& node) {
    const int i = node.node_id() - 1;
    auto made = Monitoring::open(node, std::make_unique<ShardThread>(node.runtime), nullptr, top + std::to_string(i))
                    .value();
    made->watch_brokers([] { return std::map<BrokerId, bool>{{1, false}, {2, false}, {3, false}}; });
    services[i] = made.get();
    return made;
  }
  /// Adds 1 to the counter `n`.
  void add() {
    w.world.run_for(2s);
    w.target = w.cluster.local(0).leader({"metrics", 0});
    wire::RecordBatchBuilder batch;
    batch.append(w.node_wall_now(), std::nullopt,
                 as_bytes(fmt::format(R"({{"name":"n","delta":1,"timestamp":{}}})", w.node_wall_now())));
    EXPECT_EQ(w.produce("metrics", batch.build()).error_code, 0);
    w.world.run_for(2s);
  }
  void add_and_truncate() {
    w.world.run_for(61s);  // then the first record makes the nodes save
    add();
    const wire::DeleteRecordsRequest request{{{"metrics", {{0, -1}}}}, 5000};
    EXPECT_EQ(w.call<wire::DeleteRecordsResponse>(request, 2).topics.at(0).partitions.at(0).error_code, 0);
  }
  void start(int i) {
    ASSERT_TRUE(w.cluster.start(i));
    w.world.run_for(15s);
  }
  void lose_folder(int i) {
    w.cluster.kill(i);
    SeriesArchive::remove(top + std::to_string(i));
  }
  /// The counter, and how the node complains.
  std::string state(int i) {
    std::string out;
    const auto work = [&](const SeriesSource& source, const promql::QueryLimits&) -> Result<std::string> {
      std::vector<std::string> warnings;
      TRY_ASSIGN(const std::string json, promql::respond({"query", {{"query", "max_over_time(n[1h]) or vector(0)"}}},
                                                         source, w.node_wall_now(), {}, &warnings));
      return json.substr(json.rfind('"') - 1, 1) + (warnings.empty() ? "" : " warning");
    };
    services[i]->monitor().query({}, work, [&](const Result<std::string>& r) { out = r ? *r : r.error().detail; });
    w.world.run_for(1s);
    service::Findings findings;
    std::vector<service::Loss> losses;
    services[i]->add_findings(findings);
    services[i]->add_losses(losses);
    for (const service::Finding& finding : findings.found) out += " " + finding.kind;
    for (const service::Loss& loss : losses) out += " " + loss.kind;
    return out;
  }

  const std::string top = testing::TempDir() + "weir-history-" + std::to_string(::getpid()) + "/";
  std::array<Monitoring*, 3> services{};
  /// A separate controller lets two brokers be down.
  broker::NodeWorld w{
      {{"weir.metrics.interval.ms", "0"}, {"weir.http.listeners", "127.0.0.1:8080"}, {"min.insync.replicas", "1"}},
      3,
      1,
      {[this](broker::LocalNode& node) { return make(node); }}};
};

TEST_F(HistoryRepairTest, TheHistoryOutlivesEachNodeInTurn) {
  for (int i = 0; i < 3; ++i) {
    lose_folder(i);
    start(i);
    add();
    EXPECT_EQ(state(i), std::to_string(i + 2));
  }
}

TEST_F(HistoryRepairTest, ANodeThatWasAwayForLongGetsWhatItMissed) {
  w.cluster.kill(2);
  add_and_truncate();
  add();
  start(2);
  EXPECT_EQ(state(2), "3");
}

TEST_F(HistoryRepairTest, NodesWaitForTheOnlyOneThatHasItAlsoAfterARestart) {
  w.cluster.kill(2);
  for (const int i : {0, 1}) lose_folder(i);
  for (const int i : {0, 1}) start(i);
  w.world.run_for(61s);
  add();
  w.cluster.kill(1);
  start(1);
  for (const int i : {0, 1}) EXPECT_EQ(state(i), "1 warning history_missing");
  start(2);
  for (const int i : {0, 1, 2}) EXPECT_EQ(state(i), "2");
}

TEST_F(HistoryRepairTest, WhatNoNodeHasIsALoss) {
  for (const int i : {0, 1, 2}) lose_folder(i);
  for (const int i : {0, 1, 2}) start(i);
  EXPECT_EQ(state(0), "0 warning history_lost");
}

TEST_F(HistoryRepairTest, FilesThatCannotBeOpenedAreLoadedWhenTheyCan) {
  for (const int i : {1, 2, 0}) {
    w.cluster.kill(i);
    w.world.run_for(5s);
  }
  auto holder = SeriesArchive::open(top + "0", {}).value();
  for (const int i : {1, 2}) SeriesArchive::remove(top + std::to_string(i));
  for (const int i : {0, 1, 2}) start(i);
  EXPECT_EQ(state(0), "0 warning not_advancing history_missing");
  holder.reset();
  w.world.run_for(61s);
  add();
  w.world.run_for(61s);
  for (const int i : {0, 1}) EXPECT_EQ(state(i), "2");
}

}  // namespace
}  // namespace weir::processor::monitor
