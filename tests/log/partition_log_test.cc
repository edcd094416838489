#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

TEST(PartitionLog, AppendAssignsOffsetsAndEpoch) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  auto a = log.append_as_leader(make_batch({.records = 3}), 5);
  ASSERT_TRUE(a.ok()) << a.error().message();
  EXPECT_EQ(a->base_offset, 0);
  EXPECT_EQ(a->end_offset, 3);
  auto b = log.append_as_leader(concat({make_batch({.records = 2}), make_batch({.records = 4})}), 6);
  ASSERT_TRUE(b.ok());
  EXPECT_EQ(b->base_offset, 3);
  EXPECT_EQ(b->end_offset, 9);
  auto r = s.read(log, {0, INT64_MAX, 1 << 20, true});
  ASSERT_TRUE(r.ok());
  EXPECT_EQ(r->next_offset, 9);
  BatchHeader first(r->batches[0].data());
  EXPECT_EQ(first.leader_epoch(), 5);
  EXPECT_EQ(BatchHeader(r->batches[1].data()).base_offset(), 3);
  EXPECT_TRUE(check_stored_batch(first).ok());
  s.set->check_invariants();
}

TEST(PartitionLog, DurableIsToldAfterTheTurnNotInsideTheCall) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  RecordingListener listener;
  log.set_listener(&listener);
  ASSERT_TRUE(log.append_as_leader(make_batch({.records = 3}), 0).ok());
  EXPECT_TRUE(listener.calls.empty());
  EXPECT_EQ(log.durable_offset(), 0);
  s.run();
  EXPECT_EQ(listener.calls, std::vector<Offset>{3});
  EXPECT_EQ(log.durable_offset(), 3);
}

TEST(PartitionLog, ReadsHonourBoundsAndSizes) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  size_t size = make_batch({.records = 2}).size();
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({.records = 2}), 0).ok());
  EXPECT_EQ(s.read(log, {0, INT64_MAX, 3 * size, true})->next_offset, 6);
  EXPECT_EQ(s.read(log, {0, INT64_MAX, 3 * size + 5, true})->next_offset, 6);
  EXPECT_EQ(s.read(log, {5, INT64_MAX, size, true})->next_offset, 6);  // begins with the batch that holds 5
  EXPECT_EQ(s.read(log, {0, 5, 1 << 20, true})->next_offset, 6);       // the batch at 4 begins below 5
  EXPECT_EQ(s.read(log, {0, 4, 1 << 20, true})->next_offset, 4);
  EXPECT_EQ(s.read(log, {0, INT64_MAX, 1, true})->next_offset, 2);  // at least one batch
  EXPECT_EQ(s.read(log, {0, INT64_MAX, 1, false})->next_offset, 0);
  EXPECT_EQ(s.read(log, {20, INT64_MAX, 100, true})->next_offset, 20);
  EXPECT_EQ(s.read(log, {21, INT64_MAX, 100, true}).code(), ErrorCode::offset_out_of_range);
  EXPECT_EQ(s.read(log, {-1, INT64_MAX, 100, true}).code(), ErrorCode::offset_out_of_range);
}

TEST(PartitionLog, FollowerKeepsOffsetsAndRefusesRepetition) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  ASSERT_TRUE(log.append_as_follower(make_batch({.records = 3}, 0, 4)).ok());
  EXPECT_EQ(log.append_as_follower(make_batch({.records = 3}, 2, 4)).code(), ErrorCode::offset_out_of_range);
  auto gap = log.append_as_follower(make_batch({.records = 3}, 10, 7));  // compaction on the leader leaves gaps
  ASSERT_TRUE(gap.ok());
  EXPECT_EQ(log.log_end_offset(), 13);
  EXPECT_EQ(log.latest_epoch(), 7);
  EXPECT_EQ(log.epoch_end(5).epoch, 4);
  EXPECT_EQ(log.epoch_end(5).end_offset, 10);
  Buffer broken = make_batch({.records = 3}, 13, 7);
  broken.data()[70] ^= 1;
  EXPECT_EQ(log.append_as_follower(std::move(broken)).code(), ErrorCode::corrupt_message);
  EXPECT_EQ(s.read(log, {5, INT64_MAX, 1000, true})->next_offset, 13);
}

