// A log's directory or newest segment is removed under the running node.
#include "base/text/diag.h"
#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

/// The log "t" with several synced segments, and a second log "u".
class RemovedFiles : public ::testing::Test {
 protected:
  static constexpr Offset kBatches = 100;
  static constexpr const char* kDir = "/data/log/t-0";

  void SetUp() override {
    diag::set_level(diag::Level::off);
    s_.options.direct_segments = true;
    s_.options.tail_cache_bytes = 20'000;
    ASSERT_NO_FATAL_FAILURE(s_.open_with_segments(kBatches));
    s_.make("u");
    settle();
    directory_id_ = s_.set->directory_id();
  }
  void TearDown() override { diag::set_level(diag::Level::info); }

  sim::SimFs& fs() { return s_.world->node(0).fs(); }
  std::string newest() { return kDir + ("/" + segment_file_name(s_.log().segments().back().base_offset, ".log")); }
  Status append(const std::string& topic, int batches = 1) {
    for (int i = 0; i < batches; ++i) TRY(s_.log(topic).append_as_leader(make_batch({.value_size = 300}), 1));
    return {};
  }
  /// Long enough for a checkpoint, which recycles the journal.
  void settle() {
    for (int second = 0; second < 7; ++second) s_.run(1s), s_.set->tick();
  }
  void remove_directory() {
    ASSERT_TRUE(fs().remove_tree(kDir).ok());
    s_.set->tick();
    ASSERT_TRUE(s_.log().files_removed());
  }

  SimLogs s_{"/data/log", 7};
  Uuid directory_id_;
};

TEST_F(RemovedFiles, TheLogRefusesChangesAndOtherLogsContinue) {
  ASSERT_TRUE(append("t", 10).ok());  // these stay in memory
  remove_directory();
  EXPECT_TRUE(s_.log().damaged());
  EXPECT_EQ(append("t").code(), ErrorCode::kafka_storage_error);
  EXPECT_EQ(s_.log().truncate_to(50).code(), ErrorCode::kafka_storage_error);
  EXPECT_EQ(s_.log().advance_log_start(50).code(), ErrorCode::kafka_storage_error);
  ASSERT_TRUE(append("u", 499).ok());
  settle();
  ASSERT_TRUE(append("u").ok());  // the cache is trimmed when it grows
  s_.run();
  EXPECT_FALSE(s_.set->offline());
  EXPECT_LE(s_.set->tail_cache_used(), s_.options.tail_cache_bytes + 10 * make_batch({.value_size = 300}).size());
  EXPECT_TRUE(s_.read(s_.log(), {kBatches, INT64_MAX, 1000, true}).ok()) << "a follower can still get the last records";
  ASSERT_TRUE(s_.close_and_reopen().ok());
  EXPECT_EQ(s_.log("u").log_end_offset(), 500);
  EXPECT_EQ(s_.set->lost_end({"t", 0}).value().end_offset, kBatches + 10);
  EXPECT_NE(s_.set->directory_id(), directory_id_);
}

TEST_F(RemovedFiles, AnIdleLogWithoutOpenFilesNoticesItToo) {
  ASSERT_TRUE(s_.close_and_reopen().ok());
  remove_directory();
}

TEST_F(RemovedFiles, AWriteDoesNotCreateTheNewestSegmentAgain) {
  ASSERT_TRUE(append("t").ok());
  ASSERT_TRUE(s_.close_and_reopen().ok());
  ASSERT_TRUE(fs().remove(newest()).ok());
  ASSERT_TRUE(append("t").ok());
  s_.run(5s);
  EXPECT_TRUE(s_.log().files_removed());
  EXPECT_FALSE(fs().exists(newest()));
}

TEST_F(RemovedFiles, ANewestSegmentThatWasCutShortCountsAsRemoved) {
  ASSERT_TRUE(append("t").ok());
  ASSERT_TRUE(s_.close_and_reopen().ok());
  io::Disk& disk = s_.world->runtime().disk();
  const io::FileId file = *disk.open(newest(), io::OpenMode::read_write);
  ASSERT_TRUE(disk.truncate(file, 0).ok());
  disk.close(file);
  ASSERT_TRUE(append("t").ok());
  s_.run(5s);
  EXPECT_TRUE(s_.log().files_removed());
  EXPECT_FALSE(s_.set->offline());
}

