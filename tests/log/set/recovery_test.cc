#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

/// Topics that are deleted and created again under their name, while the stored state still points at a journal that
/// holds all of it.
class RecreatedTopic : public ::testing::Test {
 protected:
  void SetUp() override {
    s_.config.retention_ms = -1;
    ASSERT_TRUE(s_.open().ok());
    PartitionLog& other = s_.make("other");
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(other.append_as_leader(make_batch({}), 0).ok());
    for (int i = 0; i < 12; ++i) s_.run(std::chrono::seconds(1)), s_.set->tick();  // a checkpoint: its point is its end
  }
  static Uuid id(uint64_t n) { return Uuid::from_random(n, n); }
  void create(uint64_t n, int batches = 0) {
    auto log = s_.set->create({"t", 0}, id(n), s_.config);
    ASSERT_TRUE(log.ok()) << log.error().message();
    for (int i = 0; i < batches; ++i)
      ASSERT_TRUE((*log)->append_as_leader(make_batch({.fill = static_cast<char>('a' + n)}), 0).ok());
    s_.run();
  }
  void remove() {
    ASSERT_TRUE(s_.set->remove({"t", 0}).ok());
    s_.run();
  }
  /// Stores the state with the old journal mark: a truncation below a stored point has to, before it may cut files.
  void store_state() {
    ASSERT_TRUE(s_.log("other").truncate_to(--other_end_).ok());
    s_.run(std::chrono::milliseconds(200));
  }
  /// How many records of the topic's n-th life the log holds.
  int values_of(PartitionLog& log, uint64_t n) {
    const std::string content = s_.content(log), value(20, static_cast<char>('a' + n));
    int found = 0;
    for (size_t at = content.find(value); at != content.npos; at = content.find(value, at + value.size())) ++found;
    return found;
  }
  /// What `t` holds is there after the end of the process, and after another one.
  void expect_after_crash(bool power, uint64_t n, int batches) {
    for (int round = 0; round < 2; ++round) {
      Status again = s_.crash(power);
      ASSERT_TRUE(again.ok()) << again.error().message();
      PartitionLog* log = s_.set->find({"t", 0});
      ASSERT_NE(log, nullptr);
      EXPECT_EQ(log->topic_id(), id(n));
      EXPECT_EQ(log->log_end_offset(), batches);
      EXPECT_EQ(values_of(*log, n), batches);
      EXPECT_EQ(s_.log("other").log_end_offset(), other_end_);
    }
  }
  SimLogs s_{"/data/log", 5};
  Offset other_end_ = 20;
};

TEST_F(RecreatedTopic, TheNewestIsFoundThoughTheJournalBeginsWithAnEarlierOne) {
  for (bool power : {false, true}) {
    SCOPED_TRACE(power ? "power" : "process");
    create(11, 3);
    remove();
    create(12, 5);
    store_state();
    expect_after_crash(power, 12, 5);
    remove();
  }
}

TEST_F(RecreatedTopic, ThreeLivesAndMoreRecordsBehindTheStoredState) {
  create(11, 3);
  remove();
  create(12, 2);
  store_state();
  remove();
  create(13, 4);
  store_state();
  ASSERT_TRUE(s_.log().append_as_leader(make_batch({.fill = 'a' + 13}), 0).ok());
  s_.run();
  expect_after_crash(false, 13, 5);
}

TEST_F(RecreatedTopic, TheSameIdComesBack) {  // a replica that was moved away and back
  create(11, 3);
  remove();
  create(11, 2);
  store_state();
  remove();
  create(11, 1);
  expect_after_crash(true, 11, 1);
}

TEST_F(RecreatedTopic, OneThatWasRemovedBeforeItsFirstRecordStaysAway) {
  create(11);
  remove();
  for (bool power : {false, true}) {
    ASSERT_TRUE(s_.crash(power).ok());
    EXPECT_EQ(s_.set->find({"t", 0}), nullptr);
  }
}

TEST_F(RecreatedTopic, ARemovedOneStaysAway) {
  create(11, 3);
  remove();
  create(12, 2);
  store_state();
  remove();
  for (int round = 0; round < 2; ++round) {
    ASSERT_TRUE(s_.crash(round == 1).ok());
    EXPECT_EQ(s_.set->find({"t", 0}), nullptr);
  }
  auto entries = s_.runtime->disk().list("/data/log");
  ASSERT_TRUE(entries.ok());
  for (const io::DirEntry& e : *entries) EXPECT_FALSE(e.name.starts_with("t-0")) << e.name;
}

// --- the log start after a start

