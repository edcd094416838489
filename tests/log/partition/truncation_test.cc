#include "base/cluster/era.h"
#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

constexpr int64_t kHour = 3600 * 1000;

/// Two idempotent producers, 7 at epoch 2 and 8 at epoch 0, that write in turn: batch i of each has two records.
/// Several segments, so there are snapshots with batches behind them.
class Producers : public ::testing::Test {
 protected:
  void SetUp() override {
    s_.config.retention_ms = -1;
    s_.config.segment_ms = INT64_MAX;
    s_.config.segment_bytes = 7 * batch(7, 0).size();
    s_.options.until_configured = s_.config;
    ASSERT_TRUE(s_.open().ok());
    s_.make();
  }
  static Buffer batch(ProducerId id, int i) {
    return make_batch({.records = 2,
                       .timestamp = 1000,  // 1970: what records say is not when they were written
                       .producer_id = id,
                       .producer_epoch = static_cast<ProducerEpoch>(id == 7 ? 2 : 0),
                       .sequence = 2 * i});
  }
  void append(int from, int to) {
    for (int i = from; i < to; ++i) {
      for (ProducerId id : {7, 8}) ASSERT_TRUE(s_.log().append_as_leader(batch(id, i), 0).ok());
    }
    s_.run();
  }
  const ProducerState& state() { return static_cast<PartitionLogImpl&>(s_.log()).producers(); }
  /// The log holds `batches` of each producer and knows what may follow.
  void expect_known(int batches) {
    ASSERT_EQ(s_.log().log_end_offset(), 4 * batches);
    for (ProducerId id : {7, 8}) {
      SCOPED_TRACE("producer " + std::to_string(id));
      const ProducerState::Entry* e = state().find(id);
      ASSERT_NE(e, nullptr);
      EXPECT_EQ(e->epoch, id == 7 ? 2 : 0);
      ASSERT_EQ(e->batches.size(), 5u);
      for (int k = 0; k < 5; ++k) {
        const ProducerState::Batch& b = e->batches[static_cast<size_t>(k)];
        const int i = batches - 5 + k;
        EXPECT_EQ(b.first_sequence, 2 * i);
        EXPECT_EQ(b.last_sequence, 2 * i + 1);
        EXPECT_EQ(b.base_offset, 4 * i + (id == 7 ? 0 : 2));
        EXPECT_EQ(b.last_offset, b.base_offset + 1);
      }
      auto repeated = s_.log().append_as_leader(batch(id, batches - 5), 0);
      ASSERT_TRUE(repeated.ok()) << repeated.error().message();
      EXPECT_TRUE(repeated->duplicate);
      EXPECT_EQ(repeated->base_offset, 4 * (batches - 5) + (id == 7 ? 0 : 2));
      EXPECT_EQ(s_.log().append_as_leader(batch(id, batches + 1), 0).code(), ErrorCode::out_of_order_sequence_number);
    }
    BatchSpec fenced{.producer_id = 7, .producer_epoch = 1, .sequence = 0};
    EXPECT_EQ(s_.log().append_as_leader(make_batch(fenced), 0).code(), ErrorCode::invalid_producer_epoch);
  }
  void checkpoint() {
    for (int i = 0; i < 12; ++i) s_.run(std::chrono::seconds(1)), s_.set->tick();
  }
  /// Ends the process in order, without a power cut: the snapshot at the log end is not synced.
  void restart() {
    bool closed = false;
    s_.set->close([&](Status s) { closed = s.ok(); });
    s_.run(std::chrono::seconds(2));
    ASSERT_TRUE(closed);
    ASSERT_TRUE(s_.crash(false).ok());
    ASSERT_TRUE(s_.report.clean_shutdown);
  }
  SimLogs s_{"/data/log", 21};
};

TEST_F(Producers, AreAsTheyWereAfterEveryEnd) {
  int batches = 0;
  for (int more : {6, 1, 7, 2, 3}) {
    append(batches, batches + more);
    batches += more;
    expect_known(batches);
    ASSERT_TRUE((more % 3 == 0 ? s_.close_and_reopen() : s_.crash(more % 2 == 0)).ok());
    expect_known(batches);
  }
}

TEST_F(Producers, AreThoseOfTheRecordsThatATruncationLeaves) {
  append(0, 30);
  for (int left : {29, 26, 19, 12, 6}) {
    ASSERT_TRUE(s_.log().truncate_to(4 * left).ok());
    expect_known(left);
    s_.run();
    ASSERT_TRUE(s_.crash(left % 2 == 0).ok());
    expect_known(left);
  }
  append(6, 8);
  expect_known(8);
}