TEST_F(RemovedFiles, AStartKnowsOfALossAfterTheRecoveryPoint) {
  const auto loses_a_segment_that_no_point_names = [&] {
    for (const std::string synced = newest(); newest() == synced;) ASSERT_TRUE(append("t").ok());
    const Offset end = s_.log().log_end_offset();
    s_.run(2500ms);  // written, but not synced
    ASSERT_TRUE(fs().remove(newest()).ok());
    settle();
    ASSERT_TRUE(s_.crash(true).ok());
    EXPECT_EQ(s_.log().log_end_offset(), kBatches);
    EXPECT_EQ(s_.set->lost_end({"t", 0}).value_or(EpochEnd{}).end_offset, end);
    EXPECT_NE(s_.set->directory_id(), directory_id_);
  };
  EXPECT_TRUE(fails_with(&Mutations::forget_abandoned_end, loses_a_segment_that_no_point_names));
  loses_a_segment_that_no_point_names();
}

TEST_F(RemovedFiles, AnEmptiedLogGetsANewDirectory) {
  ASSERT_TRUE(fs().remove(newest()).ok());
  s_.set->tick();
  ASSERT_TRUE(s_.log().truncate_fully_and_start_at(0).ok());
  EXPECT_FALSE(s_.log().damaged());
  ASSERT_TRUE(append("t", 50).ok());
  settle();
  const std::string copy = s_.content(s_.log());
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_EQ(s_.log().log_end_offset(), 50);
  EXPECT_TRUE(s_.content(s_.log()) == copy);
  EXPECT_EQ(s_.set->directory_id(), directory_id_) << "the other replicas of this node stay in sync";
}

TEST_F(RemovedFiles, ALogThatIsEmptiedBeforeTheNextTickIsNotEmptiedTwice) {
  ASSERT_TRUE(fs().remove_tree(kDir).ok());
  ASSERT_TRUE(s_.log().truncate_fully_and_start_at(0).ok());
  ASSERT_TRUE(append("t", 50).ok());
  settle();
  EXPECT_FALSE(s_.log().damaged());
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_EQ(s_.log().log_end_offset(), 50);
}

TEST_F(RemovedFiles, TheScrubberDoesNotReportARemovedDirectoryAsDamage) {
  s_.options.scrub = {100'000, 1s};
  ASSERT_TRUE(s_.close_and_reopen().ok());
  s_.set->tick();
  ASSERT_TRUE(fs().remove_tree(kDir).ok());
  s_.run(900ms);
  EXPECT_EQ(s_.set->scrubbed().damaged, 0u);
  s_.set->tick();
  EXPECT_TRUE(s_.log().files_removed());
}

TEST_F(RemovedFiles, APowerFailureWhileItIsEmptiedLeavesALossOrTheNewLog) {
  for (uint64_t change = 1;; ++change) {
    SCOPED_TRACE(change);
    ASSERT_NO_FATAL_FAILURE(remove_directory());
    settle();
    s_.world->node(0).power_off_at_disk_change(change);
    (void)s_.log().truncate_fully_and_start_at(0).ok();
    for (int i = 0; i < 3; ++i) (void)s_.log().append_as_leader(make_batch({}), 7).ok();
    settle();
    const bool completed = s_.world->node(0).running();
    const Offset durable = s_.log().durable_offset();
    s_.world->node(0).cancel_power_off();
    ASSERT_TRUE(s_.crash(true).ok());
    EXPECT_GE(s_.log().log_end_offset(), durable);
    const bool emptied = s_.log().log_end_offset() <= 3 && !s_.log().damaged();
    EXPECT_TRUE(emptied || (!completed && s_.set->lost_end({"t", 0})));
    if (completed) break;
    ASSERT_LT(change, 200u);
    s_.log().set_config(s_.config);
    ASSERT_TRUE(s_.log().truncate_fully_and_start_at(0).ok());
    ASSERT_TRUE(append("t", kBatches).ok());
    settle();
  }
}

}  // namespace
}  // namespace weir::log
