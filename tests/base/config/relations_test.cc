#include "base/config/relations.h"

#include <gtest/gtest.h>

#include <fmt/ranges.h>

namespace weir::config {
namespace {

/// A node's settings, and everything that is said about them.
struct Reconciled {
  explicit Reconciled(const Values& values) {
    Warnings warnings;
    const auto made = make_broker_config(values, warnings);
    if (made) config = *made;
    said = made ? fmt::format("{}", fmt::join(warnings, "\n")) : "refused: " + made.error().detail;
  }
  BrokerConfig config;
  std::string said;
};

TEST(Relations, HeartbeatsFitIntoTheSessionOfAnyController) {
  for (const Values& values : {Values{{"broker.heartbeat.interval.ms", "2000"}},
                               {{"broker.heartbeat.interval.ms", "2000"}, {"broker.session.timeout.ms", "9000"}}}) {
    const Reconciled r(values);
    EXPECT_EQ(r.config.broker_heartbeat_interval_ms, 533);
    EXPECT_TRUE(r.said.starts_with("broker.heartbeat.interval.ms=2000 acts as 533")) << r.said;
  }
  const Reconciled short_session(Values{{"broker.session.timeout.ms", "150"}});
  EXPECT_EQ(short_session.config.broker_heartbeat_interval_ms, 50);
  EXPECT_EQ(short_session.said, "");
}

TEST(Relations, TwoIdsAreNamed) {
  EXPECT_EQ(Reconciled({{"node.id", "1"}, {"broker.id", "2"}}).said,
            "broker.id=2 is ignored, because node.id=1; remove it");
}

TEST(Relations, AnAssignorMayBeNamedByItsClass) {
  const Reconciled r(
      Values{{"group.consumer.assignors", "org.apache.kafka.coordinator.group.assignor.RangeAssignor, uniform"}});
  EXPECT_EQ(r.config.group_consumer_assignors, (std::vector<std::string>{"range", "uniform"}));
}

TEST(Relations, AFollowerDoesNotWaitUntilItLags) {
  const Reconciled r({{"replica.fetch.wait.max.ms", "5000"}, {"replica.lag.time.max.ms", "2000"}});
  EXPECT_EQ(r.config.replica_fetch_wait_max_ms, 2000);
  EXPECT_TRUE(r.said.starts_with("replica.fetch.wait.max.ms=5000 acts as 2000")) << r.said;
}

TEST(Relations, ValuesWithWhichANodeCannotWorkAreRefusedByName) {
  for (const Values& values :
       {Values{{"process.roles", ""}},
        Values{{"connections.max.idle.ms", "0"}},
        Values{{"log.cleaner.io.max.bytes.per.second", "0"}},
        Values{{"group.consumer.heartbeat.interval.ms", "45000"}},
        Values{{"group.share.session.timeout.ms", "5000"}},
        {{"log.cleaner.max.compaction.lag.ms", "1"}, {"log.cleaner.min.compaction.lag.ms", "2"}}}) {
    const std::string said = Reconciled(values).said;
    EXPECT_TRUE(said.starts_with("refused: ") && said.find(values.begin()->first) != std::string::npos) << said;
  }
}

TEST(Relations, NegativeValuesMeanNoLimit) {
  const Reconciled r({{"connections.max.idle.ms", "-1"},
                      {"log.cleaner.io.max.bytes.per.second", "-1"},
                      {"log.retention.ms", "-2"},
                      {"log.retention.bytes", "-2"}});
  EXPECT_EQ(r.said, "");
  EXPECT_EQ(r.config.connections_max_idle_ms, kLongestMs);
  EXPECT_GT(r.config.log_cleaner_io_max_bytes_per_second, 1e300);
  EXPECT_EQ(make_topic_config({.file = &r.config.set}).retention_ms, -1);
  EXPECT_EQ(make_topic_config({.file = &r.config.set}).retention_bytes, -1);
}

TEST(Relations, SegmentsOfInternalTopicsAreLargeEnoughToBeCreated) {
  const Reconciled r(Values{{"offsets.topic.segment.bytes", "1024"}});
  EXPECT_EQ(r.config.offsets_topic_segment_bytes, 1 << 20);
  EXPECT_TRUE(r.said.starts_with("offsets.topic.segment.bytes=1024 acts as 1048576")) << r.said;
}

TEST(Relations, WeirsOwnLimitsYieldOrAreNamed) {
  Values values{{"socket.request.max.bytes", "500000000"}, {"message.max.bytes", "100000000"}};
  EXPECT_EQ(Reconciled(values).config.weir_request_memory_bytes, 500'000'000);
  EXPECT_EQ(Reconciled(values).said, "");
  values["weir.request.memory.bytes"] = values["weir.journal.bytes"] = "200000000";
  const Reconciled r(values);
  EXPECT_EQ(r.config.weir_request_memory_bytes, 200'000'000);
  EXPECT_NE(r.said.find("raise weir.request.memory.bytes to 500000000"), std::string::npos) << r.said;
  EXPECT_NE(r.said.find("raise weir.journal.bytes to 400000000"), std::string::npos) << r.said;
}

}  // namespace
}  // namespace weir::config
