#include <algorithm>

#include "base/text/diag.h"
#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

std::string metadata_of(SimLogs& s, const std::string& dir) {
  auto bytes = s.runtime->disk().read_file("/data/log/" + dir + "/partition.metadata");
  return bytes ? std::string(as_string(*bytes)) : "missing";
}
std::string expected_metadata(const PartitionLog& log) {
  return "version: 0\ntopic_id: " + log.topic_id().to_string() + "\n";
}

TEST(PartitionMetadata, IsThereAfterAPowerCutAtAnyTime) {
  for (int milliseconds : {5, 300, 1500, 12'000}) {
    for (uint64_t seed = 1; seed <= 5; ++seed) {
      SCOPED_TRACE(std::to_string(milliseconds) + " ms, seed " + std::to_string(seed));
      SimLogs s("/data/log", seed);
      ASSERT_TRUE(s.open().ok());
      for (int t = 0; t < 4; ++t) ASSERT_TRUE(s.make("t" + std::to_string(t)).append_as_leader(make_batch({}), 0).ok());
      for (int left = milliseconds; left > 0; left -= 1000)
        s.run(std::chrono::milliseconds(std::min(left, 1000))), s.set->tick();
      ASSERT_TRUE(s.crash(true).ok());
      for (PartitionLog* log : s.set->all()) {
        if (log->log_end_offset() == 0) continue;  // its directory comes with its first record
        EXPECT_EQ(metadata_of(s, log->topic_partition().to_string()), expected_metadata(*log));
      }
    }
  }
}

TEST(PartitionMetadata, AStartPutsADamagedOneRight) {
  SimLogs s("/data/log", 5);
  ASSERT_TRUE(s.open().ok());
  ASSERT_TRUE(s.make().append_as_leader(make_batch({}), 0).ok());
  s.run();
  s.close();
  io::Disk& disk = s.runtime->disk();
  auto file = disk.open("/data/log/t-0/partition.metadata", io::OpenMode::read_write);
  ASSERT_TRUE(file.ok());
  ASSERT_TRUE(disk.truncate(*file, 0).ok());
  disk.close(*file);
  ASSERT_TRUE(s.open().ok());
  EXPECT_EQ(metadata_of(s, "t-0"), expected_metadata(s.log()));
  ASSERT_TRUE(s.crash(true).ok());
  EXPECT_EQ(metadata_of(s, "t-0"), expected_metadata(s.log()));
}

/// One log with a record per batch and four batches per segment.
class SegmentWriter : public ::testing::Test {
 protected:
  void SetUp() override {
    s_.options.journal_bytes_initial = 64 * CommitJournal::kBlock;
    s_.config.segment_bytes = 4 * kBatch;
    s_.config.retention_ms = -1;
    s_.options.until_configured = s_.config;
    ASSERT_TRUE(s_.open().ok());
    s_.make();
  }
  PartitionLog& log() { return s_.log(); }
  SegmentStore& store() { return static_cast<PartitionLogImpl&>(s_.log()).store(); }
  void append(int batches, LeaderEpoch epoch = 0) {
    for (int i = 0; i < batches; ++i) ASSERT_TRUE(log().append_as_leader(make_batch({}), epoch).ok());
    s_.run();
  }
  /// Too large for a segment that already has three of the others.
  void append_large() { ASSERT_TRUE(log().append_as_leader(make_batch({.value_size = 200}), 0).ok()); }
  /// Only a change of the state leads to a checkpoint, so one is made.
  void checkpoint() {
    s_.set->write_cell("changed", as_bytes("x"), [](Status) {});
    for (int i = 0; i < 7; ++i) s_.run(std::chrono::seconds(1)), s_.set->tick();
  }
  static std::string file(Offset at, const char* suffix = ".log") {
    return "/data/log/t-0/" + segment_file_name(at, suffix);
  }
  std::shared_ptr<sim::SimFile> on_disk(Offset segment, const char* suffix = ".log") {
    auto found = s_.world->node(0).fs().open(file(segment, suffix), false);
    EXPECT_TRUE(found.ok());
    return *found;
  }
  const uint64_t kBatch = make_batch({}).size();
  SimLogs s_{"/data/log", 5};
};

TEST_F(SegmentWriter, ARecoveryPointHasNoEpochWithoutRecords) {
  append(2, 4);
  log().begin_epoch(5);
  checkpoint();
  ASSERT_TRUE(s_.crash(false).ok());
  EXPECT_EQ(log().latest_epoch(), 4);
  append(1, 6);
  checkpoint();
  ASSERT_TRUE(s_.crash(false).ok());
  EXPECT_EQ(log().latest_epoch(), 6);
}

/// A sealed segment counts up to the end of its file, which still has the truncated records.
TEST_F(SegmentWriter, TheRecoveryPointStaysInASegmentThatIsYetToBeCut) {
  append(8);
  checkpoint();
  ASSERT_TRUE(log().truncate_to(7).ok());
  append_large();
  ASSERT_EQ(log().segments().back().base_offset, 7);
  std::optional<RecoveryPoint> point;
  store().checkpoint([&] { point = store().recovery_point(); });
  s_.run();
  ASSERT_TRUE(point.has_value());
  EXPECT_EQ(point->offset, 7);
  EXPECT_EQ(point->segment_base, 4);
  EXPECT_EQ(point->position, 3 * kBatch);
}

TEST_F(SegmentWriter, ATruncatedFileIsSyncedByTheNextCheckpoint) {
  append(8);
  checkpoint();
  ASSERT_TRUE(log().truncate_to(7).ok());
  s_.run();
  ASSERT_EQ(on_disk(4)->data().size(), 3 * kBatch);
  ASSERT_FALSE(on_disk(4)->all_durable());
  append_large();
  ASSERT_EQ(log().segments().back().base_offset, 7) << "nothing more is written to the segment before it";
  checkpoint();
  EXPECT_TRUE(on_disk(4)->all_durable());
}

TEST_F(SegmentWriter, ATruncationByAnEarlierProcessIsSyncedToo) {
  append(8);
  checkpoint();
  ASSERT_TRUE(log().truncate_to(7).ok());
  s_.run();
  ASSERT_TRUE(s_.crash(false).ok());
  append_large();
  ASSERT_EQ(log().segments().back().base_offset, 7);
  checkpoint();
  EXPECT_TRUE(on_disk(4)->all_durable());
}

TEST_F(SegmentWriter, TransactionsThatAreAbortedAfterATruncationAreStored) {
  s_.config.segment_bytes = 1 << 20;
  s_.options.until_configured = s_.config;
  log().set_config(s_.config);
  int32_t sequence = 0;
  auto abort = [&] {
    constexpr auto kCoordinator = PartitionLog::Origin::coordinator;
    const BatchSpec transactional{.producer_id = 9, .sequence = sequence++, .transactional = true};
    ASSERT_TRUE(log().append_as_leader(make_batch(transactional), 0, kCoordinator).ok());
    ASSERT_TRUE(log().append_as_leader(make_marker(9, 0, false), 0, kCoordinator).ok());
  };
  for (int i = 0; i < 3; ++i) abort();
  checkpoint();
  ASSERT_TRUE(log().truncate_to(2).ok());
  s_.run();
  abort();
  checkpoint();
  ASSERT_TRUE(s_.crash(false).ok());
  const auto aborted = log().aborted_txns(0, 100);
  ASSERT_EQ(aborted.size(), 2u);
  EXPECT_EQ(aborted[0].first_offset, 0);
  EXPECT_EQ(aborted[1].first_offset, 2);
}

TEST_F(SegmentWriter, ALargeSegmentGetsProducerSnapshotsWhileItGrows) {
  s_.config.segment_bytes = 1 << 30;
  log().set_config(s_.config);
  auto snapshots = [&] {
    std::vector<std::string> found;
    auto entries = s_.runtime->disk().list("/data/log/t-0");
    EXPECT_TRUE(entries.ok());
    for (const io::DirEntry& e : *entries)
      if (e.name.ends_with(".snapshot")) found.push_back(e.name);
    return found;
  };
  append(1);
  checkpoint();
  EXPECT_TRUE(snapshots().empty()) << "too early";
  for (int i = 0; i < 17; ++i) {
    ASSERT_TRUE(log().append_as_leader(make_batch({.value_size = 1'000'000}), 0).ok());
    s_.run();
  }
  checkpoint();
  EXPECT_EQ(snapshots(), std::vector<std::string>{segment_file_name(18, ".snapshot")});
}

TEST_F(SegmentWriter, TheTwoNewestProducerSnapshotsOfASegmentAreKept) {
  s_.config.segment_bytes = 1 << 30;
  log().set_config(s_.config);
  append(1);
  checkpoint();
  for (Offset end = 1; end <= 4; ++end) {
    store().write_snapshot();
    for (Offset at = 1; at <= end; ++at)
      EXPECT_EQ(*s_.runtime->disk().exists(file(at, ".snapshot")), at + 2 > end) << at << " of " << end;
    append(1);
  }
}

/// The restart removes all earlier snapshots, but only once a state without them is stored.
TEST_F(SegmentWriter, ASnapshotThatIsWrittenAgainIsNotRemovedWithTheOldOne) {
  auto batch = [](int i) { return make_batch({.producer_id = 7, .sequence = i}); };
  s_.config.segment_bytes = 4 * batch(0).size();
  s_.options.until_configured = s_.config;
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(log().append_as_leader(batch(i), 0).ok());
  s_.run();
  checkpoint();
  ASSERT_EQ(log().segments().back().base_offset, 8);
  ASSERT_TRUE(*s_.runtime->disk().exists(file(8, ".snapshot")));
  const std::vector<uint8_t> producers = log().producers_before(8);
  ASSERT_TRUE(log().truncate_fully_and_start_at(8, producers).ok());
  for (int i = 0; i < 100'000 && log().durable_log_start_offset() < 8; ++i) s_.run(std::chrono::microseconds(1));
  ASSERT_EQ(log().durable_log_start_offset(), 8);
  ASSERT_TRUE(store().has_file_changes()) << "the old files are still there";
  bool synced = false;
  store().checkpoint([&] { synced = true; });
  s_.run();
  ASSERT_TRUE(synced);
  ASSERT_FALSE(store().has_file_changes());
  EXPECT_TRUE(*s_.runtime->disk().exists(file(8, ".snapshot")));
  checkpoint();
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_TRUE(log().append_as_leader(batch(7), 0)->duplicate);
}

TEST_F(SegmentWriter, ARecoveryPointTellsHowMuchOfTheIndexFilesItCovers) {
  s_.config.index_interval_bytes = 1;
  log().set_config(s_.config);
  for (WallMillis t : {1000, 2000, 3000}) ASSERT_TRUE(log().append_as_leader(make_batch({.timestamp = t}), 0).ok());
  s_.run();
  for (int round = 0; round < 2; ++round) {
    checkpoint();
    EXPECT_EQ(store().recovery_point().index_entries, 2u) << "none for the first batch";
    EXPECT_EQ(store().recovery_point().time_entries, 2u);
    EXPECT_EQ(on_disk(0, ".index")->data().size(), 2 * OffsetIndex::kEntrySize);
    ASSERT_TRUE(s_.crash(false).ok());
  }
}

TEST_F(SegmentWriter, IndexFilesDoNotPointPastTheEndOfTheSegmentFile) {
  s_.config.index_interval_bytes = 1;
  log().set_config(s_.config);
  for (WallMillis t : {1000, 2000}) ASSERT_TRUE(log().append_as_leader(make_batch({.timestamp = t}), 0).ok());
  s_.run();
  ASSERT_TRUE(log().append_as_leader(make_batch({.timestamp = 3000}), 0).ok());
  store().checkpoint([] {});
  s_.run();
  ASSERT_EQ(store().written(), 2) << "the last batch was not in the journal when the checkpoint began";
  EXPECT_EQ(on_disk(0, ".index")->data().size(), OffsetIndex::kEntrySize);
  EXPECT_EQ(on_disk(0, ".timeindex")->data().size(), TimeIndex::kEntrySize);
}

/// A crash could bring the truncated records back.
TEST_F(SegmentWriter, NoProducerSnapshotIsWrittenWhileACutWaitsForTheJournal) {
  append(6);
  checkpoint();
  ASSERT_TRUE(log().truncate_to(5).ok());
  store().write_snapshot();
  EXPECT_FALSE(*s_.runtime->disk().exists(file(5, ".snapshot")));
  s_.run();
  store().write_snapshot();
  EXPECT_TRUE(*s_.runtime->disk().exists(file(5, ".snapshot")));
}

/// Until the files are cut, a start may need the snapshot that belongs to the truncated records.
TEST_F(SegmentWriter, ASnapshotIsNotReplacedWhileItsRecordsWaitToBeCut) {
  append(6);
  checkpoint();
  store().write_snapshot();
  auto snapshot = s_.runtime->disk().read_file(file(6, ".snapshot"));
  ASSERT_TRUE(snapshot.ok());
  ASSERT_TRUE(log().truncate_to(5).ok());
  for (int i = 0; i < 100'000 && store().recovery_point().offset > 5; ++i) s_.run(std::chrono::microseconds(1));
  ASSERT_TRUE(log().append_as_leader(make_batch({.producer_id = 7, .sequence = 0}), 0).ok());
  ASSERT_EQ(log().log_end_offset(), 6);
  ASSERT_TRUE(store().has_file_changes());
  store().write_snapshot();
  auto after = s_.runtime->disk().read_file(file(6, ".snapshot"));
  ASSERT_TRUE(after.ok());
  EXPECT_EQ(*after, *snapshot);
}

TEST_F(SegmentWriter, ALoweredRecoveryPointHasNoEpochOfRemovedRecords) {
  append(2, 3);
  append(2, 4);
  checkpoint();
  ASSERT_TRUE(log().truncate_to(2).ok());
  s_.run();
  ASSERT_EQ(store().recovery_point().offset, 2);
  ASSERT_TRUE(s_.crash(false).ok());
  EXPECT_EQ(log().latest_epoch(), 3);
  ASSERT_TRUE(log().truncate_fully_and_start_at(100).ok());
  s_.run();
  ASSERT_TRUE(s_.crash(false).ok());
  EXPECT_EQ(log().latest_epoch(), kNoLeaderEpoch);
}

TEST_F(SegmentWriter, SnapshotsAreRemovedWithTheirRecords) {
  auto there = [&](Offset at) { return *s_.runtime->disk().exists(file(at, ".snapshot")); };
  append(13);
  checkpoint();
  for (Offset at : {4, 8, 12}) ASSERT_TRUE(there(at)) << at;
  ASSERT_TRUE(log().truncate_to(11).ok());
  ASSERT_TRUE(log().advance_log_start(9).ok());
  s_.run();
  checkpoint();
  EXPECT_FALSE(there(4));
  EXPECT_TRUE(there(8)) << "the producers before the first segment";
  EXPECT_FALSE(there(12));
}

TEST(DeletedSegments, StayAwayAfterACheckpoint) {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    SimLogs s("/data/log", seed);
    s.config.segment_bytes = 4 * make_batch({}).size();
    s.config.retention_ms = -1;
    ASSERT_TRUE(s.open().ok());
    PartitionLog& log = s.make();
    for (int i = 0; i < 12; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({}), 0).ok());
    auto checkpoint = [&] {
      s.set->write_cell("changed", as_bytes("x"), [](Status) {});
      for (int i = 0; i < 7; ++i) s.run(std::chrono::seconds(1)), s.set->tick();
    };
    checkpoint();
    ASSERT_TRUE(log.advance_log_start(8).ok());
    checkpoint();
    checkpoint();
    sim::SimNode& node = s.world->node(0);
    const std::string first = "/data/log/t-0/" + segment_file_name(0, ".log");
    ASSERT_FALSE(node.fs().exists(first));
    node.power_off();
    s.set.reset();
    EXPECT_FALSE(node.fs().exists(first));
  }
}

/// Fewer files may be open than there are partitions.
TEST(FewDescriptors, AreNoDiskFailure) {
  constexpr int kTopics = 30;
  diag::set_level(diag::Level::off);
  SimLogs s("/data/log", 5);
  s.config.segment_bytes = 4000;
  s.config.retention_ms = -1;
  s.options.tail_cache_bytes = 1;
  s.options.until_configured = s.config;
  s.world->node(0).fs().files_max = 12;
  ASSERT_TRUE(s.open().ok());
  for (int t = 0; t < kTopics; ++t) s.make("t" + std::to_string(t));
  auto append_to_all = [&](int rounds) {
    for (int round = 0; round < rounds; ++round) {
      for (int t = 0; t < kTopics; ++t)
        ASSERT_TRUE(s.log("t" + std::to_string(t)).append_as_leader(make_batch({.value_size = 300}), 0).ok());
      s.run(std::chrono::seconds(1));
      s.set->tick();
      ASSERT_FALSE(s.set->offline());
    }
  };
  auto expect_whole = [&](Offset end) {
    for (int t = 0; t < kTopics; ++t) {
      PartitionLog& log = s.log("t" + std::to_string(t));
      EXPECT_EQ(log.durable_offset(), end);
      EXPECT_EQ(s.content(log).size(), static_cast<size_t>(end) * make_batch({.value_size = 300}).size());
    }
    s.set->check_invariants();
  };
  append_to_all(20);
  expect_whole(20);
  ASSERT_TRUE(s.crash(false).ok());
  expect_whole(20);
  append_to_all(5);
  ASSERT_TRUE(s.close_and_reopen().ok());
  EXPECT_TRUE(s.report.clean_shutdown);
  expect_whole(25);
  diag::set_level(diag::Level::info);
}

}  // namespace
}  // namespace weir::log
