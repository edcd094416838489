#include "base/util/short_bytes.h"

#include <gtest/gtest.h>

#include <string>

namespace weir {
namespace {

TEST(ShortBytes, CopyAndCompareEveryByteAndNoOther) {
  for (size_t size = 0; size < 40; ++size) {
    std::string from(size, 'a'), to(size + 2, '-');
    for (size_t i = 0; i < size; ++i) from[i] = static_cast<char>('a' + i % 26);
    copy_bytes(to.data() + 1, from.data(), size);
    EXPECT_EQ(to, "-" + from + "-");
    EXPECT_TRUE(equal_bytes(to.data() + 1, from.data(), size));
    for (size_t i = 0; i < size; ++i) {
      std::string other = from;
      other[i] = '!';
      EXPECT_FALSE(equal_bytes(other.data(), from.data(), size)) << size << " " << i;
    }
  }
}

}  // namespace
}  // namespace weir
