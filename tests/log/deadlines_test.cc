// The deadlines of a log hold although its node is restarted more often than any of them is long.
#include "base/text/diag.h"
#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

enum class ProcessEnd { stop, kill, power_failure };

class RestartedLog : public ::testing::TestWithParam<ProcessEnd> {
 protected:
  static constexpr int64_t kDeadlineMs = 60'000;

  void SetUp() override {
    diag::set_level(diag::Level::off);
    s_.options.direct_segments = true;
    s_.options.retention_check_interval = 300s;
    s_.config.retention_ms = -1;
  }
  void TearDown() override { diag::set_level(diag::Level::info); }

  void open() {
    ASSERT_TRUE(s_.open().ok());
    s_.make();
    began_ = s_.runtime->wall_now();
  }
  void append(const BatchSpec& spec) {
    ASSERT_TRUE(s_.log().append_as_leader(make_batch(spec), 0).ok());
    s_.run();
  }
  /// Restarts every 3 s until the log is `age` old. The config is known only after the first tick.
  void restart_until(Duration age) {
    while (s_.runtime->wall_now() - began_ < age / 1ms) {
      const bool power = GetParam() == ProcessEnd::power_failure;
      ASSERT_TRUE((GetParam() == ProcessEnd::stop ? s_.close_and_reopen() : s_.crash(power)).ok());
      s_.set->set_compaction_backoff_ms(15'000);
      for (int tick = 0; tick < 3; ++tick) {
        s_.set->tick();
        s_.log().set_config(s_.config);
        s_.log().set_listener(&listener_);
        s_.log().set_high_watermark(s_.log().durable_offset());
        s_.run(1s);
      }
    }
  }
  int32_t records() {
    const std::string content = s_.content(s_.log());
    int32_t count = 0;
    for (wire::BatchIterator it(as_bytes(content)); const auto batch = it.next();) count += batch->records_count();
    return count;
  }
  void compact() {
    s_.config.cleanup_delete = false;
    s_.config.cleanup_compact = true;
  }

  RecordingListener listener_;
  SimLogs s_{"/data/log", 13};
  WallMillis began_ = 0;
};

TEST_P(RestartedLog, ASegmentEndsAfterSegmentMs) {
  s_.config.segment_ms = kDeadlineMs;
  open();
  append({.timestamp = began_ - 10 * kDeadlineMs});  // not its records' time counts, nor that of the last append
  restart_until(30s);
  append({.timestamp = -1});
  restart_until(50s);
  EXPECT_EQ(s_.log().segments().size(), 1u);
  restart_until(70s);
  EXPECT_EQ(s_.log().segments().size(), 2u);
}

TEST_P(RestartedLog, RecordsAreCompactedAfterTheMaximumLag) {
  compact();
  s_.config.segment_ms = 30'000;
  s_.config.min_cleanable_dirty_ratio = 2;  // never reached
  s_.config.max_compaction_lag_ms = kDeadlineMs;
  open();
  append({.timestamp = began_});
  restart_until(20s);
  append({.timestamp = began_});
  restart_until(50s);
  EXPECT_EQ(records(), 2);
  restart_until(70s);
  EXPECT_EQ(records(), 1);
}

TEST_P(RestartedLog, RecordsWithoutATimestampAreCompactedAfterTheMinimumLag) {
  compact();
  s_.config.segment_ms = 10'000;
  s_.config.min_compaction_lag_ms = kDeadlineMs;
  open();
  for (int i = 0; i < 2; ++i) append({.timestamp = -1});
  restart_until(50s);
  EXPECT_EQ(records(), 2);
  restart_until(70s);
  EXPECT_EQ(records(), 1);
}

TEST_P(RestartedLog, ATombstoneGoesAfterDeleteRetentionMs) {
  compact();
  s_.config.segment_ms = 1000;
  s_.config.min_cleanable_dirty_ratio = 0;
  s_.config.delete_retention_ms = kDeadlineMs;
  open();
  wire::RecordBatchBuilder tombstone;
  tombstone.append(began_, as_bytes("gone"), std::nullopt);
  ASSERT_TRUE(s_.log().append_as_leader(tombstone.build(), 0).ok());
  for (Duration age = 10s; age <= 100s; age += 10s) {
    append({.timestamp = s_.runtime->wall_now()});
    restart_until(age);
    if (age == 60s) {
      EXPECT_EQ(records(), 2);
    }
  }
  EXPECT_EQ(records(), 1);
}

TEST_P(RestartedLog, RetentionIsCheckedAlthoughNoProcessLivesForHalfAMinute) {
  s_.config.retention_ms = kDeadlineMs;
  open();
  append({.timestamp = -1});
  restart_until(50s);
  EXPECT_EQ(s_.log().log_start_offset(), 0);
  restart_until(110s);
  EXPECT_EQ(s_.log().log_start_offset(), 1);
}

TEST_P(RestartedLog, AProducerExpires) {
  s_.config.producer_id_expiration_ms = kDeadlineMs;
  open();
  append({.producer_id = 7, .sequence = 0});
  restart_until(50s);
  EXPECT_TRUE(s_.log().producer(7).has_value());
  restart_until(70s);
  EXPECT_FALSE(s_.log().producer(7).has_value());
}

INSTANTIATE_TEST_SUITE_P(Log, RestartedLog,
                         ::testing::Values(ProcessEnd::stop, ProcessEnd::kill, ProcessEnd::power_failure));

}  // namespace
}  // namespace weir::log