TEST(PartitionLog, TruncationCutsWholeBatchesAndLowersTheDurableOffset) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({.records = 4}), i).ok());
  s.run();
  ASSERT_EQ(log.durable_offset(), 20);
  ASSERT_TRUE(log.truncate_to(10).ok());
  EXPECT_EQ(log.log_end_offset(), 8);
  EXPECT_EQ(log.durable_offset(), 8);
  EXPECT_EQ(log.latest_epoch(), 1);
  ASSERT_TRUE(log.append_as_follower(make_batch({.records = 1}, 8, 9)).ok());
  s.run();
  EXPECT_EQ(log.durable_offset(), 9);
  EXPECT_EQ(log.latest_epoch(), 9);
  ASSERT_TRUE(log.truncate_fully_and_start_at(100).ok());
  EXPECT_EQ(log.log_start_offset(), 100);
  EXPECT_EQ(log.log_end_offset(), 100);
  EXPECT_EQ(log.latest_epoch(), kNoLeaderEpoch);
  s.set->check_invariants();
}

TEST(PartitionLog, LogStartMovesForwardOnly) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({.records = 4}), 1).ok());
  ASSERT_TRUE(log.advance_log_start(9).ok());
  ASSERT_TRUE(log.advance_log_start(3).ok());
  EXPECT_EQ(log.log_start_offset(), 9);
  EXPECT_EQ(log.advance_log_start(21).code(), ErrorCode::offset_out_of_range);
  EXPECT_EQ(s.read(log, {8, INT64_MAX, 1000, true}).code(), ErrorCode::offset_out_of_range);
  EXPECT_EQ(s.read(log, {9, INT64_MAX, 1000, true})->next_offset, 20);
}

TEST(PartitionLog, TimestampsAreFound) {
  SimLogs s;
  s.config.segment_bytes = 4000;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (int i = 0; i < 100; ++i) {
    auto codec = i % 2 ? wire::Compression::zstd : wire::Compression::none;
    ASSERT_TRUE(
        log.append_as_leader(make_batch({.records = 3, .timestamp = 1000 + 10 * i, .compression = codec}), 3).ok());
  }
  EXPECT_GT(log.segments().size(), 3u);
  auto ask = [&](WallMillis t, Offset up_to = INT64_MAX) {
    TimestampOffset out;
    log.offset_for_timestamp(t, up_to, [&](Result<TimestampOffset> r) { out = *r; });
    return out;
  };
  EXPECT_EQ(ask(0).offset, 0);
  EXPECT_EQ(ask(1000).offset, 0);
  EXPECT_EQ(ask(1001).offset, 1);
  EXPECT_EQ(ask(1003).offset, 3);
  EXPECT_EQ(ask(1502).offset, 152);
  EXPECT_EQ(ask(1502).timestamp, 1502);
  EXPECT_EQ(ask(1502).leader_epoch, 3);
  EXPECT_EQ(ask(1992).offset, 299);
  EXPECT_EQ(ask(1993).offset, -1);
  EXPECT_EQ(ask(1502, 100).offset, -1);
  EXPECT_EQ(ask(1502, 152).offset, -1) << "inside of its batch";
  EXPECT_EQ(ask(1502, 153).offset, 152);
  TimestampOffset max;
  log.offset_of_max_timestamp([&](Result<TimestampOffset> r) { max = *r; });
  EXPECT_EQ(max.offset, 299);
  EXPECT_EQ(max.timestamp, 1992);
  ASSERT_TRUE(log.advance_log_start(151).ok());
  EXPECT_EQ(ask(0).offset, 151) << "not a record that was deleted";
  EXPECT_EQ(ask(1503).offset, 153);
  EXPECT_EQ(log.epoch_of(150), std::nullopt);
  EXPECT_EQ(log.epoch_of(151), 3);
  EXPECT_EQ(log.epoch_of(300), 3);
  EXPECT_EQ(log.epoch_of(301), std::nullopt);
}

