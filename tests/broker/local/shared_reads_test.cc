#include "broker/local/shared_reads.h"

#include <gtest/gtest.h>

#include <map>

#include "tests/processor/job/job_world.h"

namespace weir::broker {
namespace {

using processor::ManualRuntime;

/// A partition with batches of one record, and the reads that reach it.
struct SharedReadsTest : ::testing::Test {
  static constexpr size_t kRecordBytes = 400'000;

  void add(size_t records) {
    for (; records > 0; --records) {
      wire::RecordBatchBuilder batch({.compression = compression, .base_offset = static_cast<Offset>(log.size())});
      batch.append(0, std::nullopt, as_bytes(std::string(kRecordBytes, 'x')));
      log.push_back(batch.build());
    }
    for (auto& [from, done] : std::exchange(waiting, {})) read(from, 1, std::move(done));
  }
  void read(Offset from, size_t bytes_max, SharedReads::Done done) {
    if (failure != ErrorCode::none) return done(failure);
    if (from >= static_cast<Offset>(log.size())) return waiting.emplace_back(from, std::move(done)), void();
    service::ReadBatches out{{}, static_cast<Offset>(log.size()), 0};
    for (size_t i = static_cast<size_t>(from), bytes = 0; i < log.size() && bytes < bytes_max; bytes += log[i++].size())
      out.buffers.push_back(log[i]);
    done(std::move(out));
  }

  /// Reads as one of the jobs does, and expects records without a gap. Returns the offset after them; -1: it waits.
  Offset fetch(Offset from, size_t bytes_max = 1) {
    Offset next = -1;
    reads.read(target, from, bytes_max, [&](Result<service::ReadBatches> r) {
      last = r.code();
      if (!r) return;
      next = from;
      for (const Buffer& b : r->buffers) {
        wire::BatchIterator batches(b);
        while (auto batch = batches.next()) {
          EXPECT_EQ(batch->base_offset(), next);
          next = batch->end_offset();
        }
      }
      high_watermark = r->high_watermark;
    });
    runtime.settle();
    return next;
  }

