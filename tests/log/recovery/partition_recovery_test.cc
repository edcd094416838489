#include "base/text/diag.h"
#include "log/segment/txn_index.h"
#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

/// One log with a record per batch and four batches per segment.
class PartitionRecovery : public ::testing::Test {
 protected:
  void SetUp() override {
    s_.options.journal_bytes_initial = 64 * CommitJournal::kBlock;
    s_.config.segment_bytes = 4 * make_batch({}).size();
    s_.config.retention_ms = -1;
    s_.options.until_configured = s_.config;
    ASSERT_TRUE(s_.open().ok());
    s_.make();
  }
  void append(int batches, LeaderEpoch epoch = 0) {
    for (int i = 0; i < batches; ++i) ASSERT_TRUE(s_.log().append_as_leader(make_batch({}), epoch).ok());
    s_.run();
  }
  static std::string file(Offset at, const char* suffix = ".log") {
    return "/data/log/t-0/" + segment_file_name(at, suffix);
  }
  /// Closes the log, cuts the last bytes off a file, and opens it again.
  void lose_last_record(Offset segment) {
    s_.close();
    io::Disk& disk = s_.runtime->disk();
    auto content = disk.read_file(file(segment));
    ASSERT_TRUE(content.ok());
    auto id = disk.open(file(segment), io::OpenMode::read_write);
    ASSERT_TRUE(id.ok());
    ASSERT_TRUE(disk.truncate(*id, records_end(*content) - 1).ok());
    disk.close(*id);
    diag::set_level(diag::Level::off);
    ASSERT_TRUE(s_.open().ok());
    diag::set_level(diag::Level::info);
  }
  /// How many files the process has open.
  size_t open_files() {
    sim::SimFs& fs = s_.world->node(0).fs();
    for (fs.files_max = 1;; ++fs.files_max) {
      auto id = s_.runtime->disk().open("/data/log/probe", io::OpenMode::read_write);
      if (!id) continue;
      s_.runtime->disk().close(*id);
      return std::exchange(fs.files_max, SIZE_MAX) - 1;
    }
  }
  SimLogs s_{"/data/log", 5};
};

TEST_F(PartitionRecovery, TheNewestRecordOfASealedSegmentKeepsItsOffset) {
  for (int i = 0; i < 14; ++i)
    ASSERT_TRUE(s_.log().append_as_leader(make_batch({.timestamp = i == 9 ? 900 : 500 - i}), 0).ok());
  s_.run();
  ASSERT_TRUE(s_.close_and_reopen().ok());
  ASSERT_TRUE(s_.log().advance_log_start(5).ok());
  std::optional<Offset> found;
  s_.log().offset_of_max_timestamp([&](Result<TimestampOffset> r) { found = r ? r->offset : -2; });
  s_.run();
  EXPECT_EQ(found, 9);
}

TEST_F(PartitionRecovery, ALogThatEndsInAGapStillEndsThere) {
  for (Offset at : {0, 10}) ASSERT_TRUE(s_.log().append_as_follower(make_batch({}, at, 1)).ok());
  s_.run(std::chrono::seconds(1));  // both are in the segment
  ASSERT_TRUE(s_.log().truncate_to(5).ok());
  ASSERT_EQ(s_.log().log_end_offset(), 5);
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(s_.close_and_reopen().ok());
    EXPECT_EQ(s_.log().log_end_offset(), 5);
    EXPECT_FALSE(s_.set->lost_end({"t", 0}).has_value()) << "nothing is missing";
  }
}