TEST(PartitionLog, TheNewestRecordIsNotADeletedOneOfTheFirstBatch) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (const std::vector<WallMillis>& times : {std::vector<WallMillis>{10, 900, 80, 30}, {40, 70, 50}}) {
    wire::RecordBatchBuilder batch;
    for (const WallMillis t : times) batch.append(t, std::nullopt, as_bytes("x"));
    ASSERT_TRUE(log.append_as_leader(batch.build(), 0).ok());
  }
  const Offset newest_by_start[] = {1, 1, 2, 5, 5, 5, 6, kNoOffset};
  for (Offset start = 0; start < std::ssize(newest_by_start); ++start) {
    EXPECT_TRUE(log.advance_log_start(start).ok());
    TimestampOffset found;
    log.offset_of_max_timestamp([&](Result<TimestampOffset> r) { found = *r; });
    EXPECT_EQ(found.offset, newest_by_start[start]) << "from " << start;
  }
}

TEST(PartitionLog, TheNewestRecordIsOneThatIsLeft) {
  SimLogs s;
  s.config.segment_bytes = 4 * make_batch({}).size();
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (WallMillis t : {100, 900, 300, 400, 200, 350, 50})
    ASSERT_TRUE(log.append_as_leader(make_batch({.timestamp = t}), 0).ok());
  ASSERT_EQ(log.segments().size(), 2u);
  auto newest = [&](Offset start) {
    EXPECT_TRUE(log.advance_log_start(start).ok());
    TimestampOffset found;
    log.offset_of_max_timestamp([&](Result<TimestampOffset> r) { found = *r; });
    return found.offset;
  };
  EXPECT_EQ(newest(0), 1);
  EXPECT_EQ(newest(1), 1);
  EXPECT_EQ(newest(2), 3);
  EXPECT_EQ(newest(4), 5);
  EXPECT_EQ(newest(6), 6);
  EXPECT_EQ(newest(7), kNoOffset);
}

TEST(PartitionLog, LogAppendTimeStampsTheBatch) {
  SimLogs s;
  s.config.message_timestamp_type = TimestampType::log_append_time;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  auto a = log.append_as_leader(make_batch({.records = 2}), 0);
  ASSERT_TRUE(a.ok());
  EXPECT_EQ(a->log_append_time, s.runtime->wall_now());
  auto r = s.read(log, {});
  BatchHeader b(r->batches[0].data());
  EXPECT_TRUE(b.log_append_time());
  EXPECT_EQ(b.max_timestamp(), a->log_append_time);
  EXPECT_TRUE(check_stored_batch(b).ok());
}

TEST(PartitionLog, AnOpenTransactionOutlivesTheProcess) {
  SimLogs s("/data/log", 5);
  ASSERT_TRUE(s.open().ok());
  ASSERT_TRUE(s.make().append_as_leader(make_batch({.producer_id = 9, .sequence = 0, .transactional = true}), 0).ok());
  for (int start = 0; start < 3; ++start) {
    EXPECT_EQ(s.log().first_unstable_offset(), 0) << "start " << start;
    s.run();
    ASSERT_TRUE((start == 0 ? s.crash(false) : s.close_and_reopen()).ok());
  }
}

TEST(PartitionLog, TrackedTransactionsHoldTheLastStableOffsetBack) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  constexpr auto kCoordinator = PartitionLog::Origin::coordinator;
  ASSERT_TRUE(log.append_as_leader(make_batch({.records = 2}), 0).ok());
  const BatchSpec transactional{.producer_id = 9, .sequence = 0, .transactional = true};
  ASSERT_TRUE(log.append_as_leader(make_batch(transactional), 0, kCoordinator).ok());
  EXPECT_EQ(log.first_unstable_offset(), 2);
  ASSERT_TRUE(log.append_as_leader(make_marker(9, 0, false), 0, kCoordinator).ok());
  EXPECT_EQ(log.first_unstable_offset(), 2) << "the marker is above the high watermark";
  log.set_high_watermark(4);
  EXPECT_FALSE(log.first_unstable_offset().has_value());
  auto aborted = log.aborted_txns(0, 100);
  ASSERT_EQ(aborted.size(), 1u);
  EXPECT_EQ(aborted[0].producer_id, 9);
  EXPECT_EQ(aborted[0].first_offset, 2);
  EXPECT_EQ(log.aborted_txns(3, 100).size(), 1u) << "its marker is at 3";
  EXPECT_TRUE(log.aborted_txns(4, 100).empty());
  EXPECT_TRUE(log.aborted_txns(0, 2).empty());
}

