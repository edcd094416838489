#include "log/journal/staging_copy.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/util/buffer.h"

namespace weir::log {

TEST(StagingCopy, CopiesEveryByteAndNoOtherAtAnyAlignment) {
  std::vector<uint8_t> from(10'000);
  for (size_t i = 0; i < from.size(); ++i) from[i] = static_cast<uint8_t>(i % 251 + 1);
  Buffer to = Buffer::allocate(from.size() + 200, 4096);
  for (size_t size : {0, 1, 4095, 4096, 4097, 9999}) {
    for (size_t at : {0, 1, 48, 63, 64}) {
      std::ranges::fill(to.mutable_bytes(), 0);
      const ConstBytes part = ConstBytes(from).subspan(1, size);
      EXPECT_EQ(staging_copy(part, to.data() + at), to.data() + at + size);
      EXPECT_TRUE(std::ranges::equal(to.bytes().subspan(at, size), part)) << size << " at " << at;
      EXPECT_EQ(static_cast<size_t>(std::ranges::count(to.bytes(), 0)), to.size() - size);
    }
  }
}

}  // namespace weir::log