class LogStart : public ::testing::Test {
 protected:
  /// 60 records in segments of 10.
  void SetUp() override {
    s_.config.segment_bytes = 5 * make_batch({.records = 2}).size();
    s_.config.retention_ms = -1;
    s_.options.until_configured = s_.config;
    ASSERT_TRUE(s_.open().ok());
    PartitionLog& log = s_.make();
    for (int i = 0; i < 30; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({.records = 2}), 3).ok());
    log.set_high_watermark(60);
    ASSERT_EQ(log.segments().size(), 6u);
    s_.run();
  }
  void checkpoint() {
    for (int i = 0; i < 12; ++i) s_.run(std::chrono::seconds(1)), s_.set->tick();
  }
  void expect_range(Offset start, Offset end, Offset first_segment) {
    PartitionLog& log = s_.log();
    EXPECT_EQ(log.log_start_offset(), start);
    EXPECT_EQ(log.log_end_offset(), end);
    EXPECT_EQ(log.segments().front().base_offset, first_segment);
    EXPECT_EQ(s_.read(log, {start - 1, end, 100, true}).code(), ErrorCode::offset_out_of_range);
    if (start < end) {
      auto first = s_.read(log, {start, end, 1, true});
      ASSERT_TRUE(first.ok()) << first.error().message();
      EXPECT_GT(first->next_offset, start);
      EXPECT_EQ(log.epoch_of(start), 3);
    }
    s_.set->check_invariants();
  }
  void expect_after_any_end(Offset start, Offset end, Offset first_segment) {
    expect_range(start, end, first_segment);
    for (int round = 0; round < 4; ++round) {
      SCOPED_TRACE("end " + std::to_string(round));
      ASSERT_TRUE((round == 2 ? s_.close_and_reopen() : s_.crash(round == 1)).ok());
      expect_range(start, end, first_segment);
    }
  }
  SimLogs s_{"/data/log", 8};
};

TEST_F(LogStart, DeleteRecordsInsideOfASegment) {
  ASSERT_TRUE(s_.log().advance_log_start(25).ok());
  s_.run();
  expect_after_any_end(25, 60, 20);
}

TEST_F(LogStart, DeleteRecordsAtASegmentsBaseAndBehindACheckpoint) {
  checkpoint();
  ASSERT_TRUE(s_.log().advance_log_start(30).ok());
  s_.run();
  expect_after_any_end(30, 60, 30);
}

TEST_F(LogStart, DeleteRecordsBeforeACheckpoint) {
  ASSERT_TRUE(s_.log().advance_log_start(33).ok());
  checkpoint();
  expect_after_any_end(33, 60, 30);
}

TEST_F(LogStart, DeleteAllRecords) {
  ASSERT_TRUE(s_.log().advance_log_start(60).ok());
  s_.run();
  expect_range(60, 60, 50);
  ASSERT_TRUE(s_.crash(false).ok());
  expect_range(60, 60, 50);
  ASSERT_TRUE(s_.log().append_as_leader(make_batch({.records = 2}), 3).ok());
  s_.run();
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_EQ(s_.log().log_start_offset(), 60);
  EXPECT_EQ(s_.log().log_end_offset(), 62);
}

TEST_F(LogStart, ARestartAboveTheEnd) {
  checkpoint();
  ASSERT_TRUE(s_.log().truncate_fully_and_start_at(500).ok());
  ASSERT_TRUE(s_.log().append_as_follower(make_batch({.records = 2}, 500, 3)).ok());
  s_.run();
  expect_after_any_end(500, 502, 500);
}

TEST_F(LogStart, ATruncationBelowItIsARestartThere) {
  ASSERT_TRUE(s_.log().advance_log_start(25).ok());
  ASSERT_TRUE(s_.log().truncate_to(22).ok());
  ASSERT_TRUE(s_.log().append_as_follower(make_batch({.records = 2}, 22, 3)).ok());
  s_.run();
  expect_after_any_end(22, 24, 22);
}

TEST_F(LogStart, ATruncationAboveItLeavesIt) {
  ASSERT_TRUE(s_.log().advance_log_start(25).ok());
  checkpoint();
  ASSERT_TRUE(s_.log().truncate_to(40).ok());
  s_.run();
  expect_after_any_end(25, 40, 20);
}

TEST_F(LogStart, RetentionMovesItForGood) {
  LogConfig smaller = s_.config;
  smaller.retention_bytes = static_cast<int64_t>(2 * s_.config.segment_bytes);
  s_.log().set_config(smaller);
  s_.set->tick();
  s_.run();
  expect_after_any_end(40, 60, 40);
}