/// A follower's log with the records 0 and 10, as compaction leaves them, that is truncated to 5. `per_segment`: 1 puts
/// them into two segments. `written`: whether they are in their segments by then.
class TruncationToASkippedOffset : public ::testing::TestWithParam<std::tuple<int, bool>> {
 protected:
  void SetUp() override {
    auto [per_segment, written] = GetParam();
    s_.config.segment_bytes = static_cast<uint32_t>(per_segment) * make_batch({}).size();
    s_.config.retention_ms = -1;
    s_.options.until_configured = s_.config;
    ASSERT_TRUE(s_.open().ok());
    s_.make();
    for (Offset at : {0, 10}) append_at(at);
    s_.run(written ? std::chrono::milliseconds(1000) : std::chrono::milliseconds(20));
    ASSERT_EQ(s_.log().durable_offset(), 11);
    ASSERT_EQ(static_cast<PartitionLogImpl&>(s_.log()).store().dirty_bytes() == 0, written);
    ASSERT_TRUE(s_.log().truncate_to(5).ok());
    expect_end(5);
  }
  void append_at(Offset at) { ASSERT_TRUE(s_.log().append_as_follower(make_batch({}, at, 1)).ok()); }
  /// The log ends at `end` and holds `records`.
  void expect_end(Offset end, size_t records = 1) {
    EXPECT_EQ(s_.log().log_end_offset(), end);
    EXPECT_FALSE(s_.set->lost_end({"t", 0}).has_value()) << "nothing is missing";
    EXPECT_EQ(s_.content(s_.log()).size(), records * make_batch({}).size());
    for (Offset from = 1; from < end; ++from) EXPECT_TRUE(s_.read(s_.log(), {from, end, 1, true}).ok()) << from;
    s_.set->check_invariants();
  }
  void checkpoint() {
    for (int i = 0; i < 12; ++i) s_.run(std::chrono::seconds(1)), s_.set->tick();
  }
  SimLogs s_{"/data/log", 5};
};

TEST_P(TruncationToASkippedOffset, EndsTheLogThereAfterEachKindOfEnd) {
  ASSERT_TRUE(s_.close_and_reopen().ok());
  expect_end(5);
  for (bool power : {false, true}) {
    ASSERT_TRUE(s_.crash(power).ok());
    expect_end(5);
  }
}

TEST_P(TruncationToASkippedOffset, SurvivesAKillBeforeAndAfterACheckpoint) {
  s_.run();
  ASSERT_TRUE(s_.crash(false).ok());
  expect_end(5);
  checkpoint();
  ASSERT_TRUE(s_.crash(true).ok());
  expect_end(5);
}

TEST_P(TruncationToASkippedOffset, IsContinuedByTheJournalAfterACheckpoint) {
  checkpoint();
  append_at(5);
  s_.run();
  Status opened = s_.crash(false);
  ASSERT_TRUE(opened.ok()) << opened.error().message();
  expect_end(6, 2);
}

TEST_P(TruncationToASkippedOffset, LeavesNoHoleBehindASealedSegment) {
  for (Offset at = 5; at < 15; ++at) append_at(at);
  ASSERT_GT(s_.log().segments().size(), 2u);
  checkpoint();
  for (int end = 0; end < 3; ++end) {
    expect_end(15, 11);
    ASSERT_TRUE((end == 0 ? s_.close_and_reopen() : s_.crash(end == 1)).ok());
  }
  expect_end(15, 11);
  ASSERT_TRUE(s_.log().truncate_to(3).ok());
  s_.run();
  ASSERT_TRUE(s_.close_and_reopen().ok());
  expect_end(3);
}

TEST_P(TruncationToASkippedOffset, LeavesNoHoleWhenTheSegmentIsSealedByItsAge) {
  LogConfig config = s_.config;
  config.segment_ms = 1000;
  s_.log().set_config(config);
  checkpoint();
  append_at(8);
  checkpoint();
  for (int end = 0; end < 2; ++end) {
    ASSERT_TRUE((end == 0 ? s_.close_and_reopen() : s_.crash(true)).ok());
    expect_end(9, 2);
  }
}

INSTANTIATE_TEST_SUITE_P(Log, TruncationToASkippedOffset,
                         ::testing::Combine(::testing::Values(1, 4), ::testing::Bool()));

TEST_F(PartitionRecovery, OffsetsMayLeapFartherThanASegmentReaches) {
  constexpr Offset kFar = 3'000'000'000;
  for (Offset at : {Offset{0}, kFar}) ASSERT_TRUE(s_.log().append_as_follower(make_batch({}, at, 1)).ok());
  s_.run();
  for (bool power : {false, true}) {
    ASSERT_TRUE((power ? s_.crash(true) : s_.close_and_reopen()).ok());
    EXPECT_EQ(s_.log().log_end_offset(), kFar + 1);
    EXPECT_EQ(s_.log().segments().size(), 2u);
    EXPECT_FALSE(s_.set->lost_end({"t", 0}).has_value());
  }
}

