#include "broker/topic_settings.h"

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

}  // namespace
}  // namespace weir::broker