  ManualRuntime runtime;
  service::ReadPartition target{{"t", 0}, Uuid::from_random(1, 2)};
  wire::Compression compression = wire::Compression::none;
  std::vector<Buffer> log;
  std::vector<std::pair<Offset, SharedReads::Done>> waiting;
  ErrorCode failure = ErrorCode::none, last = ErrorCode::none;
  Offset high_watermark = 0;
  std::vector<std::pair<Offset, size_t>> asked;  // offset and bytes
  SharedReads reads{runtime,
                    [this](const service::ReadPartition&, Offset from, size_t bytes_max, SharedReads::Done done) {
                      asked.emplace_back(from, bytes_max);
                      read(from, bytes_max, std::move(done));
                    },
                    [] { return size_t{32} << 20; }};
};

TEST_F(SharedReadsTest, ThoseWhoWaitForTheSameRecordShareOneRead) {
  int got = 0;
  for (int job = 0; job < 3; ++job) reads.read(target, 0, 1, [&](const auto& r) { got += r->buffers.size() == 1; });
  EXPECT_EQ(asked.size(), 1u);
  EXPECT_EQ(got, 0);
  add(1);
  EXPECT_EQ(got, 3);
}

TEST_F(SharedReadsTest, CompressedBatchesAreSharedWithThoseWhoGetThem) {
  compression = wire::Compression::zstd;
  std::vector<service::ReadBatches> got;
  auto read = [&](Offset from) { reads.read(target, from, 1, [&](const auto& r) { got.push_back(*r); }); };
  read(0);
  read(0);
  add(2);
  runtime.advance(std::chrono::seconds(5));  // the other reader has stopped
  read(1);
  ASSERT_EQ(got.size(), 3u);
  EXPECT_TRUE(got[0].shared[0]);
  EXPECT_EQ(got[0].shared, got[1].shared);
  EXPECT_FALSE(got[2].shared[0]) << "only one reads this";
}

TEST_F(SharedReadsTest, LargeReadTakesSeveralTurnsAndEndsAtTheHighWatermark) {
  add(20);
  size_t buffers = 0;
  reads.read(target, 0, 100 * kRecordBytes, [&](const auto& r) { buffers = r->buffers.size(); });
  EXPECT_EQ(asked.size(), 1u) << "the rest comes in later turns";
  runtime.settle();
  EXPECT_EQ(buffers, 20u);
  for (auto [from, bytes] : asked) EXPECT_LE(bytes, 1u << 20) << from;
  EXPECT_EQ(fetch(0, 10 * kRecordBytes), 10) << "no more than it wants";
}

TEST_F(SharedReadsTest, OneReadBeginsInEachTurn) {
  add(1);
  int got = 0;
  for (PartitionId p = 0; p < 3; ++p)
    reads.read({{"t", p}, target.topic_id}, 0, 1, [&](const auto& r) { got += r->buffers.size() == 1; });
  EXPECT_EQ(asked.size(), 1u);
  runtime.settle();
  EXPECT_EQ(asked.size(), 3u);
  EXPECT_EQ(got, 3);
}

TEST_F(SharedReadsTest, ReaderBehindGetsWhatTheOthersRead) {
  add(10);
  EXPECT_EQ(fetch(0, 4 * kRecordBytes), 4);
  EXPECT_EQ(fetch(0), 1);  // another job begins
  EXPECT_EQ(fetch(4, 3 * kRecordBytes), 7);
  const size_t before = asked.size();
  EXPECT_EQ(fetch(5), 7) << "from the middle of what was read";
  EXPECT_EQ(asked.size(), before);
  EXPECT_EQ(high_watermark, 10);
  runtime.advance(std::chrono::seconds(5));
  EXPECT_EQ(fetch(5), 6) << "it is not kept for long";
  EXPECT_EQ(asked.size(), before + 1);
}

TEST_F(SharedReadsTest, NothingIsKeptForAReaderThatHasPassed) {
  add(4);
  EXPECT_EQ(fetch(0, 4 * kRecordBytes), 4);
  EXPECT_EQ(fetch(0), 1);  // another job begins
  const size_t before = asked.size();
  EXPECT_EQ(fetch(0), 1);
  EXPECT_EQ(asked.size(), before + 1);
}

TEST_F(SharedReadsTest, HighWatermarkIsNotBelowTheRecordsAlthoughReadsOvertakeEachOther) {
  std::map<Offset, std::pair<Offset, SharedReads::Done>> open;  // the log's end when they began
  SharedReads slow(
      runtime,
      [&](const service::ReadPartition&, Offset from, size_t, SharedReads::Done done) {
        open[from] = {static_cast<Offset>(log.size()), std::move(done)};
      },
      [] { return size_t{32} << 20; });
  auto end = [&](Offset from, Offset until) {
    auto [high_watermark, done] = std::move(open.extract(from).mapped());
    done(service::ReadBatches{BufferChain(log.begin() + from, log.begin() + until), high_watermark, 0});
    runtime.settle();
  };
  add(6);
  slow.read(target, 5, 1, [](const auto&) {});
  runtime.settle();
  end(5, 6);
  service::ReadBatches got;
  slow.read(target, 0, 20 * kRecordBytes, [&](Result<service::ReadBatches> r) { got = std::move(*r); });
  runtime.settle();
  add(2);
  slow.read(target, 5, 3 * kRecordBytes, [](const auto&) {});
  runtime.settle();
  end(5, 8);
  end(0, 5);
  ASSERT_EQ(got.buffers.size(), 8u);
  EXPECT_EQ(got.high_watermark, 8);
}

TEST_F(SharedReadsTest, NothingIsKeptOfATopicThatIsKnownByNameOnly) {
  target.topic_id = {};
  add(3);
  EXPECT_EQ(fetch(0), 1);
  EXPECT_EQ(fetch(0), 1);
  EXPECT_EQ(fetch(1), 2);
  EXPECT_EQ(fetch(1), 2);
  EXPECT_EQ(asked.size(), 4u);
}

TEST_F(SharedReadsTest, WhatWasReadBeforeAnErrorCounts) {
  add(10);
  service::ReadBatches got;
  reads.read(target, 0, 10 * kRecordBytes, [&](Result<service::ReadBatches> r) { got = std::move(*r); });
  failure = ErrorCode::offset_out_of_range;
  runtime.settle();
  EXPECT_EQ(got.buffers.size(), 3u);
  EXPECT_EQ(got.high_watermark, 10);
  EXPECT_EQ(fetch(3), -1);
  EXPECT_EQ(last, ErrorCode::offset_out_of_range);
}

TEST_F(SharedReadsTest, NothingArrivesAfterClose) {
  add(10);
  bool called = false;
  reads.read(target, 0, 10 * kRecordBytes, [&](const auto&) { called = true; });
  reads.read(target, 10, 1, [&](const auto&) { called = true; });
  reads.close();
  add(1);
  runtime.settle();
  EXPECT_FALSE(called);
}

}  // namespace
}  // namespace weir::broker