TEST_F(Producers, AreForgottenWithTheWholeLog) {
  append(0, 10);
  ASSERT_TRUE(s_.log().truncate_fully_and_start_at(100).ok());
  EXPECT_EQ(state().size(), 0u);
  s_.run();
  ASSERT_TRUE(s_.crash(false).ok());
  EXPECT_EQ(state().size(), 0u);
}

TEST_F(Producers, StayKnownWhenTheirRecordsAreDeleted) {
  append(0, 10);
  ASSERT_TRUE(s_.log().advance_log_start(40).ok());
  expect_known(10);
  s_.run();
  restart();
  for (int end = 0; end < 6; ++end) {
    SCOPED_TRACE(end);
    expect_known(10);
    if (end >= 3) checkpoint();  // the files of deleted segments are gone
    ASSERT_TRUE((end % 3 == 2 ? s_.close_and_reopen() : s_.crash(end % 3 == 1)).ok());
  }
  expect_known(10);
}

TEST_F(Producers, StayKnownBehindManyDeletedSegmentsOfOthers) {
  append(0, 10);
  for (int round = 0; round < 3; ++round) {
    SCOPED_TRACE(round);
    for (int i = 0; i < 60; ++i) ASSERT_TRUE(s_.log().append_as_leader(make_batch({}), 0).ok());
    s_.run();
    if (round > 0) checkpoint();
    ASSERT_TRUE(s_.log().advance_log_start(s_.log().log_end_offset() - 1).ok());
    if (round > 1) checkpoint();
    s_.run();
    ASSERT_TRUE(s_.crash(true).ok());
    for (ProducerId id : {7, 8}) EXPECT_TRUE(s_.log().append_as_leader(batch(id, 9), 0)->duplicate) << id;
  }
}

TEST_F(Producers, AreTakenOverFromTheLeaderByALogThatStartsAgain) {
  append(0, 10);
  const std::vector<uint8_t> leaders = s_.log().producers_before(40);
  for (int round = 0; round < 4; ++round) {
    SCOPED_TRACE(round);
    ASSERT_TRUE(s_.log().truncate_fully_and_start_at(100).ok());
    ASSERT_EQ(state().size(), 0u);
    ASSERT_TRUE(s_.log().truncate_fully_and_start_at(40, leaders).ok());
    expect_known(10);
    s_.run();
    if (round % 2 == 1) checkpoint();
    ASSERT_TRUE(s_.crash(round >= 2).ok());
    expect_known(10);
    ASSERT_TRUE(s_.crash(true).ok()) << "now the journal begins after it";
    expect_known(10);
  }
  append(10, 20);
  ASSERT_TRUE(s_.log().truncate_to(44).ok());
  expect_known(11);
}

TEST_F(Producers, AreKeptByALogThatIsCopiedAgainFromItsOwnStart) {
  append(0, 10);
  ASSERT_TRUE(s_.log().advance_log_start(24).ok());
  ASSERT_TRUE(s_.log().truncate_fully_and_start_at(24).ok());
  EXPECT_EQ(s_.log().append_as_leader(batch(8, 5), 0)->base_offset, 22) << "the last one below the start";
  EXPECT_EQ(s_.log().append_as_leader(batch(7, 9), 0).code(), ErrorCode::out_of_order_sequence_number);
}

TEST_F(Producers, OfADamagedAnswerAreNotTakenOver) {
  append(0, 10);
  std::vector<uint8_t> leaders = s_.log().producers_before(40);
  leaders[20] ^= 1;
  ASSERT_TRUE(s_.log().truncate_fully_and_start_at(40, leaders).ok());
  EXPECT_EQ(state().size(), 0u);
}

TEST_F(Producers, StayKnownWhenASnapshotWasLostBeforeTheirRecordsAreDeleted) {
  append(0, 10);
  ASSERT_TRUE(s_.close_and_reopen().ok());
  s_.close();
  auto entries = s_.runtime->disk().list("/data/log/t-0");
  ASSERT_TRUE(entries.ok());
  for (const io::DirEntry& e : *entries) {
    if (!e.name.ends_with(".snapshot")) continue;
    ASSERT_TRUE(s_.runtime->disk().remove("/data/log/t-0/" + e.name).ok());
  }
  ASSERT_TRUE(s_.open().ok());
  expect_known(10);
  ASSERT_TRUE(s_.log().advance_log_start(39).ok());
  checkpoint();
  ASSERT_TRUE(s_.crash(true).ok());
  expect_known(10);
}

