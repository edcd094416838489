#include "log/state/log_state.h"

#include <gtest/gtest.h>

namespace weir::log {
namespace {

LogState example() {
  LogState s;
  s.sequence = 11;
  s.clean = true;
  s.journal = {12, 13, 4096, 14};
  s.incarnation = 15;
  LogState::Log log;
  log.tp = {"orders", 3};
  log.topic_id = Uuid::from_random(5, 6);
  log.stored.recovery.offset = 120;
  log.stored.recovery.segment_base = 100;
  log.stored.recovery.position = 900;
  log.stored.recovery.entry = 77;
  log.stored.recovery.index_entries = 2;
  log.stored.recovery.time_entries = 1;
  log.stored.recovery.index_hash = 99;
  log.stored.recovery.epochs = std::make_shared<const std::vector<EpochCache::Entry>>(
      std::vector<EpochCache::Entry>{{2, 0}, {5, 110}});
  log.stored.recovery.producers = std::make_shared<const std::vector<uint8_t>>(std::vector<uint8_t>{7, 8});
  log.stored.recovery.summary = {118, 1000, 2000, 117, 50};
  log.stored.log_start = 101;
  log.stored.high_watermark = 119;
  log.stored.aborted = {101, 120, 42};
  log.stored.times = {{100, 120, 1000, 2000}};
  s.logs = {log, {{"empty", 0}, {}, {}}};
  s.cells["votes"] = {1, 2, 3};
  return s;
}

TEST(LogState, EveryFieldIsReadBack) {
  auto read = LogState::decode(example().encode());
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->sequence, 11u);
  EXPECT_TRUE(read->clean);
  EXPECT_EQ(read->journal.sequence, 12u);
  EXPECT_EQ(read->journal.entry, 13u);
  EXPECT_EQ(read->journal.position, 4096u);
  EXPECT_EQ(read->journal.previous_checksum, 14u);
  EXPECT_EQ(read->incarnation, 15u);
  ASSERT_EQ(read->logs.size(), 2u);
  const LogState::Log& log = read->logs[0];
  EXPECT_EQ(log.tp, (TopicPartition{"orders", 3}));
  EXPECT_EQ(log.topic_id, Uuid::from_random(5, 6));
  EXPECT_EQ(log.stored.recovery.offset, 120);
  EXPECT_EQ(log.stored.recovery.segment_base, 100);
  EXPECT_EQ(log.stored.recovery.position, 900u);
  EXPECT_EQ(log.stored.recovery.entry, 77u);
  EXPECT_EQ(log.stored.recovery.index_entries, 2u);
  EXPECT_EQ(log.stored.recovery.time_entries, 1u);
  EXPECT_EQ(log.stored.recovery.index_hash, 99u);
  ASSERT_NE(log.stored.recovery.epochs, nullptr);
  EXPECT_EQ(*log.stored.recovery.epochs, (std::vector<EpochCache::Entry>{{2, 0}, {5, 110}}));
  const SegmentSummary& summary = log.stored.recovery.summary.value();
  EXPECT_EQ(std::tie(summary.records_end, summary.first_timestamp, summary.max_timestamp, summary.max_timestamp_offset,
                     summary.bytes_since_index_entry),
            std::tuple(118, 1000, 2000, 117, 50u));
  EXPECT_EQ(log.stored.log_start, 101);
  EXPECT_EQ(log.stored.high_watermark, 119);
  ASSERT_NE(log.stored.recovery.producers, nullptr);
  EXPECT_EQ(*log.stored.recovery.producers, (std::vector<uint8_t>{7, 8}));
  EXPECT_EQ(read->logs[1].stored.recovery.epochs, nullptr);
  EXPECT_EQ(read->logs[1].stored.recovery.producers, nullptr);
  EXPECT_EQ(log.stored.aborted, (AbortedDigest{101, 120, 42}));
  EXPECT_FALSE(read->logs[1].stored.aborted);
  EXPECT_EQ(log.stored.times, (std::vector<SegmentTimes>{{100, 120, 1000, 2000}}));
  EXPECT_EQ(read->cells.size(), 1u);
  EXPECT_EQ(read->cells.at("votes"), (std::vector<uint8_t>{1, 2, 3}));
}

TEST(LogState, ATornOrDamagedSlotIsRefusedAndARestOfALongerOneIsNot) {
  const std::vector<uint8_t> whole = example().encode();
  for (size_t n = 0; n < whole.size(); ++n) EXPECT_FALSE(LogState::decode(ConstBytes(whole).first(n)).ok()) << n;
  for (size_t at = 0; at < whole.size(); ++at) {
    std::vector<uint8_t> flipped = whole;
    flipped[at] ^= 0x20;
    EXPECT_FALSE(LogState::decode(flipped).ok()) << "byte " << at;
  }
  std::vector<uint8_t> longer = whole;
  longer.resize(whole.size() + 100, 7);
  EXPECT_TRUE(LogState::decode(longer).ok());
}

}  // namespace
}  // namespace weir::log
