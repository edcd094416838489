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

TEST_F(ReadAhead, TheNextRecordsAreReadyWhenTheReaderReturns) { EXPECT_TRUE(is_ready(read(0).next_offset)); }

TEST_F(ReadAhead, NothingIsReadTwice) {
  s_.options.tail_cache_bytes = 64 << 20;
  ASSERT_TRUE(s_.close_and_reopen().ok());
  const uint64_t before = bytes_read();
  for (Offset at = 0; at < 20;) at = read(at).next_offset;
  EXPECT_LT(bytes_read() - before, s_.log().size_bytes() * 11 / 10);
}

TEST_F(ReadAhead, AReaderGetsNoMoreThanItAsksFor) {
  ASSERT_EQ(read(0).next_offset, 2);
  EXPECT_EQ(read(2, 150'000).next_offset, 3);
  ASSERT_EQ(read(10).next_offset, 12);
  EXPECT_EQ(read(12, kChunk, 13).next_offset, 13);
}

TEST_F(ReadAhead, RecordsThatWereTruncatedAreNotServed) {
  ASSERT_EQ(read(0).next_offset, 2);
  s_.run();
  ASSERT_TRUE(s_.log().truncate_to(2).ok());
  append(18, 'b');
  s_.run(1s);
  EXPECT_EQ(read(2).batches.at(0).data()[1000], 'b');
}

TEST_F(ReadAhead, ItsMemoryIsLimitedAndComesBackWhenAReaderStaysAway) {
  read(0);
  EXPECT_FALSE(is_ready(read(10).next_offset));
  s_.set->tick();
  s_.set->tick();
  EXPECT_TRUE(is_ready(read(14).next_offset));
}

}  // namespace
}  // namespace weir::log
