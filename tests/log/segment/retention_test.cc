#include "log/segment/retention.h"

#include <gtest/gtest.h>

#include <set>

namespace weir::log {
namespace {

constexpr WallMillis kNow = 1'000'000;

/// Three segments of 100 bytes with 10 records each, and the active one with 5 in 50 bytes.
struct RetentionTest : ::testing::Test {
  RetentionTest() { config.retention_ms = config.retention_bytes = -1; }
  Offset start() const { return retention_start(segments, log_start, high_watermark, 35, kNow, config); }
  std::vector<SegmentInfo> segments{
      {0, 100, kNow - 4000}, {10, 100, kNow - 3000}, {20, 100, kNow - 2000}, {30, 50, kNow - 1000}};
  Offset log_start = 0, high_watermark = 35;
  LogConfig config;
};

TEST_F(RetentionTest, KeepsEverythingForeverWhenAskedTo) { EXPECT_EQ(start(), 0); }

TEST_F(RetentionTest, TimeTakesASegmentOnceItsNewestRecordIsOlderThanTheLimit) {
  config.retention_ms = 4000;
  EXPECT_EQ(start(), 0);
  config.retention_ms = 3999;
  EXPECT_EQ(start(), 10);
  config.retention_ms = 2000;
  EXPECT_EQ(start(), 20);
  config.retention_ms = 1000;
  EXPECT_EQ(start(), 30);
  config.retention_ms = 999;
  EXPECT_EQ(start(), 35) << "the active segment, too";
}

TEST_F(RetentionTest, TimeStopsAtTheFirstSegmentThatIsYoungEnough) {
  segments[1].max_timestamp = kNow;
  config.retention_ms = 100;
  EXPECT_EQ(start(), 10);
  segments[0].max_timestamp = kNow + 5000;
  EXPECT_EQ(start(), 0) << "a timestamp ahead of the clock";
  segments[0].max_timestamp = -1;
  EXPECT_EQ(start(), 0) << "no age";
}

TEST_F(RetentionTest, SizeTakesASegmentOnceTheOthersAreLargeEnough) {
  config.retention_bytes = 251;
  EXPECT_EQ(start(), 0);
  config.retention_bytes = 250;
  EXPECT_EQ(start(), 10);
  config.retention_bytes = 151;
  EXPECT_EQ(start(), 10);
  config.retention_bytes = 150;
  EXPECT_EQ(start(), 20);
  config.retention_bytes = 50;
  EXPECT_EQ(start(), 30);
  config.retention_bytes = 1;
  EXPECT_EQ(start(), 30);
  config.retention_bytes = 0;
  EXPECT_EQ(start(), 35);
}

TEST_F(RetentionTest, WhatIsNotCommittedStays) {
  config.retention_ms = 0;
  high_watermark = 34;
  EXPECT_EQ(start(), 30);
  high_watermark = 20;
  EXPECT_EQ(start(), 20);
  high_watermark = 19;
  EXPECT_EQ(start(), 10);
  high_watermark = 0;
  EXPECT_EQ(start(), 0);
}

TEST_F(RetentionTest, TheLogStartNeverMovesBack) {
  log_start = 15;
  config.retention_ms = 3999;
  EXPECT_EQ(start(), 15);
  config.retention_ms = 2999;
  EXPECT_EQ(start(), 20);
}

TEST_F(RetentionTest, AnEmptyActiveSegmentStays) {
  segments[3] = {30, 0, -1};
  config.retention_ms = config.retention_bytes = 0;
  EXPECT_EQ(retention_start(segments, 0, 30, 30, kNow, config), 30);
}

struct RollTest : ::testing::Test {
  RollState state{.segment_bytes = 900, .append_bytes = 100, .first_timestamp = 5000, .append_timestamp = 6000};
  LogConfig config{.segment_bytes = 1000, .segment_ms = 1000, .segment_index_bytes = 80};
};

TEST_F(RollTest, ASegmentMayBeFilledToItsLastByte) {
  EXPECT_FALSE(must_roll(state, config));
  ++state.append_bytes;
  EXPECT_TRUE(must_roll(state, config));
}

TEST_F(RollTest, ByTheTimeOfItsRecords) {
  state.segment_age_ms = 1 << 30;  // does not count where records have timestamps
  EXPECT_FALSE(must_roll(state, config));
  ++state.append_timestamp;
  EXPECT_TRUE(must_roll(state, config));
}

TEST_F(RollTest, ByItsAgeWithoutTimestamps) {
  state.first_timestamp = -1;
  state.segment_age_ms = 1000;
  EXPECT_FALSE(must_roll(state, config));
  ++state.segment_age_ms;
  EXPECT_TRUE(must_roll(state, config));
}

TEST_F(RollTest, BeforeAnIndexOverflows) {
  state.index_bytes = 72;
  state.time_index_bytes = 56;
  EXPECT_FALSE(must_roll(state, config));
  state.index_bytes = 73;
  EXPECT_TRUE(must_roll(state, config));
  state.index_bytes = 0;
  state.time_index_bytes = 57;
  EXPECT_TRUE(must_roll(state, config));
}

TEST_F(RollTest, BeforePositionsOrOffsetsDoNotFit) {
  config.segment_bytes = 1ull << 40;
  state.relative_offset = INT32_MAX;
  state.segment_bytes = INT32_MAX - 100;
  EXPECT_FALSE(must_roll(state, config));
  ++state.segment_bytes;
  EXPECT_TRUE(must_roll(state, config));
  --state.segment_bytes;
  ++state.relative_offset;
  EXPECT_TRUE(must_roll(state, config));
}

TEST(SegmentRoll, JitterLetsSegmentsEndEarlierAndApart) {
  LogConfig config;
  config.segment_ms = 1000;
  EXPECT_EQ(roll_after_ms(config, 7), 1000);
  config.segment_jitter_ms = 400;
  std::set<int64_t> ages;
  for (uint64_t seed = 0; seed < 100; ++seed) {
    const int64_t age = roll_after_ms(config, seed);
    EXPECT_GT(age, 600);
    EXPECT_LE(age, 1000);
    EXPECT_EQ(age, roll_after_ms(config, seed));
    ages.insert(age);
  }
  EXPECT_GT(ages.size(), 50u);
  config.segment_jitter_ms = INT64_MAX;
  for (uint64_t seed = 0; seed < 100; ++seed) EXPECT_GT(roll_after_ms(config, seed), 0);
}

}  // namespace
}  // namespace weir::log
