#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

/// More logs than get every tick, with a record in each.
class ManyLogs : public ::testing::Test {
 protected:
  static constexpr PartitionId kLogs = 600;
  static constexpr size_t kOtherFiles = 4, kInFlight = (8 << 20) / flow::kOperationBytes;

  void fill() {
    s_.options.direct_segments = true;
    s_.options.retention_check_interval = 20s;
    ASSERT_TRUE(s_.open().ok());
    for (PartitionId p = 0; p < kLogs; ++p) append(s_.make("t", p));
  }
  void append(PartitionLog& log) {
    ASSERT_TRUE(log.append_as_leader(make_batch({.timestamp = s_.runtime->wall_now()}), 0).ok());
    log.set_high_watermark(log.log_end_offset());
  }
  void tick_for(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      s_.set->tick();
      s_.run(1s);
      s_.set->check_invariants();
    }
  }
  size_t open_files() { return static_cast<sim::SimDisk&>(s_.runtime->disk()).open_files(); }

  SimLogs s_{"/data/log"};
};

TEST_F(ManyLogs, StayWithinTheirDescriptorsAndKeepTheirRecords) {
  s_.options.open_logs_max = 4;
  fill();
  tick_for(3);
  EXPECT_LE(open_files(), kInFlight + kOtherFiles);
  for (PartitionLog* log : s_.set->all()) append(*log);
  tick_for(8);
  EXPECT_LE(open_files(), kInFlight + kOtherFiles);
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_EQ(s_.report.batches_restored, 0U);
  for (PartitionLog* log : s_.set->all()) EXPECT_EQ(s_.content(*log).size(), 2 * make_batch({}).size());
}

TEST_F(ManyLogs, AreNotWrittenWithEachTick) {
  fill();
  tick_for(1);
  EXPECT_LE(open_files(), kOtherFiles);
  tick_for(2);
  EXPECT_GT(open_files(), kOtherFiles);
}

TEST_F(ManyLogs, QuietOnesCloseTheirFilesRollAndExpire) {
  s_.config.segment_ms = 25'000;
  s_.config.retention_ms = 35'000;
  fill();
  tick_for(22);
  EXPECT_LE(open_files(), 256 + kOtherFiles);
  tick_for(8);
  for (const PartitionLog* log : s_.set->all()) ASSERT_EQ(log->segments().size(), 2U);
  tick_for(12);
  for (const PartitionLog* log : s_.set->all()) ASSERT_EQ(log->log_start_offset(), 1);
}

TEST_F(ManyLogs, TheStateKeepsQuietOnesAndFollowsTheOthers) {
  fill();
  tick_for(8);
  append(s_.log("t", 7));
  ASSERT_TRUE(s_.set->remove({"t", 8}).ok());
  ASSERT_TRUE(s_.set->remove({"t", 9}).ok());
  s_.make("t", 9);
  append(s_.make("a"));
  tick_for(8);
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_EQ(s_.report.journal_groups_replayed, 0U);
  EXPECT_EQ(s_.log("t", 6).high_watermark_checkpoint(), 1);
  EXPECT_EQ(s_.log("t", 7).high_watermark_checkpoint(), 2);
  EXPECT_EQ(s_.set->find({"t", 8}), nullptr);
  EXPECT_EQ(s_.log("t", 9).log_end_offset(), 0);
  EXPECT_EQ(s_.log("a").log_end_offset(), 1);
}

TEST_F(ManyLogs, ACheckpointNoticesAFileThatWasRemovedWhileItWasClosed) {
  s_.options.open_logs_max = 10;
  fill();
  s_.run(4s);
  ASSERT_TRUE(s_.runtime->disk().remove("/data/log/t-400/" + segment_file_name(0, ".log")).ok());
  s_.run(4s);
  tick_for(1);
  EXPECT_TRUE(s_.log("t", 400).files_removed());
}

TEST_F(ManyLogs, AReadNoticesAFileThatWasRemovedWhileItWasClosed) {
  s_.options.open_logs_max = 10;
  s_.options.tail_cache_unread_bytes = 0;
  fill();
  s_.run(4s);
  ASSERT_TRUE(s_.runtime->disk().remove("/data/log/t-400/" + segment_file_name(0, ".log")).ok());
  EXPECT_EQ(s_.read(s_.log("t", 400), {}).code(), ErrorCode::kafka_storage_error);
  EXPECT_TRUE(s_.log("t", 400).files_removed());
}

}  // namespace
}  // namespace weir::log
