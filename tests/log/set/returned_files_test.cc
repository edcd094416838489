// A start lacks the files of a log, and they are put back later.
#include <algorithm>
#include <string>
#include <vector>

#include "base/text/diag.h"
#include "base/util/rng.h"
#include "log/recovery/missing_records.h"
#include "log/returned.h"
#include "log/strays.h"
#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

/// The seed decides what the log holds, how its process ends, and which files go away.
class ReturnedFiles : public ::testing::TestWithParam<uint64_t> {
 protected:
  static constexpr const char* kDir = "/data/log/t-0";
  static constexpr const char* kAway = "/data/away";

  void SetUp() override {
    diag::set_level(diag::Level::off);
    s_.options.direct_segments = dice_.chance(1, 2);
    s_.options.journal_bytes_initial = 64 * CommitJournal::kBlock;
    s_.options.through_bytes_min = 5000;
    s_.config.segment_bytes = dice_.chance(1, 2) ? 20'000 : 1'000'000;
    s_.config.retention_ms = -1;
    s_.options.until_configured = s_.config;
    ASSERT_TRUE(s_.open().ok());
    s_.make();
    append(10 + dice_.below(20));
    if (dice_.chance(1, 2)) {
      ASSERT_TRUE(s_.log().advance_log_start(1 + static_cast<Offset>(dice_.below(8))).ok());
    }
    ASSERT_TRUE(s_.close_and_reopen().ok());
    append(dice_.below(8));
    start_ = s_.log().log_start_offset();
    end_ = s_.log().log_end_offset();
    content_ = s_.content(s_.log());
    end_process();
    move_away();
    ASSERT_TRUE(s_.open().ok());
    ASSERT_TRUE(s_.set->lost_end({"t", 0}) || s_.log().damaged());
    for (uint64_t starts = dice_.below(3); starts > 0; --starts) restart();
    s_.log().begin_epoch(++epoch_);
  }
  void TearDown() override { diag::set_level(diag::Level::info); }

  sim::SimFs& fs() { return s_.world->node(0).fs(); }
  void append(uint64_t batches) {
    for (; batches > 0; --batches) {
      epoch_ += dice_.chance(1, 6) ? 1 : 0;
      const BatchSpec spec{.records = 1 + static_cast<int>(dice_.below(3)),
                           .value_size = dice_.chance(1, 3) ? 6000U : 100U};
      ASSERT_TRUE(s_.log().append_as_leader(make_batch(spec), epoch_).ok());
      s_.run();
    }
  }
  void end_process() {
    if (dice_.chance(1, 2)) return s_.close();
    s_.world->node(0).kill();
    s_.set.reset();
    s_.runtime = &s_.world->node(0).start_shard();
  }
  void restart() {
    s_.log().begin_epoch(++epoch_);
    s_.set->tick();
    s_.run();
    end_process();
    ASSERT_TRUE(s_.open().ok());
  }
  void move(const std::string& from, const std::string& to) {
    ASSERT_TRUE(fs().rename(from, to).ok());
    ASSERT_TRUE(fs().sync_dir(to.substr(0, to.rfind('/'))).ok());
  }
  void move_away() {
    ASSERT_TRUE(fs().sync_dir(kDir).ok());
    if (dice_.chance(1, 2)) return move(kDir, kAway);
    ASSERT_TRUE(fs().make_dirs(kAway).ok() && fs().sync_dir("/data").ok());
    const auto files = fs().list(kDir).value();
    for (const io::DirEntry& file : files)
      if (file.name.ends_with(".log")) segments_.push_back("/" + file.name);
    for (const std::string& name : segments_) move(kDir + name, kAway + name);
  }
  /// Whatever is in the way is overwritten.
  void put_back() {
    for (const std::string& name : segments_) move(kAway + name, kDir + name);
    if (!segments_.empty()) return;
    if (fs().exists(kDir)) {
      ASSERT_TRUE(fs().remove_tree(kDir).ok() && fs().sync_dir("/data/log").ok());
    }
    move(kAway, kDir);
  }
  /// The bytes of all files that were set aside.
  std::string set_aside() {
    std::string bytes;
    const auto dirs = fs().list("/data/log").value();
    for (const io::DirEntry& dir : dirs) {
      if (!is_stray(dir.name)) continue;
      const auto files = fs().list("/data/log/" + dir.name).value();
      for (const io::DirEntry& file : files)
        bytes += as_string(s_.runtime->disk().read_file("/data/log/" + dir.name + "/" + file.name).value());
    }
    return bytes;
  }

