#include "base/util/huge_pages.h"

#include <gtest/gtest.h>

#include <cstring>
#include <deque>

#include "base/util/buffer.h"
#include "base/util/rng.h"

namespace weir::huge_pages {

TEST(HugePages, BlocksAreAlignedAndNeverOverlap) {
  struct Block {
    uint8_t* bytes;
    size_t size;
    uint8_t mark;
  };
  SplitMix64 random(3);
  std::vector<Block> blocks;
  auto release_one = [&] {
    std::swap(blocks[random.below(blocks.size())], blocks.back());
    const Block b = blocks.back();
    blocks.pop_back();
    for (size_t at = 0; at < b.size; at += kAlignment) ASSERT_EQ(b.bytes[at], b.mark);
    release(b.bytes, b.size);
  };
  for (int i = 0; i < 300; ++i) {
    if (blocks.size() == 12) release_one();
    const size_t size = kBlockBytesMin + random.below(i % 20 == 0 ? 6 << 20 : 1 << 20);
    const Block b{static_cast<uint8_t*>(allocate(size)), size, static_cast<uint8_t>(i)};
    EXPECT_EQ(reinterpret_cast<uintptr_t>(b.bytes) % kAlignment, 0u);
    std::memset(b.bytes, b.mark, size);
    blocks.push_back(b);
  }
  while (!blocks.empty()) release_one();
}

TEST(HugePages, ALargeCacheGoesBackInSteps) {
  trim();
  const size_t before = mapped_bytes();
  std::vector<Buffer> buffers;
  for (int i = 0; i < 500; ++i) buffers.push_back(Buffer::allocate(4 << 20, kAlignment));
  const size_t held = mapped_bytes();
  buffers.clear();
  EXPECT_GE(mapped_bytes(), held / 2);
  for (int tick = 0; tick < 5; ++tick) trim();
  EXPECT_LE(mapped_bytes(), before + (16 << 20));
}

TEST(HugePages, MostOfWhatIsReleasedGoesBackToTheSystem) {
  trim();
  const size_t before = mapped_bytes();
  std::vector<Buffer> buffers;
  for (int i = 0; i < 100; ++i) buffers.push_back(Buffer::allocate(1 << 20, kAlignment));
  buffers.clear();
  const size_t kept = mapped_bytes();
  EXPECT_LE(kept, before + (52 << 20));
  trim();
  EXPECT_EQ(mapped_bytes(), kept);
  trim();
  EXPECT_LE(mapped_bytes(), before + (16 << 20));
}

TEST(HugePages, AQueueOfBlocksReusesItsSlabs) {
  SplitMix64 random(5);
  const size_t before = mapped_bytes();
  std::deque<Buffer> queue;
  size_t held = 0;
  for (int i = 0; i < 5000; ++i) {
    held += queue.emplace_back(Buffer::allocate(kBlockBytesMin + random.below(1 << 20), kAlignment)).size();
    for (; held > 400 << 20; queue.pop_front()) held -= queue.front().size();
  }
  EXPECT_LE(mapped_bytes(), before + held * 5 / 4);
  queue.clear();
  release_unused();
  EXPECT_LE(mapped_bytes(), before);
}

TEST(HugePages, SmallBlocksLeaveRoomForALargeOneBesideABlockThatStays) {
  std::vector<Buffer> small, staying, large;
  for (int i = 0; i < 640; ++i) (i % 32 == 0 ? staying : small).push_back(Buffer::allocate(kBlockBytesMin, kAlignment));
  release_unused();
  const size_t before = mapped_bytes();
  small.clear();
  for (size_t i = 0; i < staying.size(); ++i) large.push_back(Buffer::allocate(1 << 20, kAlignment));
  EXPECT_LE(mapped_bytes(), before);
}

TEST(HugePages, AMappingEndsBetweenPagesOfAnySize) {
  const Vector<char> large((4 << 20) + 1);
  EXPECT_EQ(mapped_bytes() % (64 << 10), 0U);
}

TEST(HugePages, AVectorKeepsItsValuesWhileItOutgrowsSmallBlocks) {
  Vector<uint64_t> values;
  for (uint64_t i = 0; i < 1'000'000; ++i) values.push_back(i);
  for (uint64_t i = 0; i < values.size(); i += 997) ASSERT_EQ(values[i], i);
}

}  // namespace weir::huge_pages