TEST_F(PartitionRecovery, ALostRecordLowersTheHighWatermark) {
  append(3);
  s_.log().set_high_watermark(3);
  lose_last_record(0);
  ASSERT_EQ(s_.log().log_end_offset(), 2);
  EXPECT_EQ(s_.log().high_watermark_checkpoint(), 2);
}

TEST_F(PartitionRecovery, ALostRecordTakesItsEpochAlong) {
  append(2, 3);
  append(1, 4);
  lose_last_record(0);
  ASSERT_EQ(s_.log().log_end_offset(), 2);
  EXPECT_EQ(s_.log().latest_epoch(), 3);
  EXPECT_EQ(s_.log().epoch_end(4).epoch, 3);
}

TEST_F(PartitionRecovery, ATransactionIsNotAbortedByALostMarker) {
  constexpr auto kCoordinator = PartitionLog::Origin::coordinator;
  const BatchSpec transactional{.producer_id = 9, .sequence = 0, .transactional = true};
  ASSERT_TRUE(s_.log().append_as_leader(make_batch(transactional), 0, kCoordinator).ok());
  ASSERT_TRUE(s_.log().append_as_leader(make_marker(9, 0, false), 0, kCoordinator).ok());
  s_.run();
  ASSERT_TRUE(s_.close_and_reopen().ok());
  ASSERT_EQ(s_.log().aborted_txns(0, 100).size(), 1u);
  lose_last_record(0);
  ASSERT_EQ(s_.log().log_end_offset(), 1);
  EXPECT_TRUE(s_.log().aborted_txns(0, 100).empty());
  append(2);
  ASSERT_TRUE(s_.close_and_reopen().ok());
  EXPECT_TRUE(s_.log().aborted_txns(0, 100).empty()) << "nor by another record in its place";
}

TEST_F(PartitionRecovery, AbortedTransactionsSurviveDamageToTheirIndex) {
  constexpr auto kCoordinator = PartitionLog::Origin::coordinator;
  // Transactions begin at 0, 4 and 8, and are aborted at 3, 7 and 11.
  for (int32_t sequence = 0; sequence < 3; ++sequence) {
    const BatchSpec transactional{.producer_id = 9, .sequence = sequence, .transactional = true};
    ASSERT_TRUE(s_.log().append_as_leader(make_batch(transactional), 0, kCoordinator).ok());
    append(2);
    ASSERT_TRUE(s_.log().append_as_leader(make_marker(9, 0, false), 0, kCoordinator).ok());
  }
  append(5);
  auto aborted = [&] {
    std::string text;
    for (const AbortedTxn& t : s_.log().aborted_txns(0, 100))
      text += fmt::format("{}@{} ", t.producer_id, t.first_offset);
    return text;
  };
  ASSERT_TRUE(s_.close_and_reopen().ok());
  ASSERT_EQ(aborted(), "9@0 9@4 9@8 ");
  std::string index;
  const auto files = s_.runtime->disk().list("/data/log/t-0");
  for (const auto& entry : *files)
    if (entry.name.ends_with(".txnindex") && index.empty()) index = "/data/log/t-0/" + entry.name;
  const std::vector<uint8_t> sound = s_.runtime->disk().read_file(index).value();

  diag::set_level(diag::Level::error);
  // Each byte of an entry in turn; then the file is lost.
  for (size_t at = 0; at <= kTxnEntrySize; ++at) {
    s_.close();
    ASSERT_TRUE(at < kTxnEntrySize ? s_.world->node(0).fs().rot(index, at, 1).ok()
                                   : s_.runtime->disk().remove(index).ok());
    ASSERT_TRUE(s_.open().ok());
    EXPECT_EQ(aborted(), "9@0 9@4 9@8 ") << at;
    EXPECT_EQ(s_.runtime->disk().read_file(index).value(), sound) << at;
  }

  // With a damaged segment as well, the other files are worth more than a list that ends at the damage.
  diag::set_level(diag::Level::off);
  s_.close();
  ASSERT_TRUE(s_.runtime->disk().remove(index).ok());
  ASSERT_TRUE(s_.world->node(0).fs().rot(file(0), BatchHeader::kSize + 1, 1).ok());
  ASSERT_TRUE(s_.open().ok());
  EXPECT_EQ(aborted(), "9@4 9@8 ");
  diag::set_level(diag::Level::info);
}