/// The journal writes one group at a time, so that a test can act between two entries.
class LogStartStepByStep : public LogStart {
 protected:
  void SetUp() override {
    s_.options.journal_groups_in_flight = 1;
    LogStart::SetUp();
    checkpoint();
  }
  static SegmentStore& store(PartitionLog& log) { return static_cast<PartitionLogImpl&>(log).store(); }
  void step() { s_.run(std::chrono::microseconds(1)); }
  /// Until the journal has begun to write what it was given; later entries go to the next group.
  void begin_group() {
    const uint64_t before = s_.set->journal_groups_written();
    for (int i = 0; i < 1000 && s_.set->journal_groups_written() == before; ++i) step();
    ASSERT_EQ(s_.set->journal_groups_written(), before + 1);
  }
  bool has_first_segment() {
    auto there = s_.runtime->disk().exists("/data/log/t-0/00000000000000000000.log");
    return there.ok() && *there;
  }
};

TEST_F(LogStartStepByStep, SegmentsStayUntilItsOwnEntryIsDurable) {
  PartitionLog& log = s_.log();
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({.records = 2}), 3).ok());
  s_.run();
  ASSERT_TRUE(log.truncate_to(66).ok());
  begin_group();
  ASSERT_TRUE(log.advance_log_start(30).ok());
  ASSERT_LT(log.durable_log_start_offset(), 30);
  for (int i = 0; i < 100'000 && log.durable_log_start_offset() < 30; ++i) {
    ASSERT_TRUE(has_first_segment()) << "only the truncation is durable";
    step();
  }
  s_.run();
  EXPECT_FALSE(has_first_segment());
  expect_after_any_end(30, 66, 30);
}

TEST_F(LogStartStepByStep, ACheckpointMayHoldTwoRestartsThatAreNotDurable) {
  PartitionLog& log = s_.log();
  ASSERT_TRUE(log.truncate_fully_and_start_at(100).ok());
  begin_group();
  ASSERT_TRUE(log.truncate_fully_and_start_at(200).ok());
  bool synced = false;
  store(log).checkpoint([&] { synced = true; });
  for (int i = 0; i < 20 && !synced; ++i) step();  // until its turn
  ASSERT_TRUE(synced) << "nothing is left to sync";
  ASSERT_LT(log.durable_log_start_offset(), 100);
  ASSERT_EQ(store(log).recovery_point().offset, 200);
  s_.run();
  ASSERT_TRUE(log.append_as_follower(make_batch({.records = 2}, 200, 3)).ok());
  s_.run();
  expect_after_any_end(200, 202, 200);
}

TEST_F(LogStartStepByStep, SegmentsStayForARecoveryPointThatNoStateHasYet) {
  PartitionLog& log = s_.make("new");
  auto append = [&](int batches) {
    for (int i = 0; i < batches; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({.records = 2}), 3).ok());
    s_.run();
  };
  append(2);
  bool synced = false;
  store(log).checkpoint([&] { synced = true; });
  s_.run();
  ASSERT_TRUE(synced);
  ASSERT_EQ(store(log).recovery_point().offset, 4);
  append(20);
  ASSERT_TRUE(log.advance_log_start(25).ok());
  s_.run();
  ASSERT_TRUE(s_.log().truncate_to(58).ok());  // below a stored point: the state is stored, without a checkpoint
  s_.run();
  ASSERT_TRUE(s_.crash(false).ok());
  EXPECT_EQ(s_.log("new").log_start_offset(), 25);
  EXPECT_EQ(s_.log("new").log_end_offset(), 44);
}

TEST_F(LogStartStepByStep, EachRecoveryPointCoversTheEntriesUpToItsEnd) {
  PartitionLog& log = s_.make("new");
  auto append = [&] { ASSERT_TRUE(log.append_as_leader(make_batch({.records = 2}), 3).ok()); };
  append();
  s_.run();
  bool synced = false;
  store(log).checkpoint([&] { synced = true; });
  ASSERT_FALSE(synced);
  append();  // journaled while the first is synced
  s_.run();
  ASSERT_TRUE(synced);
  const auto first = store(log).recovery_point();
  ASSERT_EQ(first.offset, 2);
  synced = false;
  store(log).checkpoint([&] { synced = true; });
  s_.run();
  ASSERT_TRUE(synced);
  EXPECT_EQ(store(log).recovery_point().offset, 4);
  EXPECT_EQ(store(log).recovery_point().entry, first.entry + 1);
}

