#include "log/segment/time_index.h"

#include <gtest/gtest.h>

namespace weir::log {
namespace {

/// Largest timestamps 1000, 2000, 3000, first reached by the batches that end with 109, 119, 129.
TimeIndex make() {
  TimeIndex index(100);
  for (int i = 1; i <= 3; ++i) index.append(1000 * i, 99 + 10 * i);
  return index;
}

TEST(TimeIndex, LookupNeverSkipsARecordAtOrAfterTheTime) {
  const TimeIndex index = make();
  EXPECT_EQ(index.lookup(999), 100);
  EXPECT_EQ(index.lookup(1000), 100) << "the batch that ends with 109 may begin with it";
  EXPECT_EQ(index.lookup(1001), 110);
  EXPECT_EQ(index.lookup(2000), 110);
  EXPECT_EQ(index.lookup(2001), 120);
  EXPECT_EQ(index.lookup(9999), 130);
}

TEST(TimeIndex, OnlyLargerTimestampsAreEntered) {
  TimeIndex index = make();
  index.append(3000, 139);
  index.append(500, 149);
  EXPECT_EQ(index.entries(), 3u);
  EXPECT_EQ(index.last_offset(), 129);
  index.append(3001, 159);
  EXPECT_EQ(index.last_timestamp(), 3001);
}

TEST(TimeIndex, TruncationDropsWhatTheLogNoLongerHolds) {
  TimeIndex index = make();
  EXPECT_EQ(index.entries_below(119), 1u);
  EXPECT_EQ(index.entries_below(120), 2u);
  index.truncate_to_offset(120);
  EXPECT_EQ(index.last_timestamp(), 2000);
  index.truncate_to_offset(119);
  EXPECT_EQ(index.last_timestamp(), 1000);
  index.truncate_to_offset(100);
  EXPECT_EQ(index.last_timestamp(), -1);
  EXPECT_EQ(index.last_offset(), 100);
}

TEST(TimeIndex, IsReadBackUpToItsLimitOrItsFirstBadEntry) {
  std::vector<uint8_t> bytes;
  make().encode(0, bytes);
  ASSERT_EQ(bytes.size(), 3 * TimeIndex::kEntrySize);
  EXPECT_EQ(TimeIndex::decode(100, bytes, 130).entries(), 3u);
  EXPECT_EQ(TimeIndex::decode(100, bytes, 129).entries(), 2u);
  EXPECT_EQ(TimeIndex::decode(100, ConstBytes(bytes).first(35), 130).entries(), 2u) << "half an entry";
  std::copy_n(bytes.begin(), TimeIndex::kEntrySize, bytes.begin() + TimeIndex::kEntrySize);
  EXPECT_EQ(TimeIndex::decode(100, bytes, 130).entries(), 1u) << "does not grow";
}

}  // namespace
}  // namespace weir::log