  SimLogs s_{"/data/log", GetParam()};
  SplitMix64 dice_{GetParam()};
  LeaderEpoch epoch_ = 0;
  Offset start_ = 0, end_ = 0;
  std::string content_;
  std::vector<std::string> segments_;  // empty: the whole directory is away
};
INSTANTIATE_TEST_SUITE_P(Seeds, ReturnedFiles, ::testing::Range<uint64_t>(1, 25));

TEST_P(ReturnedFiles, AreServedAgainIfNothingWasWritten) {
  const bool while_running = dice_.chance(1, 2);
  if (while_running) put_back();
  if (while_running) s_.set->tick();
  end_process();
  if (!while_running) put_back();
  // The start that finds them may be interrupted.
  s_.world->node(0).power_off_at_disk_change(1 + dice_.below(20));
  (void)s_.open().ok();
  s_.world->node(0).cancel_power_off();
  for (int starts = 0; starts < 2; ++starts) {
    ASSERT_TRUE(s_.crash(true).ok());
    EXPECT_FALSE(s_.set->lost_end({"t", 0}));
    EXPECT_EQ(s_.log().log_start_offset(), start_);
    ASSERT_EQ(s_.log().log_end_offset(), end_);
    EXPECT_TRUE(s_.content(s_.log()) == content_);
    append(1);
    end_ = s_.log().log_end_offset();
    content_ = s_.content(s_.log());
  }
}

TEST_P(ReturnedFiles, NoLongerCountAsReturnedAfterATruncation) {
  const bool lost = s_.set->lost_end({"t", 0}).has_value();
  end_process();
  put_back();
  ASSERT_TRUE(s_.open().ok());
  const std::string cell = Returned::cell({"t", 0});
  append(1);
  ASSERT_TRUE(s_.log().truncate_to(end_).ok());
  EXPECT_EQ(s_.set->read_cell(cell).empty(), !lost);
  ASSERT_TRUE(s_.log().truncate_to(end_ - 1).ok());
  s_.run();
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_TRUE(s_.set->read_cell(cell).empty());
}

// The log may then fetch the missing records from another replica, and must not take those for files that returned.
TEST_P(ReturnedFiles, AreNotLookedForOnceAllNewRecordsAreTruncated) {
  const Offset left_end = s_.log().log_end_offset();
  ASSERT_TRUE(s_.log().append_as_leader(make_batch({.records = 2}), epoch_).ok());
  ASSERT_TRUE(s_.log().truncate_to(left_end + static_cast<Offset>(dice_.below(2))).ok());
  EXPECT_TRUE(s_.set->read_cell(MissingRecords::cell({"t", 0})).empty());
}

TEST_P(ReturnedFiles, AreSetAsideIfTheirOffsetsAreUsedAgain) {
  const bool before_the_writes = dice_.chance(1, 2);
  if (before_the_writes) put_back();
  append(1 + dice_.below(40));
  if (dice_.chance(1, 2)) {  // as after a failover
    const Offset committed = s_.log().log_end_offset();
    append(2);
    ASSERT_TRUE(s_.log().truncate_to(committed).ok());
    s_.run();
  }
  const std::string newer = s_.content(s_.log());
  end_process();
  if (!before_the_writes) put_back();
  ASSERT_TRUE(s_.open().ok());
  const std::string kept = set_aside();
  for (size_t at = 0; at < content_.size();) {
    const BatchHeader batch = frame_batch(as_bytes(content_), at).value();
    EXPECT_NE(kept.find(as_string(batch.bytes())), std::string::npos) << batch.base_offset();
    at += batch.size();
  }
  if (s_.log().damaged()) return;  // the files have replaced some of the newer segments
  const std::string served = s_.content(s_.log());
  EXPECT_TRUE(before_the_writes ? served == newer : newer.starts_with(served));
}

}  // namespace
}  // namespace weir::log