TEST(PartitionLog, AbortedTransactionsAreSortedByFirstOffset) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  constexpr auto kCoordinator = PartitionLog::Origin::coordinator;
  for (ProducerId id : {9, 8})
    ASSERT_TRUE(
        log.append_as_leader(make_batch({.producer_id = id, .sequence = 0, .transactional = true}), 0, kCoordinator)
            .ok());
  for (ProducerId id : {8, 9}) ASSERT_TRUE(log.append_as_leader(make_marker(id, 0, false), 0, kCoordinator).ok());
  const auto aborted = log.aborted_txns(0, 100);
  ASSERT_EQ(aborted.size(), 2u);
  EXPECT_EQ(aborted[0].first_offset, 0);
  EXPECT_EQ(aborted[1].first_offset, 1);
}

TEST(PartitionLog, RetentionBySizeAndTime) {
  SimLogs s;
  size_t size = make_batch({}).size();
  s.config.segment_bytes = 2 * size;
  s.config.retention_bytes = static_cast<int64_t>(4 * size);
  s.config.retention_ms = -1;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({}), 0).ok());
  s.run();
  s.set->tick();
  EXPECT_EQ(log.log_start_offset(), 0) << "nothing is committed yet";
  log.set_high_watermark(20);
  s.set->tick();
  EXPECT_EQ(log.log_start_offset(), 16);
  EXPECT_EQ(log.segments().front().base_offset, 16);
  LogConfig by_time = s.config;
  by_time.retention_ms = 1000;
  log.set_config(by_time);
  s.set->tick();
  EXPECT_EQ(log.log_start_offset(), 20);
  EXPECT_EQ(log.size_bytes(), 0u) << "the newest segment goes as a whole";
  s.run();
  s.set->check_invariants();
}

TEST(PartitionLog, RecordsWithoutATimestampAreAsOldAsTheirAppend) {
  SimLogs s;
  s.config.retention_ms = 5000;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  ASSERT_TRUE(log.append_as_leader(make_batch({.timestamp = -1}), 0).ok());
  ASSERT_EQ(log.segments()[0].max_timestamp, -1);
  s.run(std::chrono::seconds(3));
  ASSERT_TRUE(log.append_as_leader(make_batch({.timestamp = -1}), 0).ok());
  log.set_high_watermark(2);
  s.run(std::chrono::seconds(4));
  s.set->tick();
  EXPECT_EQ(log.log_start_offset(), 0) << "the segment's newest record is 4 s old";
  s.run(std::chrono::milliseconds(1001));
  s.set->tick();
  EXPECT_EQ(log.log_start_offset(), 2);
}

TEST(PartitionLog, AStartMakesRecordsWithoutATimestampNoYounger) {
  SimLogs s("/data/log", 5);
  s.config.retention_ms = 60'000;
  s.config.segment_bytes = make_batch({.timestamp = -1}).size();
  ASSERT_TRUE(s.open().ok());
  s.make();
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(s.log().append_as_leader(make_batch({.timestamp = -1}), 0).ok());
  s.run();
  s.log().set_high_watermark(2);
  ASSERT_TRUE(s.close_and_reopen().ok());
  s.run(std::chrono::seconds(50));
  ASSERT_TRUE(s.close_and_reopen().ok());
  s.log().set_config(s.config);
  s.set->tick();
  EXPECT_EQ(s.log().log_start_offset(), 0);
  s.run(std::chrono::seconds(10));
  s.set->tick();
  EXPECT_GE(s.log().log_start_offset(), 1);
}

