#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

/// The base offsets of all batches that a reader gets from `from` on.
std::vector<Offset> bases_from(SimLogs& s, PartitionLog& log, Offset from) {
  std::vector<Offset> bases;
  while (from < log.log_end_offset()) {
    auto read = s.read(log, {from, INT64_MAX, 1, true});
    if (!read || read->batches.empty()) break;
    bases.push_back(BatchHeader(read->batches[0].data()).base_offset());
    from = read->next_offset;
  }
  return bases;
}

TEST(SegmentReader, AReadFromAGapFindsTheRecordsThatAreNotWrittenYet) {
  for (bool direct : {false, true}) {
    SimLogs s("/data");
    s.options.direct_segments = direct;
    s.config.segment_bytes = 1024;
    ASSERT_TRUE(s.open().ok());
    const BatchSpec large{.value_size = 700};  // a segment each
    ASSERT_TRUE(s.make().append_as_follower(make_batch(large, 0, 1)).ok());
    ASSERT_TRUE(s.close_and_reopen().ok());
    PartitionLog& log = s.log();
    log.set_config(s.config);
    // The leader has compacted the offsets 1 to 9 away.
    for (Offset base : {10, 11, 12}) ASSERT_TRUE(log.append_as_follower(make_batch(large, base, 1)).ok());
    ASSERT_EQ(log.segments().size(), 4u);
    EXPECT_EQ(bases_from(s, log, 1), (std::vector<Offset>{10, 11, 12}));
  }
}