TEST_F(LogStartStepByStep, ItsMoveIsRepeatedBeforeATruncationBelowTheRecoveryPoint) {
  PartitionLog& log = s_.log();
  ASSERT_TRUE(log.advance_log_start(25).ok());
  ASSERT_TRUE(log.truncate_to(40).ok());
  for (int i = 0; i < 100'000 && log.durable_log_start_offset() < 25; ++i) step();
  ASSERT_EQ(log.durable_log_start_offset(), 25);
  ASSERT_EQ(log.durable_offset(), 40);
  expect_after_any_end(25, 40, 20);
}

TEST_F(LogStart, ATruncationInsideOfItsBatchTakesItAlong) {
  ASSERT_TRUE(s_.log().advance_log_start(25).ok());
  s_.run();
  ASSERT_TRUE(s_.log().truncate_to(25).ok());
  EXPECT_EQ(s_.log().log_start_offset(), 24);
  ASSERT_TRUE(s_.log().append_as_follower(make_batch({.records = 2}, 24, 3)).ok());
  checkpoint();
  expect_after_any_end(24, 26, 20);
}

TEST(Recovery, DeletedRecordsTakeTheirEpochsAlong) {
  SimLogs s("/data/log", 5);
  ASSERT_TRUE(s.open().ok());
  s.make();
  Offset at = 0;
  for (LeaderEpoch epoch : {2, 3, 5}) {
    ASSERT_TRUE(s.log().append_as_follower(make_batch({.records = 10}, at, epoch)).ok());
    at += 10;
  }
  ASSERT_TRUE(s.log().advance_log_start(15).ok());
  s.run();
  for (int start = 0; start < 3; ++start) {
    SCOPED_TRACE(start);
    EXPECT_EQ(s.log().epoch_end(2).epoch, kNoLeaderEpoch);
    EXPECT_EQ(s.log().epoch_end(3).end_offset, 20);
    EXPECT_EQ(s.log().epoch_of(15), 3);
    ASSERT_TRUE(s.crash(start == 1).ok());
  }
}

/// Logs whose process is killed after a checkpoint: the next one trusts their index files.
class Indexed : public ::testing::Test {
 protected:
  static constexpr size_t kBatches = 4;  // in a segment; the index has the third
  void write(const std::vector<WallMillis>& timestamps, int64_t segment_ms = INT64_MAX) {
    const size_t size = make_batch({}).size();
    s_.config.segment_bytes = kBatches * size;
    s_.config.segment_ms = segment_ms;
    s_.config.index_interval_bytes = static_cast<uint32_t>(size);
    s_.config.retention_ms = -1;
    s_.options.until_configured = s_.config;
    ASSERT_TRUE(s_.open().ok());
    s_.make();
    for (WallMillis t : timestamps) ASSERT_TRUE(s_.log().append_as_leader(make_batch({.timestamp = t}), 0).ok());
    for (int i = 0; i < 12; ++i) s_.run(std::chrono::seconds(1)), s_.set->tick();
    ASSERT_TRUE(s_.crash(false).ok());
  }
  SimLogs s_{"/data/log", 5};
};

class NewestRecord : public Indexed, public ::testing::WithParamInterface<int> {};

TEST_P(NewestRecord, IsFoundAfterAStart) {
  const int newest = GetParam();
  std::vector<WallMillis> timestamps;
  for (int i = 0; i < 11; ++i) timestamps.push_back(i == newest ? 900 : 100 + i);
  write(timestamps);
  EXPECT_EQ(s_.log().segments()[static_cast<size_t>(newest) / kBatches].max_timestamp, 900);
  ASSERT_TRUE(s_.log().advance_log_start(std::min(newest, 3)).ok());
  std::optional<Offset> found;
  s_.log().offset_of_max_timestamp([&](Result<TimestampOffset> r) { found = r ? r->offset : -2; });
  s_.run();
  EXPECT_EQ(found, newest);
}
INSTANTIATE_TEST_SUITE_P(Offsets, NewestRecord, ::testing::Range(0, 11));

TEST_F(Indexed, SegmentsRollByTheTimeOfTheirFirstRecord) {
  write({1000, 2000, 3000, 4000, 5000, 8000, 9000}, 10'000);
  ASSERT_EQ(s_.log().segments().size(), 2u);
  ASSERT_TRUE(s_.log().append_as_leader(make_batch({.timestamp = 15'001}), 0).ok());
  EXPECT_EQ(s_.log().segments().size(), 3u);
}

/// Nobody knows any more when they were appended, so they count from the start.
TEST(Recovery, RecordsWithoutATimestampAreNotOldAtOnce) {
  SimLogs s("/data/log", 5);
  s.config.retention_ms = 5000;
  s.config.segment_bytes = make_batch({}).size();
  s.options.until_configured = s.config;
  ASSERT_TRUE(s.open().ok());
  s.make();
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(s.log().append_as_leader(make_batch({.timestamp = -1}), 0).ok());
  s.run();
  s.log().set_high_watermark(2);
  ASSERT_TRUE(s.close_and_reopen().ok());
  s.log().set_config(s.config);
  s.set->tick();
  EXPECT_EQ(s.log().log_start_offset(), 0);
  s.run(std::chrono::milliseconds(5001));
  s.set->tick();
  EXPECT_EQ(s.log().log_start_offset(), 2);
}

}  // namespace
}  // namespace weir::log