TEST(PartitionLog, TheOnlySegmentGoesWhenItLiesBelowTheLogStart) {
  SimLogs s("/data/log", 5);
  s.config.file_delete_delay_ms = 1000;
  ASSERT_TRUE(s.open().ok());
  ASSERT_TRUE(s.make().append_as_leader(make_batch({}), 0).ok());
  s.run(std::chrono::seconds(1));
  s.log().set_high_watermark(1);
  ASSERT_TRUE(s.log().advance_log_start(1).ok());
  s.run(std::chrono::seconds(1));
  ASSERT_TRUE(s.crash(/*power=*/false).ok());
  s.log().set_config(s.config);
  for (int i = 0; i < 400; ++i) s.set->tick(), s.run(std::chrono::seconds(1));
  EXPECT_FALSE(*s.runtime->disk().exists("/data/log/t-0/00000000000000000000.log"));
  ASSERT_TRUE(s.crash(/*power=*/true).ok());
  EXPECT_EQ(s.log().log_start_offset(), 1);
  EXPECT_EQ(s.log().log_end_offset(), 1);
}

TEST(PartitionLog, DeletedSegmentsStayOnTheDiskForTheirDelay) {
  SimLogs s("/data/log", 5);
  s.config.file_delete_delay_ms = 60'000;
  s.config.segment_bytes = make_batch({}).size();
  ASSERT_TRUE(s.open().ok());
  s.make();
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(s.log().append_as_leader(make_batch({}), 0).ok());
  auto pass = [&](int seconds) {
    for (int i = 0; i < seconds; ++i) s.set->tick(), s.run(std::chrono::seconds(1));
    auto there = s.runtime->disk().exists("/data/log/t-0/00000000000000000001.log");
    return there && *there;
  };
  ASSERT_TRUE(pass(10));
  ASSERT_TRUE(s.log().advance_log_start(3).ok());
  EXPECT_TRUE(pass(55));
  EXPECT_EQ(s.log().segments().front().base_offset, 3);
  EXPECT_FALSE(pass(10));
  ASSERT_TRUE(s.crash(true).ok());
  EXPECT_EQ(s.log().log_start_offset(), 3);
}

