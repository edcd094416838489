#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

constexpr size_t kChunk = 250'000;  // two batches

/// Twenty batches of 100 KB, none of them in memory.
class ReadAhead : public ::testing::Test {
 protected:
  void SetUp() override {
    s_.options.direct_segments = true;
    s_.options.tail_cache_bytes = 4 * kChunk;  // one chunk may be read ahead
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

TEST_F(ReadAhead, TheNextRecordsAreReadyWhenTheReaderReturns) { EXPECT_TRUE(is_ready(read_twice(0))); }

TEST_F(ReadAhead, NothingIsReadForAReaderThatSeldomReturns) {
  const Offset next = read(0).next_offset;
  s_.run(3s);
  EXPECT_FALSE(is_ready(read(next).next_offset));
}

TEST_F(ReadAhead, WhatAReaderPutsBackOrLeavesIsNotReadAgain) {
  const uint64_t before = bytes_read();
  s_.log().read({0, INT64_MAX, kChunk, true, true}, [&](Result<ReadResult> r) { s_.log().put_back(0, std::move(*r)); });
  s_.run(3s);
  EXPECT_LT(s_.log().stored_bytes(0), kChunk);
  EXPECT_EQ(read(0, 1).next_offset, 1);
  EXPECT_EQ(read(1).next_offset, 2);
  EXPECT_LT(bytes_read() - before, kChunk);
}

TEST_F(ReadAhead, ReadersOfOneOffsetShareARead) {
  const uint64_t before = bytes_read();
  Lifetime left;
  std::vector<Offset> ends;
  const auto note = [&](const Result<ReadResult>& r) { ends.push_back(r ? r->next_offset : kNoOffset); };
  s_.log().read({0, INT64_MAX, kChunk, true, true, left.watch()}, note);
  left.end();
  s_.log().read({0, INT64_MAX, kChunk, true, true}, note);
  s_.log().read({0, INT64_MAX, 1, true, true}, note);
  s_.run();
  EXPECT_EQ(ends, (std::vector<Offset>{kNoOffset, 2, 1}));
  EXPECT_LT(bytes_read() - before, kChunk);
}

TEST_F(ReadAhead, NothingIsReadTwice) {
  s_.options.tail_cache_bytes = 64 << 20;
  ASSERT_TRUE(s_.close_and_reopen().ok());
  const uint64_t before = bytes_read();
  for (Offset at = 0; at < 20;) at = read(at).next_offset;
  EXPECT_LT(bytes_read() - before, s_.log().size_bytes() * 11 / 10);
}

TEST_F(ReadAhead, AReaderGetsNoMoreThanItAsksFor) {
  ASSERT_EQ(read_twice(0), 4);
  EXPECT_EQ(read(4, 150'000).next_offset, 5);
  EXPECT_EQ(read(5, kChunk, 6).next_offset, 6);
  ASSERT_EQ(read_twice(10), 14);
  EXPECT_EQ(read(14, kChunk, 15).next_offset, 15);
}

TEST_F(ReadAhead, RecordsThatWereTruncatedAreNotServed) {
  ASSERT_EQ(read_twice(0), 4);
  s_.run();
  ASSERT_TRUE(s_.log().truncate_to(4).ok());
  append(16, 'b');
  s_.run(1s);
  EXPECT_EQ(read(4).batches.at(0).data()[1000], 'b');
}

TEST_F(ReadAhead, ItsMemoryIsLimitedAndComesBackWhenAReaderStaysAway) {
  read_twice(0);
  EXPECT_FALSE(is_ready(read_twice(6)));
  for (int i = 0; i < 10; ++i) s_.set->tick();
  EXPECT_TRUE(is_ready(read_twice(13)));
}

}  // namespace
}  // namespace weir::log