TEST_F(PartitionRecovery, ThePaddingOfASegmentStaysUntilTheSegmentIsSealed) {
  const auto size = [&] { return s_.runtime->disk().read_file(file(0))->size(); };
  s_.options.direct_segments = true;
  ASSERT_TRUE(s_.close_and_reopen().ok());
  append(3);
  s_.set->write_cell("changed", as_bytes("x"), [](Status) {});
  for (int i = 0; i < 7; ++i) s_.run(std::chrono::seconds(1)), s_.set->tick();
  ASSERT_TRUE(s_.crash(false).ok());
  ASSERT_EQ(s_.report.batches_restored, 0u);
  EXPECT_EQ(size(), OpenFile::kBlock);
  ASSERT_TRUE(s_.log().append_as_leader(make_batch({.value_size = 200}), 0).ok());  // too large for the segment
  s_.run();
  ASSERT_TRUE(s_.crash(false).ok());
  ASSERT_EQ(s_.report.batches_restored, 1u);
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_EQ(size(), 3 * make_batch({}).size());
  EXPECT_EQ(s_.log().log_end_offset(), 4);
}

/// So many logs that each may only have 512 KiB read for its CRCs.
TEST(LargeLastBatch, IsNotVerifiedByAStartWithManyLogs) {
  constexpr size_t kLarge = 900'000;
  SimLogs s("/data/log", 5);
  s.config.retention_ms = -1;
  s.options.until_configured = s.config;
  ASSERT_TRUE(s.open().ok());
  s.make();
  for (PartitionId p = 1; p < 128; ++p) ASSERT_TRUE(s.make("t", p).append_as_leader(make_batch({}), 0).ok());
  for (const BatchSpec& batch : {BatchSpec{.timestamp = 1000, .value_size = 5000},
                                 {.timestamp = 2000},
                                 {.records = 3, .timestamp = 3000, .value_size = kLarge / 3}})
    ASSERT_TRUE(s.log().append_as_leader(make_batch(batch), 0).ok());
  for (int i = 0; i < 7; ++i) s.run(std::chrono::seconds(1)), s.set->tick();
  const std::string content = s.content(s.log());
  sim::SimFs& fs = s.world->node(0).fs();
  ASSERT_TRUE(fs.rot("/data/log/t-0/" + segment_file_name(0, ".log"), content.size() - 100, 1).ok());
  ASSERT_TRUE(s.crash(false).ok());
  ASSERT_EQ(s.report.batches_restored, 0u);
  EXPECT_EQ(s.log().log_end_offset(), 5) << "a start that had verified the batch would have cut it off";
  EXPECT_EQ(s.log().size_bytes(), content.size());
  diag::set_level(diag::Level::off);
  EXPECT_FALSE(s.read(s.log(), {.from = 2}).ok()) << "the damaged batch is not served";
  diag::set_level(diag::Level::info);
  EXPECT_EQ(s.log().segments().back().max_timestamp, 3002);
  // The segment's age counts from its first batch, which the start has not read either.
  for (const WallMillis age : {s.config.segment_ms, s.config.segment_ms + 1}) {
    EXPECT_EQ(s.log().segments().size(), 1u);
    ASSERT_TRUE(s.log().append_as_leader(make_batch({.timestamp = 1000 + age}), 0).ok());
  }
  EXPECT_EQ(s.log().segments().size(), 2u);
}

TEST_F(PartitionRecovery, WhatTheReplayDoesNotOverwriteIsCutOff) {
  const size_t batch = make_batch({}).size();
  append(1);
  ASSERT_TRUE(s_.close_and_reopen().ok());
  for (const size_t file_bytes : {OpenFile::kBlock, 3 * OpenFile::kBlock + 1}) {
    append(1);
    io::Disk& disk = s_.runtime->disk();
    const size_t synced = static_cast<size_t>(s_.log().log_end_offset() - 1) * batch;
    const io::FileId id = *disk.open(file(0), io::OpenMode::read_write);
    ASSERT_TRUE(disk.write_now(id, synced, std::vector<uint8_t>(file_bytes - synced, 0xff)).ok());
    disk.close(id);
    ASSERT_TRUE(s_.crash(false).ok());
    ASSERT_EQ(s_.report.batches_restored, 1u);
    EXPECT_EQ(s_.runtime->disk().read_file(file(0))->size(), synced + batch);
  }
}