/// A closed log of 200 batches of 16 KB in several segments. Batch i has the timestamp 1000 + i.
void make_old_log(SimLogs& s) {
  s.options.direct_segments = true;
  s.config.segment_bytes = 1 << 20;
  ASSERT_TRUE(s.open().ok());
  s.make();
  for (int i = 0; i < 200; ++i)
    ASSERT_TRUE(s.log().append_as_leader(make_batch({.timestamp = 1000 + i, .value_size = 16'000}), 1).ok());
  ASSERT_TRUE(s.close_and_reopen().ok());
}

TEST(SegmentReader, ASearchByTimeReadsLittleMoreThanItsBatch) {
  SimLogs s("/data");
  make_old_log(s);
  const uint64_t before = s.world->node(0).fs().bytes_read;
  Offset found = kNoOffset;
  s.log().offset_for_timestamp(1020, INT64_MAX, [&](Result<TimestampOffset> at) { found = at.value().offset; });
  s.run();
  EXPECT_EQ(found, 20);
  EXPECT_LT(s.world->node(0).fs().bytes_read - before, 40'000U);
}

TEST(SegmentReader, APreparedTruncationReadsNothing) {
  for (const Offset to : {1, 197}) {
    SimLogs s("/data");
    make_old_log(s);
    EXPECT_FALSE(s.log().prepare_truncation(to));
    s.run();
    ASSERT_TRUE(s.log().prepare_truncation(to));
    const uint64_t before = s.world->node(0).fs().bytes_read;
    ASSERT_TRUE(s.log().truncate_to(to).ok());
    EXPECT_EQ(s.world->node(0).fs().bytes_read, before) << to;
    EXPECT_EQ(s.log().log_end_offset(), to);
    EXPECT_EQ(s.log().segments().back().max_timestamp, 1000 + to - 1);
  }
}

TEST(SegmentReader, ASearchByTimeEndsWhenItsClientHasLeft) {
  for (const WallMillis timestamp : {1020, 1199}) {  // with and without an index to load
    SimLogs s("/data");
    make_old_log(s);
    const uint64_t before = s.world->node(0).fs().bytes_read;
    Lifetime client;
    ErrorCode code = ErrorCode::none;
    s.log().offset_for_timestamp(
        timestamp, INT64_MAX, [&](Result<TimestampOffset> at) { code = at.code(); }, client.watch());
    client.end();
    s.run();
    EXPECT_EQ(code, ErrorCode::cancelled);
    EXPECT_EQ(s.world->node(0).fs().bytes_read, before);
  }
}

TEST(SegmentReader, ASequentialReaderOfLargeBatchesReadsEachOnce) {
  SimLogs s("/data");
  s.options.direct_segments = true;
  ASSERT_TRUE(s.open().ok());
  const Buffer batch = make_batch({.records = 200, .value_size = 1000});
  s.make();
  for (int i = 0; i < 6; ++i) ASSERT_TRUE(s.log().append_as_leader(Buffer::copy_of(batch), 1).ok());
  ASSERT_TRUE(s.close_and_reopen().ok());
  const uint64_t before = s.world->node(0).fs().bytes_read;
  for (Offset at = 0; at < 1200; at += 200) {
    auto read = s.read(s.log(), {at, INT64_MAX, batch.size() * 3 / 2, true});
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(read->next_offset, at + 200);
  }
  EXPECT_LT(s.world->node(0).fs().bytes_read - before, batch.size() * 13 / 2);
}

TEST(SegmentReader, OfABatchThatIsSkippedOrDoesNotFitOnlyTheHeaderIsRead) {
  SimLogs s("/data");
  s.options.direct_segments = true;
  ASSERT_TRUE(s.open().ok());
  const Buffer large = make_batch({.records = 200, .value_size = 1000});
  s.make();
  for (int i = 0; i < 6; ++i) {
    ASSERT_TRUE(s.log().append_as_leader(Buffer::copy_of(large), 1).ok());
    if (i == 2) {
      ASSERT_TRUE(s.log().append_as_leader(make_batch({}), 1).ok());  // the large one behind it has no index entry
    }
  }
  for (const Offset from : {0, 200, 250, 601, 801, 1001}) {
    ASSERT_TRUE(s.close_and_reopen().ok());
    const uint64_t& bytes_read = s.world->node(0).fs().bytes_read;
    const uint64_t before = bytes_read;
    EXPECT_TRUE(s.read(s.log(), {from, INT64_MAX, large.size() - 1, false}).value().batches.empty()) << from;
    EXPECT_LT(bytes_read - before, large.size() / 8) << from;
    EXPECT_EQ(chain_size(s.read(s.log(), {from, INT64_MAX, large.size(), false}).value().batches), large.size())
        << from;
    EXPECT_LT(bytes_read - before, large.size() * 5 / 4) << from;
  }
}

TEST(SegmentReader, ASmallBatchThatDoesNotFitIsReadInVainOnlyOnce) {
  SimLogs s("/data");
  ASSERT_TRUE(s.open().ok());
  const Buffer batch = make_batch({.records = 6, .value_size = 1000});
  s.make();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(s.log().append_as_leader(Buffer::copy_of(batch), 1).ok());
  ASSERT_TRUE(s.close_and_reopen().ok());
  const ReadRequest request{6, INT64_MAX, batch.size() / 2, false};
  EXPECT_TRUE(s.read(s.log(), request).value().batches.empty());
  const uint64_t before = s.world->node(0).fs().bytes_read;
  EXPECT_TRUE(s.read(s.log(), request).value().batches.empty());
  EXPECT_EQ(s.world->node(0).fs().bytes_read, before);
}

TEST(SegmentReader, TruncationInvalidatesCachedReadPositions) {
  SimLogs s("/data");
  s.options.tail_cache_bytes = 0;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  auto append_three = [&](size_t value_size) {
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({.value_size = value_size}), 1).ok());
    s.run(std::chrono::seconds(5));
  };
  append_three(100);
  EXPECT_EQ(bases_from(s, log, 0), (std::vector<Offset>{0, 1, 2}));
  ASSERT_TRUE(log.truncate_to(1).ok());
  append_three(333);
  EXPECT_EQ(bases_from(s, log, 2), (std::vector<Offset>{2, 3}));
}

TEST(SegmentReader, RecordsLeaveTheTailCacheAfterAMinute) {
  SimLogs s("/data");
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  auto pass = [&](int seconds) {
    for (; seconds > 0; --seconds) s.set->tick(), s.run(std::chrono::seconds(1));
  };
  const size_t batch_bytes = make_batch({}).size();
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(log.append_as_leader(make_batch({}), 1).ok());
    pass(25);
  }
  EXPECT_EQ(s.set->tail_cache_used(), 2 * batch_bytes);
  pass(25);
  EXPECT_EQ(s.set->tail_cache_used(), batch_bytes);
  pass(25);
  EXPECT_EQ(s.set->tail_cache_used(), 0u);
  EXPECT_EQ(bases_from(s, log, 0), (std::vector<Offset>{0, 1}));
}

TEST(SegmentReader, TheTailCacheKeepsWrittenRecordsOnlyForReadersThatWillContinue) {
  SimLogs s("/data");
  const size_t batch_bytes = make_batch({}).size();
  s.options.tail_cache_unread_bytes = 2 * batch_bytes;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  auto kept_after = [&](int batches) {
    for (; batches > 0; --batches) {
      EXPECT_TRUE(log.append_as_leader(make_batch({}), 1).ok());
      s.run(std::chrono::seconds(2));
    }
    return s.set->tail_cache_used() / batch_bytes;
  };
  auto read = [&](Offset from, Offset up_to, bool sequential) {
    const auto got = s.read(log, {from, up_to, 1 << 20, true, sequential});
    EXPECT_TRUE(got.ok() && got->next_offset == up_to);
  };
  EXPECT_EQ(kept_after(5), 2u);
  read(3, 4, false);
  read(4, 5, false);
  read(4, 5, true);
  EXPECT_EQ(kept_after(5), 2u);
  read(8, 9, true);
  read(9, 10, true);
  EXPECT_EQ(kept_after(5), 5u);
  read(10, 15, true);
  const Lifetime slower;
  log.note_reader(slower.watch(), 12);
  EXPECT_EQ(kept_after(1), 4u) << "from the slower reader on";
  EXPECT_EQ(kept_after(5), 9u);
  for (int i = 0; i <= KnownReaders::kIdleTicksMax; ++i) s.set->tick();
  EXPECT_EQ(kept_after(1), 2u) << "readers that do not come back are forgotten";
  EXPECT_EQ(bases_from(s, log, 0).size(), 22u);
}

TEST(SegmentReader, ASmallEntryDoesNotKeepItsBufferWhileOtherLogsGrow) {
  SimLogs s("/data");
  s.options.tail_cache_bytes = 1 << 20;
  s.options.tail_cache_unread_bytes = 0;
  ASSERT_TRUE(s.open().ok());
  PartitionLog &quiet = s.make("quiet"), &busy = s.make("busy");
  const Buffer batch = make_batch({.value_size = 3000});
  Buffer slice = Buffer::allocate(100'000).slice(0, batch.size());
  std::ranges::copy(batch.bytes(), slice.data());
  ASSERT_TRUE(quiet.append_as_leader(slice, 1).ok());
  for (int i = 0; i < 5; ++i) {
    EXPECT_TRUE(i > 3 || !slice.unique());
    ASSERT_TRUE(busy.append_as_leader(make_batch({.value_size = 300'000}), 1).ok());
    s.run();
  }
  EXPECT_TRUE(slice.unique());
}

TEST(SegmentReader, ShortTailsOutlastABusyLogWithinTheirShareOfTheCache) {
  SimLogs s("/data");
  s.options.tail_cache_bytes = 1 << 20;
  ASSERT_TRUE(s.open().ok());
  std::vector<Buffer> quiet;
  for (PartitionId p = 0; p < 10; ++p) {
    quiet.push_back(make_batch({.value_size = 10'000}));
    ASSERT_TRUE(s.make("quiet", p).append_as_leader(quiet.back(), 1).ok());
  }
  PartitionLog& busy = s.make("busy");
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(busy.append_as_leader(make_batch({.value_size = 300'000}), 1).ok());
    s.run(std::chrono::seconds(2));
  }
  const auto cached = [&] { return std::ranges::count(quiet, false, &Buffer::unique); };
  EXPECT_EQ(cached(), (1 << 20) / 16 / std::ssize(quiet[0]));
  for (int second = 0; second < 70; ++second) {
    s.set->tick();
    s.run(std::chrono::seconds(1));
  }
  EXPECT_EQ(cached(), 0);
}

TEST(SegmentReader, ASmallResultKeepsLittleMemory) {
  SimLogs s("/data");
  ASSERT_TRUE(s.open().ok());
  ASSERT_TRUE(s.make().append_as_leader(make_batch({}), 1).ok());
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(s.log().append_as_leader(make_batch({.value_size = 900'000}), 1).ok());
  ASSERT_TRUE(s.close_and_reopen().ok());
  auto read = s.read(s.log(), {0, INT64_MAX, 100, true});
  ASSERT_TRUE(read.ok());
  EXPECT_LE(read->batches.at(0).block_size(), 2 * read->batches[0].size());
}

TEST(SegmentReader, AStartAfterACrashReadsLessOfEachLogIfThereAreMany) {
  SimLogs s("/data");
  s.options.journal_bytes_initial = s.options.journal_bytes_max = 1 << 20;
  ASSERT_TRUE(s.open().ok());
  for (PartitionId p = 0; p < 512; ++p) s.make("t", p);
  s.run(std::chrono::seconds(1));
  for (int i = 0; i < 150; ++i) {
    ASSERT_TRUE(s.log().append_as_leader(make_batch({.value_size = 100'000}), 1).ok());
    s.run(std::chrono::milliseconds(100));
  }
  const uint64_t before = s.world->node(0).fs().bytes_read;
  ASSERT_TRUE(s.crash(false).ok());
  EXPECT_EQ(s.log().log_end_offset(), 150);
  EXPECT_LT(s.world->node(0).fs().bytes_read - before, 10'000'000u);
}

TEST(SegmentReader, ATruncationFindsTheLargestTimestampWithoutReadingTheSegment) {
  SimLogs s("/data");
  s.options.tail_cache_bytes = 0;
  ASSERT_TRUE(s.open().ok());
  PartitionLog& log = s.make();
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(log.append_as_leader(make_batch({.timestamp = i == 98 ? 5 : 1000 + i, .value_size = 50'000}), 1).ok());
  s.run(std::chrono::seconds(5));
  const uint64_t before = s.world->node(0).fs().bytes_read;
  ASSERT_TRUE(log.truncate_to(99).ok());
  EXPECT_LT(s.world->node(0).fs().bytes_read - before, 1'500'000u);
  std::optional<TimestampOffset> newest;
  log.offset_of_max_timestamp([&](Result<TimestampOffset> found) { newest = *found; });
  s.run();
  ASSERT_TRUE(newest);
  EXPECT_EQ(newest->offset, 97);
}

}  // namespace
}  // namespace weir::log