TEST(PartitionLog, RetentionIsLookedAtInItsOwnInterval) {
  SimLogs s;
  s.config.retention_ms = 1000;
  s.options.retention_check_interval = std::chrono::minutes(5);
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  auto old_record = [&] {
    ASSERT_TRUE(log.append_as_leader(make_batch({.timestamp = s.runtime->wall_now() - 60'000}), 0).ok());
    s.run();
    log.set_high_watermark(log.log_end_offset());
  };
  auto starts_after = [&](int seconds) {
    for (int i = 0; i < seconds; ++i) s.run(std::chrono::seconds(1)), s.set->tick();
    return log.log_start_offset();
  };
  old_record();
  EXPECT_EQ(starts_after(28), 0) << "not right after the start";
  EXPECT_EQ(starts_after(3), 1);
  old_record();
  EXPECT_EQ(starts_after(290), 1);
  EXPECT_EQ(starts_after(12), 2);
}

TEST(PartitionLog, ALogFoundAtTheStartForgetsNothingUntilItsConfigIsKnown) {
  SimLogs s("/data/log", 5);
  s.config.retention_ms = -1;
  ASSERT_TRUE(s.open().ok());
  const WallMillis old = s.runtime->wall_now() - 30ll * 24 * 3600 * 1000;
  PartitionLog* log = &s.make();
  ASSERT_TRUE(
      log->append_as_leader(make_batch({.records = 3, .timestamp = old, .producer_id = 9, .sequence = 0}), 0).ok());
  s.run();
  log->set_high_watermark(3);
  ASSERT_TRUE(s.close_and_reopen().ok());
  log = &s.log();
  EXPECT_EQ(log->high_watermark_checkpoint(), 3);
  for (int i = 0; i < 3; ++i) s.set->tick(), s.run();
  EXPECT_EQ(log->log_start_offset(), 0);
  EXPECT_EQ(log->segments().size(), 1u);
  log->set_config(s.config);
  s.set->tick();
  EXPECT_EQ(log->log_start_offset(), 0) << "kept for ever";
  LogConfig a_week = s.config;
  a_week.retention_ms = 7ll * 24 * 3600 * 1000;
  log->set_config(a_week);
  s.set->tick();
  EXPECT_EQ(log->log_start_offset(), 3);
}

TEST(PartitionLog, ASegmentsAgeCountsFromItsFirstRecord) {
  SimLogs s;
  s.config.segment_ms = 1000;
  s.config.retention_ms = -1;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  s.run(std::chrono::seconds(5));
  ASSERT_TRUE(log.append_as_leader(make_batch({}), 0).ok());
  s.run(std::chrono::milliseconds(999));
  s.set->tick();
  EXPECT_EQ(log.segments().size(), 1u);
  s.run(std::chrono::milliseconds(1));
  s.set->tick();
  EXPECT_EQ(log.segments().size(), 2u);
}

TEST(PartitionLog, OffsetsMayLeapFartherThanASegmentReaches) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  constexpr Offset kFar = 3'000'000'000;
  ASSERT_TRUE(log.append_as_follower(make_batch({}, 0, 1)).ok());
  ASSERT_TRUE(log.append_as_follower(make_batch({}, kFar, 1)).ok());
  EXPECT_EQ(log.segments().back().base_offset, kFar);
  EXPECT_EQ(s.read(log, {1, INT64_MAX, 1000, true})->next_offset, kFar + 1);
  s.set->check_invariants();
}

TEST(PartitionLog, WithFlushOsRecordsCountAsDurableAtOnce) {
  SimLogs s("/data/log", 5);
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  ASSERT_TRUE(log.append_as_leader(make_batch({}), 0).ok());
  EXPECT_EQ(log.durable_offset(), 0);
  LogConfig config = s.config;
  config.flush = FlushPolicy::os;
  log.set_config(config);
  EXPECT_EQ(log.durable_offset(), 1) << "what was waiting too";
  ASSERT_TRUE(log.append_as_leader(make_batch({}), 0).ok());
  EXPECT_EQ(log.durable_offset(), 2);
}

TEST(PartitionLog, BatchesOfOneAppendFollowEachOther) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  auto batch = [](int32_t sequence) { return make_batch({.producer_id = 7, .sequence = sequence}); };
  ASSERT_TRUE(log.append_as_leader(batch(0), 0).ok());
  auto both = log.append_as_leader(concat({batch(1), batch(2)}), 0);
  ASSERT_TRUE(both.ok()) << both.error().message();
  EXPECT_EQ(both->end_offset, 3);
  EXPECT_EQ(log.append_as_leader(concat({batch(3), batch(5)}), 0).code(), ErrorCode::out_of_order_sequence_number);
  EXPECT_EQ(log.log_end_offset(), 3) << "all of them or none";
}

/// A log in memory has its records nowhere else.
TEST(PartitionLog, InMemoryABatchStaysUntilAllOfItIsDeleted) {
  SimLogs s;
  s.options.tail_cache_bytes = 1;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  ASSERT_TRUE(log.append_as_leader(make_batch({.records = 2}), 0).ok());
  ASSERT_TRUE(log.advance_log_start(1).ok());
  ASSERT_TRUE(log.append_as_leader(make_batch({.records = 2}), 0).ok());
  s.run();
  EXPECT_EQ(s.read(log, {1, INT64_MAX, 1, true})->next_offset, 2);
}

TEST(PartitionLog, TheListenerIsToldWhenTheLogStartIsDurable) {
  struct Starts : RecordingListener {
    void on_log_start_durable() override { starts.push_back(log->durable_log_start_offset()); }
    PartitionLog* log = nullptr;
    std::vector<Offset> starts;
  } listener;
  SimLogs s("/data/log", 5);
  ASSERT_TRUE(s.open().ok());
  listener.log = &s.make();
  s.log().set_listener(&listener);
  ASSERT_TRUE(s.log().append_as_leader(make_batch({.records = 9}), 0).ok());
  s.run();
  ASSERT_TRUE(s.log().advance_log_start(4).ok());
  EXPECT_EQ(s.log().durable_log_start_offset(), 0);
  s.run();
  EXPECT_EQ(listener.starts, std::vector<Offset>{4});
  ASSERT_TRUE(s.log().truncate_fully_and_start_at(100).ok());
  s.run();
  EXPECT_EQ(s.log().durable_log_start_offset(), 100);
  EXPECT_EQ(listener.starts, (std::vector<Offset>{4, 100})) << "a follower joins the ISR only once it has said so";
  s.log().set_listener(nullptr);
}

TEST(PartitionLog, ALargeAppendIsJournaledInParts) {
  SimLogs s("/data/log", 5);
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  s.run();
  const uint64_t before = s.set->journal_groups_written();
  const Buffer batch = make_batch({.value_size = 900'000});
  auto all = log.append_as_leader(concat({batch, batch, batch}), 0);
  ASSERT_TRUE(all.ok()) << all.error().message();
  s.run(std::chrono::seconds(1));
  EXPECT_EQ(log.durable_offset(), 3);
  EXPECT_EQ(s.set->journal_groups_written() - before, 3u);
}

TEST(PartitionLog, OffsetsMayLeapInsideOfAnAppend) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  constexpr Offset kFar = 3'000'000'000;
  ASSERT_TRUE(log.append_as_follower(concat({make_batch({}, 0, 1), make_batch({}, kFar, 1)})).ok());
  ASSERT_EQ(log.segments().size(), 2u);
  EXPECT_EQ(log.segments().back().base_offset, kFar);
}

TEST(PartitionLog, RetentionIsForTopicsThatDelete) {
  SimLogs s;
  s.config.retention_ms = 1000;
  s.config.cleanup_delete = false;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  ASSERT_TRUE(log.append_as_leader(make_batch({.timestamp = 1}), 0).ok());
  log.set_high_watermark(1);
  s.set->tick();
  EXPECT_EQ(log.log_start_offset(), 0);
  s.config.cleanup_delete = true;
  log.set_config(s.config);
  s.set->tick();
  EXPECT_EQ(log.log_start_offset(), 1);
}

TEST(PartitionLog, TheHighWatermarkIsStoredWithoutFurtherRecords) {
  SimLogs s("/data/log", 5);
  ASSERT_TRUE(s.open().ok());
  ASSERT_TRUE(s.make().append_as_leader(make_batch({.records = 5}), 0).ok());
  auto pass = [&](int seconds) {
    for (int i = 0; i < seconds; ++i) s.run(std::chrono::seconds(1)), s.set->tick();
  };
  pass(12);
  s.log().set_high_watermark(100);
  EXPECT_EQ(s.log().high_watermark_checkpoint(), 5) << "at most the log end";
  pass(7);
  ASSERT_TRUE(s.crash(false).ok());
  EXPECT_EQ(s.log().high_watermark_checkpoint(), 5);
}

TEST(PartitionLog, ARemovedLogLeavesNothingInTheCache) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  ASSERT_TRUE(s.make("other").append_as_leader(make_batch({}), 0).ok());
  ASSERT_TRUE(s.make().append_as_leader(make_batch({}), 0).ok());
  ASSERT_TRUE(s.set->remove({"t", 0}).ok());
  s.set->check_invariants();
}

TEST(PartitionLog, AnAppendMayTakeAQuarterOfTheJournal) {
  SimLogs s("/data/log", 5);
  s.options.journal_bytes_initial = s.options.journal_bytes_max = 64 * CommitJournal::kBlock;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  const size_t quarter = 16 * CommitJournal::kBlock;
  const size_t frame = make_batch({.value_size = quarter - 1000}).size() - (quarter - 1000);
  EXPECT_EQ(log.append_as_leader(make_batch({.value_size = quarter - frame + 1}), 0).code(),
            ErrorCode::record_list_too_large);
  EXPECT_TRUE(log.append_as_leader(make_batch({.value_size = quarter - frame}), 0).ok());
  s.run();
  EXPECT_EQ(log.durable_offset(), 1);
}

TEST(PartitionLog, TheJournalMayGrowForALargerBatch) {
  SimLogs s("/data/log", 5);
  s.options.journal_bytes_initial = s.options.journal_bytes_max = 64 * CommitJournal::kBlock;
  s.options.journal_grows_for_batches = true;
  ASSERT_TRUE(s.open().ok());
  ASSERT_TRUE(s.make().append_as_leader(make_batch({.value_size = 200 * CommitJournal::kBlock}), 0).ok());
  s.run(std::chrono::seconds(1));
  EXPECT_EQ(s.log().durable_offset(), 1);
  ASSERT_TRUE(s.crash(/*power=*/true).ok());
  EXPECT_EQ(s.log().log_end_offset(), 1);
}

/// How much a fetch returns depends on replica.fetch.max.bytes, not on the journal (simulator seed 32003569).
TEST(PartitionLog, AFollowerAppendsMoreThanItsJournalHolds) {
  SimLogs s("/data/log", 5);
  s.options.journal_bytes_initial = s.options.journal_bytes_max = 64 * CommitJournal::kBlock;
  ASSERT_TRUE(s.open().ok());
  constexpr Offset kBatches = 200;
  BufferChain fetched;
  for (Offset i = 0; i < kBatches; ++i) fetched.push_back(make_batch({.value_size = CommitJournal::kBlock}, i, 0));
  ASSERT_TRUE(s.make().append_as_follower(flatten(fetched)).ok());
  s.run(std::chrono::seconds(1));
  EXPECT_EQ(s.log().durable_offset(), kBatches);

  // A single batch cannot be split.
  EXPECT_EQ(s.log().append_as_follower(make_batch({.value_size = 16 * CommitJournal::kBlock}, kBatches, 0)).code(),
            ErrorCode::record_list_too_large);
  ASSERT_TRUE(s.crash(/*power=*/true).ok());
  EXPECT_EQ(s.log().log_end_offset(), kBatches);
}

/// For people and Kafka's tools.
TEST(PartitionLog, CheckpointsAreWrittenInKafkasFiles) {
  SimLogs s("/data/log", 5);
  s.config.segment_bytes = 2 * make_batch({}).size();
  s.config.retention_ms = -1;
  ASSERT_TRUE(s.open().ok());
  for (const char* topic : {"a", "b"}) {
    PartitionLog& log = s.make(topic);
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({}), 0).ok());
    log.set_high_watermark(4);
  }
  s.run();
  ASSERT_TRUE(s.log("a").advance_log_start(3).ok());
  ASSERT_TRUE(s.log("b").advance_log_start(2).ok());
  for (int i = 0; i < 12; ++i) s.run(std::chrono::seconds(1)), s.set->tick();
  auto text = [&](const char* name) {
    auto bytes = s.runtime->disk().read_file(std::string("/data/log/") + name);
    return bytes ? std::string(as_string(*bytes)) : "missing";
  };
  EXPECT_EQ(text("recovery-point-offset-checkpoint"), "0\n2\na 0 5\nb 0 5\n");
  EXPECT_EQ(text("replication-offset-checkpoint"), "0\n2\na 0 4\nb 0 4\n");
  EXPECT_EQ(text("log-start-offset-checkpoint"), "0\n1\na 0 3\n") << "b begins with its first segment";
}

TEST(PartitionLog, IsCreatedOnceUnderItsName) {
  SimLogs s;
  ASSERT_TRUE(s.open().ok());
  const Uuid id = s.make().topic_id();
  EXPECT_EQ(s.set->create({"t", 0}, id, s.config).code(), ErrorCode::already_exists);
  EXPECT_EQ(s.set->create({"t", 0}, Uuid::from_random(8, 9), s.config).code(), ErrorCode::inconsistent_topic_id);
}

}  // namespace
}  // namespace weir::log