TEST_F(PartitionRecovery, AStartLeavesNoSealedSegmentOpen) {
  append(4);
  ASSERT_TRUE(s_.close_and_reopen().ok());
  const size_t one_segment = open_files();
  append(12);
  ASSERT_EQ(s_.log().segments().size(), 4u);
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(s_.close_and_reopen().ok());
    EXPECT_EQ(open_files(), one_segment);
  }
}

/// A power failure may bring back names that were removed but not synced.
TEST_F(PartitionRecovery, SnapshotsFromBelowTheFirstSegmentAreRemoved) {
  append(14);
  ASSERT_TRUE(s_.log().advance_log_start(9).ok());
  s_.run();
  ASSERT_TRUE(s_.close_and_reopen().ok());
  s_.close();
  io::Disk& disk = s_.runtime->disk();
  auto kept = disk.read_file(file(8, ".snapshot"));
  ASSERT_TRUE(kept.ok());
  ASSERT_FALSE(*disk.exists(file(4, ".snapshot")));
  ASSERT_TRUE(disk.write_file_atomic(file(4, ".snapshot"), *kept).ok());
  ASSERT_TRUE(s_.open().ok());
  EXPECT_FALSE(*s_.runtime->disk().exists(file(4, ".snapshot")));
  EXPECT_TRUE(*s_.runtime->disk().exists(file(8, ".snapshot")));
}

TEST_F(PartitionRecovery, ASegmentFromBelowTheLogStartIsRemoved) {
  append(14);
  s_.run(std::chrono::seconds(1));
  auto deleted = s_.runtime->disk().read_file(file(4));
  ASSERT_TRUE(deleted.ok());
  ASSERT_TRUE(s_.log().advance_log_start(8).ok());
  ASSERT_TRUE(s_.close_and_reopen().ok());
  s_.close();
  ASSERT_FALSE(*s_.runtime->disk().exists(file(4)));
  ASSERT_TRUE(s_.runtime->disk().write_file_atomic(file(4), *deleted).ok());
  ASSERT_TRUE(s_.open().ok());
  EXPECT_EQ(s_.log().segments().front().base_offset, 8);
  EXPECT_FALSE(*s_.runtime->disk().exists(file(4)));
}

TEST_F(PartitionRecovery, ASegmentFromBeforeARestartOfTheLogIsRemoved) {
  append(3);
  s_.run(std::chrono::seconds(1));
  auto deleted = s_.runtime->disk().read_file(file(0));
  ASSERT_TRUE(deleted.ok());
  ASSERT_TRUE(s_.log().truncate_fully_and_start_at(100).ok());
  ASSERT_TRUE(s_.close_and_reopen().ok());
  s_.close();
  ASSERT_FALSE(*s_.runtime->disk().exists(file(0)));
  ASSERT_TRUE(s_.runtime->disk().write_file_atomic(file(0), *deleted).ok());
  ASSERT_TRUE(s_.open().ok());
  EXPECT_EQ(s_.log().log_start_offset(), 100);
  EXPECT_EQ(s_.log().log_end_offset(), 100);
  EXPECT_FALSE(s_.set->lost_end({"t", 0}).has_value());
  EXPECT_FALSE(*s_.runtime->disk().exists(file(0)));
}

TEST_F(PartitionRecovery, ReadsOfSegmentsEndBeforeTheirBound) {
  append(6);
  ASSERT_TRUE(s_.close_and_reopen().ok());
  for (Offset up_to : {1, 2, 4, 5}) EXPECT_EQ(s_.read(s_.log(), {up_to - 1, up_to, 1 << 20, true})->next_offset, up_to);
  EXPECT_EQ(s_.read(s_.log(), {0, 3, 1 << 20, true})->next_offset, 3);
}

}  // namespace
}  // namespace weir::log