TEST_F(Producers, ExpireByTheTimeOfTheirLastAppendNotOfItsRecords) {
  append(0, 8);
  auto after_hours = [&](int hours) {
    s_.run(std::chrono::hours(hours));
    s_.log().set_config(s_.config);
    s_.set->tick();
    return state().size();
  };
  EXPECT_EQ(after_hours(23), 2u);
  ASSERT_TRUE(s_.log().append_as_leader(batch(8, 8), 0).ok());
  EXPECT_EQ(after_hours(2), 1u);
  EXPECT_EQ(state().find(7), nullptr);
  restart();
  EXPECT_EQ(after_hours(20), 1u);
  EXPECT_EQ(after_hours(3), 0u) << "the snapshot holds the time";
}

TEST_F(Producers, ThatTheJournalBringsBackDoNotExpireAtOnce) {
  append(0, 2);
  ASSERT_TRUE(s_.crash(false).ok());
  s_.log().set_config(s_.config);
  s_.set->tick();
  ASSERT_EQ(state().size(), 2u);
  EXPECT_TRUE(s_.log().append_as_leader(batch(7, 1), 0)->duplicate);
  EXPECT_GE(state().find(7)->last_timestamp, s_.runtime->wall_now() - kHour);
}

TEST(Truncation, OffsetsThatAreWrittenAgainAreDurableAgain) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  RecordingListener listener;
  log.set_listener(&listener);
  for (int life = 0; life < 2; ++life) {
    ASSERT_TRUE(log.truncate_to(0).ok());
    ASSERT_TRUE(log.append_as_leader(make_batch({.records = 3}), 0).ok());
    s.run();
  }
  EXPECT_EQ(listener.calls, (std::vector<Offset>{3, 3}));
}

TEST(Truncation, NothingIsJournaledIfNothingChanges) {
  SimLogs s("/data/log", 5);
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({}), 0).ok());
  ASSERT_TRUE(log.advance_log_start(1).ok());
  s.run();
  const uint64_t groups = s.set->journal_groups_written();
  for (Offset to : {3, 10}) ASSERT_TRUE(log.truncate_to(to).ok());
  for (Offset to : {0, 1}) ASSERT_TRUE(log.advance_log_start(to).ok());
  s.run();
  EXPECT_EQ(s.set->journal_groups_written(), groups);
  EXPECT_EQ(log.log_start_offset(), 1);
  EXPECT_EQ(log.durable_offset(), 3);
}

TEST(Truncation, TheNewestRecordIsOneThatIsLeft) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (WallMillis t : {100, 900}) ASSERT_TRUE(log.append_as_leader(make_batch({.timestamp = t}), 0).ok());
  ASSERT_TRUE(log.truncate_to(1).ok());
  EXPECT_EQ(log.segments().back().max_timestamp, 100);
  TimestampOffset newest;
  log.offset_of_max_timestamp([&](Result<TimestampOffset> r) { newest = *r; });
  EXPECT_EQ(newest.offset, 0);
}

TEST(Truncation, AProducerForgetsItsLastBatchAlone) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({.producer_id = 7, .sequence = i}), 0).ok());
  ASSERT_TRUE(log.truncate_to(1).ok());
  auto again = log.append_as_leader(make_batch({.producer_id = 7, .sequence = 1}), 0);
  ASSERT_TRUE(again.ok()) << again.error().message();
  EXPECT_FALSE(again->duplicate);
  EXPECT_EQ(log.log_end_offset(), 2);
}

/// Otherwise the journal would begin with records that do not continue what the segments hold.
TEST(Truncation, SegmentsThatAreNotJournaledOutliveTheirDeletion) {
  SimLogs s("/data/log", 5);
  s.config.segment_bytes = 2 * make_batch({}).size();
  s.options.until_configured = s.config;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({}), 0).ok());
  s.run();
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({}), 0).ok());
  ASSERT_EQ(log.durable_offset(), 4);
  ASSERT_TRUE(log.advance_log_start(8).ok());
  EXPECT_EQ(log.segments().front().base_offset, 4);
  s.set->check_invariants();
  for (bool power : {false, true}) {
    s.run();
    EXPECT_EQ(s.log().log_start_offset(), 8);
    ASSERT_TRUE(s.crash(power).ok());
  }
}

