#include "log/segment/offset_index.h"

#include <gtest/gtest.h>

namespace weir::log {
namespace {

/// Entries (109, 4000), (119, 8000), (129, 12000) of a segment that begins at 100.
OffsetIndex make() {
  OffsetIndex index(100);
  for (int i = 1; i <= 3; ++i) index.append(99 + 10 * i, 4000u * static_cast<FilePos>(i));
  return index;
}

TEST(OffsetIndex, LookupBeginsAtTheLastEntryAtOrBelow) {
  const OffsetIndex index = make();
  EXPECT_EQ(index.lookup(99).code(), ErrorCode::offset_out_of_range);
  EXPECT_EQ(*index.lookup(100), 0u);
  EXPECT_EQ(*index.lookup(108), 0u);
  EXPECT_EQ(*index.lookup(109), 4000u);
  EXPECT_EQ(*index.lookup(118), 4000u);
  EXPECT_EQ(*index.lookup(119), 8000u);
  EXPECT_EQ(*index.lookup(5000), 12000u);
}

TEST(OffsetIndex, ARunOfBatchesEndsWhereOneBegins) {
  const OffsetIndex index = make();
  auto cut = [&](FilePos begin, FilePos end, Offset up_to) {
    const auto at = index.cut(begin, end, up_to);
    return at ? std::pair(at->offset, at->pos) : std::pair<Offset, FilePos>(kNoOffset, 0);
  };
  EXPECT_EQ(cut(0, 8000, 1000), std::pair(Offset{119}, FilePos{8000}));
  EXPECT_EQ(cut(0, 11999, 1000), std::pair(Offset{119}, FilePos{8000}));
  EXPECT_EQ(cut(0, 11999, 119), std::pair(Offset{109}, FilePos{4000}));
  EXPECT_EQ(cut(0, 1, 1000), std::pair(Offset{109}, FilePos{4000})) << "at least one batch";
  EXPECT_EQ(cut(0, 1, 109).first, kNoOffset);
  EXPECT_EQ(cut(8000, 8001, 1000), std::pair(Offset{129}, FilePos{12000}));
  EXPECT_EQ(cut(12000, 99999, 1000).first, kNoOffset) << "nothing tells where the last batch ends";
}

TEST(OffsetIndex, TruncationDropsBatchesThatBeginAtOrAbove) {
  OffsetIndex index = make();
  EXPECT_EQ(index.entries_below(8000), 1u);
  EXPECT_EQ(index.entries_below(8001), 2u);
  EXPECT_EQ(index.last_offset_below(4000), 100);
  EXPECT_EQ(index.last_offset_below(8000), 109);
  EXPECT_EQ(index.last_offset_below(8001), 119);
  index.truncate_to_position(8001);
  EXPECT_EQ(index.last_position(), 8000u);
  index.truncate_to_position(8000);
  EXPECT_EQ(index.last_position(), 4000u);
  EXPECT_EQ(index.last_offset(), 109);
  index.truncate_to_position(0);
  EXPECT_EQ(index.entries(), 0u);
  EXPECT_EQ(index.last_offset(), 100);
}

TEST(OffsetIndex, IsReadBackUpToItsLimitOrItsFirstBadEntry) {
  std::vector<uint8_t> bytes;
  make().encode(0, bytes);
  ASSERT_EQ(bytes.size(), 3 * OffsetIndex::kEntrySize);
  EXPECT_EQ(OffsetIndex::decode(100, bytes, 12001).entries(), 3u);
  EXPECT_EQ(OffsetIndex::decode(100, bytes, 12000).entries(), 2u);
  EXPECT_EQ(OffsetIndex::decode(100, ConstBytes(bytes).first(23), 20000).entries(), 2u) << "half an entry";
  std::vector<uint8_t> last;
  make().encode(2, last);
  EXPECT_TRUE(std::equal(last.begin(), last.end(), bytes.begin() + 2 * OffsetIndex::kEntrySize));
  std::copy_n(bytes.begin(), OffsetIndex::kEntrySize, bytes.begin() + OffsetIndex::kEntrySize);
  EXPECT_EQ(OffsetIndex::decode(100, bytes, 20000).entries(), 1u) << "does not grow";
}

}  // namespace
}  // namespace weir::log
