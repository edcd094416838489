#include "broker/context/topic_settings.h"

#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

TEST(TopicSettings, EveryConfigReachesTheLog) {
  NodeWorld w(Settings{{"producer.id.expiration.ms", "7200001"}});
  ASSERT_EQ(w.create("t", 1,
                     {{"segment.bytes", "1048577"},
                      {"segment.ms", "12"},
                      {"segment.index.bytes", "1013"},
                      {"index.interval.bytes", "14"},
                      {"retention.ms", "15"},
                      {"retention.bytes", "16"},
                      {"max.message.bytes", "17000"},
                      {"message.timestamp.type", "LogAppendTime"},
                      {"message.timestamp.before.max.ms", "18"},
                      {"message.timestamp.after.max.ms", "19"},
                      {"cleanup.policy", "compact"}}),
            0);
  auto config = [&](const char* topic) { return w.node().services().replicas.find({topic, 0})->log().config(); };
  const log::LogConfig c = config("t");
  EXPECT_EQ(c.segment_bytes, 1'048'577u);
  EXPECT_EQ(c.segment_ms, 12);
  EXPECT_EQ(c.segment_index_bytes, 1013u);
  EXPECT_EQ(c.index_interval_bytes, 14u);
  EXPECT_EQ(c.retention_ms, 15);
  EXPECT_EQ(c.retention_bytes, 16);
  EXPECT_EQ(c.max_message_bytes, 17'000u);
  EXPECT_EQ(c.message_timestamp_type, log::TimestampType::log_append_time);
  EXPECT_EQ(c.message_timestamp_before_max_ms, 18);
  EXPECT_EQ(c.message_timestamp_after_max_ms, 19);
  EXPECT_TRUE(c.cleanup_compact);
  EXPECT_FALSE(c.cleanup_delete);
  EXPECT_EQ(c.producer_id_expiration_ms, 7'200'001);
  EXPECT_FALSE(c.system);
  ASSERT_EQ(w.create("__system"), 0);
  EXPECT_TRUE(config("__system").system) << "its records are taken on a nearly full disk";
  EXPECT_TRUE(config("__system").cleanup_delete);
}

TEST(TopicSettings, AFlushLimitOverridesWeirFlush) {
  NodeWorld w(Settings{{"weir.flush", "os"}});
  ASSERT_EQ(w.create("none"), 0);
  ASSERT_EQ(w.create("messages", 1, {{"flush.messages", "1"}}), 0);
  ASSERT_EQ(w.create("ms", 1, {{"flush.ms", "1000"}}), 0);
  auto policy = [&](const char* topic) { return w.node().services().replicas.find({topic, 0})->log().config().flush; };
  EXPECT_EQ(policy("none"), log::FlushPolicy::os);
  EXPECT_EQ(policy("messages"), log::FlushPolicy::ack);
  EXPECT_EQ(policy("ms"), log::FlushPolicy::ack);
}

TEST(TopicSettings, ValuesAreStoredAsEveryReaderUnderstandsThem) {
  using replication::ConfigType;
  NodeWorld w;
  ASSERT_EQ(w.create("t", 1, {{"unclean.leader.election.enable", "True"}, {"remote.log.copy.disable", "False"}}), 0);
  ASSERT_EQ(w.configure(ConfigType::topic, "t", {{"min.insync.replicas", " +1"}}), 0);
  ASSERT_EQ(w.configure(ConfigType::broker, "", {{"unclean.leader.election.enable", "TRUE"}}), 0);
  const replication::MetadataImage& image = w.node().services().image();
  EXPECT_EQ(image.config(ConfigType::topic, "t"), (Settings{{"unclean.leader.election.enable", "true"},
                                                            {"remote.log.copy.disable", "false"},
                                                            {"min.insync.replicas", "1"}}));
  EXPECT_EQ(image.config(ConfigType::broker, "").at("unclean.leader.election.enable"), "true");
  EXPECT_NE(w.configure(ConfigType::topic, "t", {{"remote.log.copy.disable", "yes"}}), 0);
  EXPECT_NE(w.configure(ConfigType::broker, "", {{"log.retention.ms", "0"}}), 0);
}

TEST(TopicSettings, TheFormatSettingsOfKafka3AreStored) {
  NodeWorld w;
  const Settings mirrored{{"message.format.version", "2.8-IV1"}, {"message.downconversion.enable", "false"}};
  ASSERT_EQ(w.create("t", 1, mirrored), 0);
  EXPECT_EQ(w.node().services().image().config(replication::ConfigType::topic, "t"), mirrored);
  for (const auto& [name, value] : mirrored)
    EXPECT_TRUE(config::no_effect_warning(*config::find_topic_key(name), value)) << name;
  EXPECT_NE(w.configure(replication::ConfigType::topic, "t", {{"message.downconversion.enable", "maybe"}}), 0);
}

TEST(TopicSettings, ALimitBelowATopicsLargestBatchIsNamed) {
  config::Warnings warnings;
  const auto broker = config::make_broker_config({{"weir.journal.bytes", "8388608"}}, warnings);
  Settings overrides{{"max.message.bytes", "3000000"}};
  diag::set_level(diag::Level::info);
  testing::internal::CaptureStderr();
  EXPECT_TRUE(config_rules(*broker).validate(replication::ConfigType::topic, "t", overrides).ok());
  EXPECT_NE(testing::internal::GetCapturedStderr().find("raise weir.journal.bytes to 12000000"), std::string::npos);
}

/// Writes to three nodes with these settings, leaves them idle and writes again. Gives the events of the idle time.
uint64_t idle_events_of_a_healthy_cluster(const Settings& settings) {
  NodeWorld w(settings, 3);
  EXPECT_EQ(w.create("t"), 0);
  EXPECT_EQ(w.produce("t"), 0);
  const uint64_t before = w.world.events();
  w.world.run_for(5s);
  const uint64_t events = w.world.events() - before;
  EXPECT_EQ(w.produce("t"), 0);
  replication::Partition& partition = *w.node().services().replicas.find({"t", 0});
  EXPECT_EQ(partition.log().log_start_offset(), 0);
  EXPECT_EQ(w.node().services().image().topic("t")->partitions[0].partition_epoch, 0) << "no new leader or ISR";
  EXPECT_GT(w.node().connection_count(), 2u);
  return events;
}

TEST(NodeSettings, KafkasHeartbeatIntervalFencesNobody) {
  idle_events_of_a_healthy_cluster({{"broker.heartbeat.interval.ms", "2000"}});
}

TEST(NodeSettings, TheLargestValuesKeepAClusterHealthyAndIdle) {
  Settings largest;
  for (const config::KeyInfo& key : config::broker_keys()) {
    if (key.type == config::ValueType::Long && key.name != "weir.free.bytes.floor")
      largest[key.name] = std::to_string(key.check.high > 0 ? key.check.high : INT64_MAX);
    if (key.type == config::ValueType::Int && key.name.ends_with(".bytes")) largest[key.name] = "2147483647";
  }
  EXPECT_LT(idle_events_of_a_healthy_cluster(largest), 2 * idle_events_of_a_healthy_cluster({}));
}

TEST(NodeSettings, ZeroAndMinusOneKeepAClusterHealthy) {
  idle_events_of_a_healthy_cluster({{"connections.max.idle.ms", "-1"},
                                    {"replica.fetch.max.bytes", "0"},
                                    {"replica.fetch.response.max.bytes", "0"},
                                    {"max.incremental.fetch.session.cache.slots", "0"},
                                    {"leader.replication.throttled.rate", "0"},
                                    {"metadata.log.max.snapshot.interval.ms", "0"},
                                    {"log.index.interval.bytes", "0"},
                                    {"log.index.size.max.bytes", "4"},
                                    {"log.retention.check.interval.ms", "100"},
                                    {"log.retention.hours", "-2"}});
}

}  // namespace
}  // namespace weir::broker
