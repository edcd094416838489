#include "base/util/jitter.h"

#include <gtest/gtest.h>

#include <set>

namespace weir {
namespace {

TEST(Jitter, SpreadsAPauseOverItsUpperHalf) {
  std::set<int64_t> pauses;
  for (uint64_t seed = 0; seed < 2000; ++seed) pauses.insert(jittered(std::chrono::milliseconds(100), seed).count());
  EXPECT_EQ(*pauses.begin(), 50);
  EXPECT_EQ(*pauses.rbegin(), 100);
  EXPECT_EQ(pauses.size(), 51U);
  EXPECT_EQ(jittered(std::chrono::milliseconds(1)).count(), 1);
}

}  // namespace
}  // namespace weir