TEST(Truncation, TakesTheHighWatermarkAlong) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({.records = 5}), 0).ok());
  log.set_high_watermark(15);
  ASSERT_TRUE(log.truncate_to(10).ok());
  EXPECT_EQ(log.high_watermark_checkpoint(), 10);
  ASSERT_TRUE(log.append_as_leader(make_batch({.records = 5}), 0).ok());
  log.set_high_watermark(12);
  EXPECT_EQ(log.high_watermark_checkpoint(), 12);
}

/// While the journal is full, a checkpoint stores the state before the journal holds a truncation. A power cut then
/// undoes the truncation.
TEST(Truncation, NoRecordThatWasCutOffCountsAsCommittedAfterAPowerCut) {
  int undone = 0;
  for (int us = 0; us < 4000; us += 200) {
    SimLogs s("/data/log", 1);
    s.config.retention_ms = -1;
    s.options.journal_bytes_initial = s.options.journal_bytes_max = 256 << 10;
    ASSERT_TRUE(s.open().ok());
    ASSERT_TRUE(s.set->create({"busy", 0}, kMetadataTopicId, s.config).ok());  // no other log can fill the journal
    ASSERT_TRUE(s.make().append_as_leader(make_batch({.fill = '#'}), 0).ok());
    ASSERT_TRUE(s.close_and_reopen().ok());
    for (int i = 0; i < 100; ++i)
      ASSERT_TRUE(s.log("busy").append_as_leader(make_batch({.value_size = 20'000}), 0).ok());
    s.run(std::chrono::microseconds(us));
    ASSERT_TRUE(s.log().truncate_to(0).ok());
    ASSERT_TRUE(s.log().append_as_leader(make_batch({}), 1).ok());
    s.log().set_high_watermark(1);
    s.run(std::chrono::microseconds(700));
    ASSERT_TRUE(s.crash(true).ok());
    if (s.content(s.log()).find("########") == std::string::npos) continue;
    ++undone;
    EXPECT_EQ(s.log().high_watermark_checkpoint(), 0) << "truncated after " << us << " us";
  }
  EXPECT_GT(undone, 0);
}

/// What a read of the disk brings may be of a log that has changed since it began.
TEST(Truncation, AReadInFlightSeesTheLogAsItIsWhenItEnds) {
  SimLogs s("/data/log", 5);
  s.options.tail_cache_bytes = 1;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (int i = 0; i < 6; ++i) {
    ASSERT_TRUE(log.append_as_leader(make_batch({.value_size = 400, .fill = 'a'}), 0).ok());
    s.run(std::chrono::seconds(2));
  }
  std::optional<Result<ReadResult>> found;
  auto read = [&](Offset from) {
    found.reset();
    log.read({from, INT64_MAX, 100, true}, [&](Result<ReadResult> r) { found.emplace(std::move(r)); });
    ASSERT_FALSE(found.has_value()) << "not from memory";
  };
  read(1);
  ASSERT_TRUE(log.advance_log_start(2).ok());
  s.run();
  EXPECT_EQ(found->code(), ErrorCode::offset_out_of_range);
  read(3);
  ASSERT_TRUE(log.truncate_to(3).ok());
  ASSERT_TRUE(log.append_as_leader(make_batch({.value_size = 400, .fill = 'z'}), 1).ok());
  s.run();
  ASSERT_TRUE(found->ok()) << found->error().message();
  EXPECT_EQ(BatchHeader((*found)->batches[0].data()).leader_epoch(), 1);
}

TEST(Truncation, AbortedTransactionsAreThoseOfTheLogAfterAnyEnd) {
  SimLogs s("/data/log", 5);
  s.config.segment_bytes = 7 * make_batch({.producer_id = 9, .sequence = 0}).size();
  s.config.retention_ms = -1;
  s.options.until_configured = s.config;
  ASSERT_TRUE(s.open().ok());
  s.make();
  constexpr auto kCoordinator = PartitionLog::Origin::coordinator;
  for (int i = 0; i < 20; ++i) {
    const BatchSpec transactional{.producer_id = 9, .sequence = i, .transactional = true};
    ASSERT_TRUE(s.log().append_as_leader(make_batch(transactional), 0, kCoordinator).ok());
    ASSERT_TRUE(s.log().append_as_leader(make_marker(9, 0, i % 2 == 1), 0, kCoordinator).ok());
  }
  ASSERT_GT(s.log().segments().size(), 3u);
  auto checkpoint = [&] {
    for (int i = 0; i < 12; ++i) s.run(std::chrono::seconds(1)), s.set->tick();
  };
  auto expect_aborted = [&](size_t count) {
    const auto aborted = s.log().aborted_txns(0, 100);
    ASSERT_EQ(aborted.size(), count);
    for (size_t i = 0; i < count; ++i) EXPECT_EQ(aborted[i].first_offset, static_cast<Offset>(4 * i));
  };
  checkpoint();
  for (bool power : {false, true}) {
    expect_aborted(10);
    ASSERT_TRUE(s.crash(power).ok());
  }
  expect_aborted(10);
  ASSERT_TRUE(s.log().truncate_to(21).ok()) << "between a transaction and its marker";
  s.run();
  for (bool power : {false, true}) {
    expect_aborted(5);
    ASSERT_TRUE(s.crash(power).ok());
  }
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(s.log().append_as_leader(make_batch({}), 0).ok());
  checkpoint();
  ASSERT_TRUE(s.crash(true).ok());
  expect_aborted(5);
}

TEST(Truncation, AnAbortedTransactionGoesWithItsMarker) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  const BatchSpec transactional{.producer_id = 9, .sequence = 0, .transactional = true};
  constexpr auto kCoordinator = PartitionLog::Origin::coordinator;
  ASSERT_TRUE(log.append_as_leader(make_batch(transactional), 0, kCoordinator).ok());
  ASSERT_TRUE(log.append_as_leader(make_marker(9, 0, false), 0, kCoordinator).ok());
  ASSERT_EQ(log.aborted_txns(0, 100).size(), 1u);
  ASSERT_TRUE(log.truncate_to(1).ok());
  EXPECT_TRUE(log.aborted_txns(0, 100).empty());
  EXPECT_EQ(log.first_unstable_offset(), 0) << "it is open again";
}

/// The segment was sealed, with its final index files, and is sealed a second time with other records.
TEST(Truncation, AnOldSegmentThatIsFilledAgainGetsNewIndexFiles) {
  SimLogs s("/data/log", 5);
  s.config.segment_bytes = 10 * make_batch({}).size();
  s.config.index_interval_bytes = 1;
  s.config.retention_ms = -1;
  s.options.until_configured = s.config;
  ASSERT_TRUE(s.open().ok());
  s.make();
  auto write = [&](int from, WallMillis timestamp) {
    for (int i = from; i < 25; ++i)
      ASSERT_TRUE(s.log().append_as_leader(make_batch({.timestamp = timestamp + i}), 0).ok());
    for (int i = 0; i < 12; ++i) s.run(std::chrono::seconds(1)), s.set->tick();
  };
  write(0, 1000);
  ASSERT_TRUE(s.log().truncate_to(5).ok());
  write(5, 5000);
  ASSERT_TRUE(s.close_and_reopen().ok());
  EXPECT_EQ(s.log().segments().front().max_timestamp, 5009);
  std::optional<Offset> found;
  s.log().offset_for_timestamp(5007, INT64_MAX, [&](Result<TimestampOffset> r) { found = r ? r->offset : -2; });
  s.run();
  EXPECT_EQ(found, 7);
}

TEST(Eras, ProducersAreForgottenAgainAfterATruncationOrRestart) {
  SimLogs s("/logs");
  ASSERT_TRUE(s.open().ok());
  s.make();
  const auto follow = [&](ProducerId id, LeaderEpoch epoch) {
    EXPECT_TRUE(s.log()
                    .append_as_follower(make_batch({.producer_id = id, .sequence = 0}, s.log().log_end_offset(), epoch))
                    .ok());
  };
  follow(1, 0);
  follow(2, kEraEpochs);
  EXPECT_FALSE(s.log().producer(1));
  ASSERT_TRUE(s.log().truncate_to(1).ok());
  s.log().begin_epoch(kEraEpochs + 1);
  EXPECT_TRUE(s.log().active_producers().empty());
  follow(3, 0);  // the next leader has more of the old era
  ASSERT_TRUE(s.close_and_reopen().ok());
  follow(4, kEraEpochs + 2);
  ASSERT_TRUE(s.close_and_reopen().ok());
  ASSERT_TRUE(s.log().truncate_fully_and_start_at(3, s.log().producers_before(3)).ok());
  s.log().begin_epoch(kEraEpochs + 3);
  EXPECT_FALSE(s.log().producer(3));
  EXPECT_TRUE(s.log().producer(4));
}

}  // namespace
}  // namespace weir::log
