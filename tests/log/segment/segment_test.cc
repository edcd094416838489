#include "log/segment/segment.h"

#include <gtest/gtest.h>

namespace weir::log {
namespace {

TEST(Segment, NotesTheFirstBatchWithTheLargestTimestamp) {
  Segment s(100);
  s.added(104, 2000, 300, 4096);
  s.added(109, 5000, 300, 4096);
  s.added(114, 5000, 300, 4096);
  s.added(119, 3000, 300, 4096);
  EXPECT_EQ(s.first_timestamp, 2000);
  EXPECT_EQ(s.max_timestamp, 5000);
  EXPECT_EQ(s.max_timestamp_offset, 109);
  EXPECT_EQ(s.end, 120);
  EXPECT_EQ(s.size, 1200u);
  s.seal();
  EXPECT_EQ(s.times.last_timestamp(), 5000);
  EXPECT_EQ(s.times.last_offset(), 109);
}

TEST(Segment, IndexesTheBatchThatComesAfterMoreThanTheInterval) {
  Segment s(0);
  s.added(0, 1, 1000, 1000);
  s.added(1, 2, 1, 1000);
  EXPECT_EQ(s.index.entries(), 0u) << "exactly the interval lies before it";
  s.added(2, 3, 500, 1000);
  ASSERT_EQ(s.index.entries(), 1u);
  EXPECT_EQ(s.index.last_offset(), 2);
  EXPECT_EQ(s.index.last_position(), 1001u);
  EXPECT_EQ(s.times.last_timestamp(), 3);
  s.added(3, 4, 500, 1000);
  s.added(4, 5, 500, 1000);
  EXPECT_EQ(s.index.entries(), 1u) << "counted from the last entry on";
}

TEST(Segment, WithoutTimestampsTheTimeIndexStaysEmpty) {
  Segment s(0);
  for (Offset o = 0; o < 5; ++o) s.added(o, -1, 1000, 100);
  s.seal();
  EXPECT_EQ(s.times.entries(), 0u);
  EXPECT_EQ(s.max_timestamp, -1);
  EXPECT_EQ(s.index.entries(), 4u);
}

TEST(Segment, FilesAreNamedAsKafkaNamesThem) {
  EXPECT_EQ(segment_file_name(42, ".log"), "00000000000000000042.log");
  EXPECT_EQ(segment_file_name(INT64_MAX, ".index"), "09223372036854775807.index");
}

}  // namespace
}  // namespace weir::log
