#include "processor/monitor/service/series_watch.h"

#include <gmock/gmock.h>

#include "base/cluster/own_topics.h"
#include "tests/processor/monitor/host/monitor_world.h"

namespace weir::processor::monitor {
namespace {

struct SeriesWatchTest : testing::Test {
  SeriesWatchTest() { EXPECT_EQ(w.nodes.create("metrics"), 0); }
  std::vector<service::Loss> losses_after(const std::vector<std::string>& records) {
    if (!records.empty()) w.produce("metrics", records);
    w.nodes.world.run_for(2s);
    std::vector<service::Loss> out;
    watch->add_losses(out);
    return out;
  }
  std::string record(int64_t age_ms, int id = 0) const {
    return fmt::format(R"({{"name":"m","id":"{}","value":{},"timestamp":{}}})", id,
                       1.0 / static_cast<double>(age_ms + 7), began_ms - age_ms);
  }
  MonitorWorld w{{"metrics"}, {}, {.bytes_max = 32 << 10, .series_max = 6}};
  std::optional<SeriesWatch> watch{std::in_place, *w.local, *w.monitor};
  const WallMillis began_ms = w.nodes.node_wall_now();
};

TEST_F(SeriesWatchTest, EachReasonIsALossButAReplayIsNot) {
  const auto losses = losses_after(
      {"text", record(90'000'000), record(-900'000), record(0, 1), record(0, 2), record(0, 3), record(0, 4)});
  EXPECT_EQ(losses.size(), 4u);
  EXPECT_THAT(losses, testing::Each(testing::Field(&service::Loss::mark, 7)));
  watch.reset();
  w.restart();
  watch.emplace(*w.local, *w.monitor);
  EXPECT_TRUE(losses_after({}).empty());
  EXPECT_EQ(losses_after({"text"}).at(0).mark, 8);
}

TEST_F(SeriesWatchTest, ASampleThatComesTwiceIsNotLost) {
  std::vector<std::string> records;
  for (int64_t age = 100; age > 0; --age) records.push_back(record(age * 1000));
  EXPECT_TRUE(losses_after(records).empty());
  EXPECT_TRUE(losses_after(records).empty());
  EXPECT_EQ(losses_after({record(90'500)}).size(), 1u);
}

TEST_F(SeriesWatchTest, AHistoryThatStaysShortIsOneLoss) {
  std::vector<std::string> records;
  for (int64_t age = 40'000; age > 30'000; --age) records.push_back(record(30'000'000 + age * 10));
  const service::Loss first = losses_after({records.begin(), records.begin() + 7000}).at(0);
  EXPECT_EQ(first.kind, "history_lost");
  const service::Loss second = losses_after({records.begin() + 7000, records.end()}).at(0);
  EXPECT_EQ(std::pair(first.source, first.mark), std::pair(second.source, second.mark));
}

TEST_F(SeriesWatchTest, NotesSilenceAndTellsTheRoomOfTheFullestMetric) {
  std::vector<service::Usage> usage;
  for (int i = 0; i < 8; ++i) {
    losses_after({record(0, i % 2)});
    watch->add_usage(usage);
  }
  ASSERT_FALSE(usage.empty());
  EXPECT_THAT(std::pair(usage.back().used, usage.back().limit), testing::Pair(2, 3));
  service::Findings findings;
  watch->add_findings(findings);
  EXPECT_TRUE(findings.found.empty());
  w.nodes.world.run_for(40s);
  watch->add_findings(findings);
  ASSERT_EQ(findings.found.size(), 1u);
  EXPECT_EQ(findings.found[0].severity, service::Severity::info);
}

TEST_F(SeriesWatchTest, AFigureOfANodeFromASenderIsALoss) {
  EXPECT_THAT(losses_after({R"({"name":"weir_offline_partitions","node":"1","value":1})"}).at(0).detail,
              testing::HasSubstr("a node's own figure"));
}

TEST(SeriesWatch, ASenderThatFillsTheStoreLeavesRoomForTheNodes) {
  MonitorWorld w({"metrics", kMetricsTopic}, {}, {.series_max = 16});
  for (const char* topic : {"metrics", kMetricsTopic}) ASSERT_EQ(w.nodes.create(topic), 0);
  for (int i = 0; i < 20; ++i) w.produce("metrics", {fmt::format(R"({{"name":"m{}","value":1}})", i)});
  ASSERT_TRUE(w.wait_for("m15", {1}));
  w.produce(kMetricsTopic, {R"({"name":"weir_offline_partitions","node":"1","value":2})"});
  EXPECT_TRUE(w.wait_for("weir_offline_partitions", {2}));
  EXPECT_TRUE(w.values("m16").empty());
}

TEST(SeriesWatch, TellsOfSeriesThatSeveralTopicsHave) {
  MonitorWorld w({"metrics", "more"});
  SeriesWatch watch(*w.local, *w.monitor);
  for (const char* topic : {"metrics", "more"}) {
    ASSERT_EQ(w.nodes.create(topic), 0);
    w.produce(topic, {R"({"name":"up","value":1})"});
  }
  ASSERT_TRUE(w.wait_for("up", {1, 1}));
  std::vector<service::Usage> usage;
  watch.add_usage(usage);
  w.nodes.world.run_for(1s);
  service::Findings findings;
  watch.add_findings(findings);
  EXPECT_THAT(findings.found.at(0).detail,
              testing::StartsWith(R"(2 series; the query {__name__="up", __writer__!=""})"));
}

TEST_F(SeriesWatchTest, AFeedWhoseRecordsAreNotTakenIsBehind) {
  std::shared_ptr<const void> held;
  RecordFeed feed(*w.local, 3600s,
                  [&](const RecordFeed::Records&, std::shared_ptr<const void> done) { held = std::move(done); });
  feed.follow("metrics");
  losses_after({record(0)});
  EXPECT_TRUE(feed.troubles().empty());
  w.nodes.world.run_for(30s);
  EXPECT_TRUE(feed.troubles().at(0).behind);
  held.reset();
  w.nodes.world.run_for(1s);
  EXPECT_TRUE(feed.troubles().empty());
}

}  // namespace
}  // namespace weir::processor::monitor
