#include "replication/tier/local_retention.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

/// Segments of 100 offsets. Each was begun 1,000 ms after the one before, and written to for 900 ms.
LocalRetention::Segments segments_of(const std::vector<uint64_t>& sizes) {
  LocalRetention::Segments segments;
  for (int64_t i = 0; const uint64_t bytes : sizes) {
    segments.push_back({100 * i, bytes, 0, 1000 * i, 1000 * i + 900});
    ++i;
  }
  return segments;
}

TEST(LocalRetentionRule, GoesByTheLastAppendNotByTimestamps) {
  const auto segments = segments_of({10, 10, 10});
  EXPECT_EQ((LocalRetention{.ms = 500, .now = 1400}).due_below(segments), 0);
  EXPECT_EQ((LocalRetention{.ms = 500, .now = 1401}).due_below(segments), 100);
  EXPECT_EQ((LocalRetention{.ms = 500, .now = 9000}).due_below(segments), 200);
  EXPECT_EQ((LocalRetention{.now = 9000}).due_below(segments), 0);
}

TEST(LocalRetentionRule, LeavesAtLeastItsBytes) {
  const auto segments = segments_of({10, 10, 10});
  EXPECT_EQ((LocalRetention{.bytes = 21}).due_below(segments), 0);
  EXPECT_EQ((LocalRetention{.bytes = 20}).due_below(segments), 100);
}

TEST(LocalRetentionRule, DeletesOnlyWholeSegmentsThatTheTierHas) {
  const LocalRetention rule{.bytes = 0};
  const auto segments = segments_of({10, 10, 10});
  EXPECT_EQ(rule.deletable_below(segments, 99), 0);
  EXPECT_EQ(rule.deletable_below(segments, 199), 100);
  EXPECT_EQ(rule.deletable_below(segments, 999), 200);
}

TEST(LocalRetentionRule, MakesRoomOnADiskThatIsNearlyFull) {
  const LocalRetention rule{.is_nearly_full = true, .segment_bytes_min = 5};
  EXPECT_EQ(rule.due_below(segments_of({10, 10, 10, 10, 10, 10})), 200);
  EXPECT_EQ(rule.due_below(segments_of({1000, 10})), 100);
  EXPECT_TRUE(rule.ends_newest(segments_of({10, 10})));
  EXPECT_FALSE(rule.ends_newest(segments_of({100, 10})));
  EXPECT_FALSE(rule.ends_newest(segments_of({4})));
}

TEST(LocalRetentionRule, LeavesAMirrorItsLastRecords) {
  EXPECT_EQ((LocalRetention{.bytes = 0}).due_below(segments_of({10, 10, 0})), 200);
  EXPECT_EQ((LocalRetention{.bytes = 0, .keeps_last = true}).due_below(segments_of({10, 10, 0})), 100);
}

TEST(LocalRetentionRule, EndsTheNewestSegmentAtItsLimits) {
  EXPECT_TRUE((LocalRetention{.ms = 500, .now = 501}).ends_newest(segments_of({1})));
  EXPECT_FALSE((LocalRetention{.ms = 500, .now = 500}).ends_newest(segments_of({1})));
  EXPECT_TRUE((LocalRetention{.bytes = 10}).ends_newest(segments_of({10})));
  EXPECT_FALSE((LocalRetention{.bytes = 10}).ends_newest(segments_of({9})));
}

}  // namespace
}  // namespace weir::replication
