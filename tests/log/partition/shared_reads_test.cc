#include <array>

#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

constexpr size_t kChunk = 250'000;  // two batches

/// Twenty batches of 100 KB, none of them in memory.
class SharedLog : public ::testing::Test {
 protected:
  void SetUp() override {
    s_.options.direct_segments = true;
    ASSERT_TRUE(s_.open().ok());
    s_.make();
    append(20, 'a');
    ASSERT_TRUE(s_.close_and_reopen().ok());
  }
  void append(int batches, char fill) {
    for (int i = 0; i < batches; ++i)
      ASSERT_TRUE(s_.log().append_as_leader(make_batch({.value_size = 100'000, .fill = fill}), 1).ok());
  }
  ReadResult read(Offset from, size_t bytes = kChunk, Offset up_to = INT64_MAX) {
    return s_.read(s_.log(), {from, up_to, bytes, true, /*sequential=*/true}).value();
  }
  /// As a fetch does it. Returns where the reader continues.
  Offset fetch(const Lifetime& reader, Offset from, size_t bytes = kChunk) {
    s_.log().note_reader(reader.watch(), from);
    const Offset next = s_.read(s_.log(), {from, INT64_MAX, bytes, true, true, reader.watch()}).value().next_offset;
    s_.log().note_reader(reader.watch(), next);
    return next;
  }
  void tick(int ticks) {
    for (; ticks > 0; --ticks) s_.set->tick();
  }
  /// A reader that comes a second time is expected to come again. Returns where it would continue.
  Offset read_twice(Offset from) { return read(read(from).next_offset).next_offset; }
  uint64_t bytes_read() { return s_.world->node(0).fs().bytes_read; }
  /// Whether a read has its records although the disk takes an hour.
  bool is_ready(Offset from) {
    s_.run();
    s_.world->node(0).fs().slow_factor = 100'000'000;
    const auto done = std::make_shared<bool>();
    s_.log().read({from, INT64_MAX, kChunk, true, true}, [done](const Result<ReadResult>& r) { *done = r.ok(); });
    s_.run();
    s_.world->node(0).fs().slow_factor = 1;
    return *done;
  }

  SimLogs s_{"/data"};
};

TEST_F(SharedLog, TheNextRecordsAreReadyWhenTheReaderReturns) { EXPECT_TRUE(is_ready(read_twice(0))); }

TEST_F(SharedLog, WithSpareMemoryALateReaderNeedsNoDisk) {
  s_.set->set_cache_limits(kChunk, 0);
  s_.set->set_spare_limit(16 << 20);
  append(30, 'b');
  s_.run(3s);
  tick(100);
  const uint64_t before = bytes_read();
  for (const Lifetime& reader : std::array<Lifetime, 2>())
    for (Offset at = 20; at < 50;) at = fetch(reader, at);
  EXPECT_EQ(bytes_read(), before);
  EXPECT_EQ(s_.set->read_cache_used(), 0u);
}

TEST_F(SharedLog, DeletedRecordsLeaveTheSpareMemory) {
  s_.set->set_spare_limit(16 << 20);
  for (int write = 0; write < 10; ++write) {
    append(3, 'b');
    s_.run(3s);
  }
  const uint64_t all = s_.set->spare_records_used();
  s_.log().set_high_watermark(50);
  ASSERT_TRUE(s_.log().advance_log_start(36).ok());
  EXPECT_NEAR(static_cast<double>(s_.set->spare_records_used()) / static_cast<double>(all), 0.5, 0.1);
}

TEST_F(SharedLog, TheSpareRecordsOfALeaderOutlastThoseOfAFollower) {
  s_.set->set_cache_limits(kChunk, 0);
  s_.set->set_spare_limit(2 << 20);
  append(6, 'b');
  s_.run(3s);
  s_.make("followed", 0);
  // It was a leader before.
  ASSERT_TRUE(s_.log("followed", 0).append_as_leader(make_batch({}), 1).ok());
  for (Offset at = 1; at < 60; ++at)
    ASSERT_TRUE(s_.log("followed", 0).append_as_follower(make_batch({.value_size = 100'000}, at, 1)).ok());
  s_.run(3s);
  EXPECT_EQ(s_.log().stored_bytes(20), 0u);
  EXPECT_GT(s_.log("followed", 0).stored_bytes(1), 0u);
}

TEST_F(SharedLog, NothingIsReadForAReaderThatSeldomReturns) {
  const Offset next = read(0).next_offset;
  tick(3);
  EXPECT_FALSE(is_ready(read(next).next_offset));
}

TEST_F(SharedLog, WhatAReaderCannotTakeYetIsNotReadAgainEvenWithoutMemory) {
  s_.set->set_cache_limits(1 << 20, 0);
  const uint64_t before = bytes_read();
  const Lifetime reader;
  s_.log().note_reader(reader.watch(), 0);
  s_.log().read({0, INT64_MAX, kChunk, true, true, reader.watch()}, [](const Result<ReadResult>&) {});
  s_.run(3s);
  tick(3);
  EXPECT_EQ(s_.log().stored_bytes(0), 0u);
  EXPECT_EQ(fetch(reader, 0), 2);
  EXPECT_LT(bytes_read() - before, kChunk);
}

TEST_F(SharedLog, ReadersOfOneOffsetShareARead) {
  const uint64_t before = bytes_read();
  std::array<Lifetime, 3> readers;
  std::vector<Offset> ends;
  for (size_t i = 0; i < readers.size(); ++i) {
    s_.log().note_reader(readers[i].watch(), 0);
    s_.log().read({0, INT64_MAX, i == 2 ? 1 : kChunk, i > 0, true, readers[i].watch()},
                  [&](const Result<ReadResult>& r) { ends.push_back(r ? r->next_offset : kNoOffset); });
  }
  readers[0].end();
  s_.run();
  EXPECT_EQ(ends, (std::vector<Offset>{kNoOffset, 2, 1}));
  EXPECT_LT(bytes_read() - before, kChunk);
}

TEST_F(SharedLog, AReaderThatIsAloneReadsNothingTwiceAndKeepsLittle) {
  const uint64_t before = bytes_read();
  for (Offset at = 0; at < 20;) {
    at = read(at).next_offset;
    EXPECT_LT(s_.set->read_cache_used(), 2 * kChunk);
  }
  EXPECT_LT(bytes_read() - before, s_.log().size_bytes() * 11 / 10);
  EXPECT_EQ(s_.set->read_cache_used(), 0u);
}

TEST_F(SharedLog, ALateReaderReadsOnlyWhatWasReadBeforeItCame) {
  const uint64_t before = bytes_read();
  const Lifetime early, late, slow;
  Offset early_at = fetch(early, 0, 300'500), late_at = 0, slow_at = fetch(slow, 0, 1);
  while (early_at < 20 || late_at < 20 || slow_at < 20) {
    early_at = fetch(early, early_at, 300'500);
    late_at = fetch(late, late_at, 2 * kChunk);
    slow_at = fetch(slow, slow_at, 1);
    s_.run();
  }
  EXPECT_LT(bytes_read() - before, s_.log().size_bytes() * 13 / 10);
  EXPECT_EQ(s_.set->read_cache_used(), 0u);
}

TEST_F(SharedLog, MemoryComesBackWhenAReaderLeavesOrStaysAway) {
  for (const bool leaves : {true, false}) {
    Lifetime fast, slow;
    fetch(slow, 0);
    for (Offset at = 0; at < 20;) at = fetch(fast, at);
    tick(1);
    EXPECT_GT(s_.set->read_cache_used(), s_.log().size_bytes() * 8 / 10);
    if (leaves) slow.end();
    tick(leaves ? 1 : KnownReaders::kIdleTicksMax);
    EXPECT_EQ(s_.set->read_cache_used(), 0u);
  }
}

TEST_F(SharedLog, RecordsThatLeaveTheTailCacheStayForAReaderThatHasPaused) {
  s_.set->set_cache_limits(kChunk, 16 << 20);
  const Lifetime reader;
  fetch(reader, 20);
  append(10, 'b');
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(s_.log().append_as_leader(make_batch({.value_size = 3000}), 1).ok());
  append(10, 'c');
  s_.run(3s);
  ASSERT_LE(s_.set->tail_cache_used(), kChunk);
  const uint64_t before = bytes_read();
  for (Offset at = 20; at < 140;) at = fetch(reader, at);
  EXPECT_EQ(bytes_read(), before);
  EXPECT_EQ(s_.set->read_cache_used(), 0u);
}

TEST_F(SharedLog, AReaderGetsNoMoreThanItAsksFor) {
  ASSERT_EQ(read_twice(0), 4);
  EXPECT_EQ(read(4, 150'000).next_offset, 5);
  EXPECT_EQ(read(5, kChunk, 6).next_offset, 6);
  ASSERT_EQ(read_twice(10), 14);
  EXPECT_EQ(read(14, kChunk, 15).next_offset, 15);
}

TEST_F(SharedLog, RecordsThatWereTruncatedAreNotServed) {
  ASSERT_EQ(read_twice(0), 4);
  s_.run();
  ASSERT_TRUE(s_.log().truncate_to(4).ok());
  append(16, 'b');
  s_.run(1s);
  EXPECT_EQ(read(4).batches.at(0).data()[1000], 'b');
}

TEST_F(SharedLog, MemoryForReadingAheadIsLimitedAndComesBackWhenAReaderStaysAway) {
  s_.set->set_cache_limits(1 << 20, 3 * kChunk);  // one chunk may be read ahead
  read_twice(0);
  EXPECT_FALSE(is_ready(read_twice(6)));
  tick(KnownReaders::kIdleTicksMax + 1);
  EXPECT_TRUE(is_ready(read_twice(13)));
}

}  // namespace
}  // namespace weir::log
