#include "base/util/hyper_log_log.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir {
namespace {

TEST(HyperLogLog, IsExactForFewValuesAndNearForMany) {
  SplitMix64 random(1);
  HyperLogLog sketch;
  EXPECT_EQ(sketch.estimate(), 0u);
  uint64_t n = 0;
  for (uint64_t until : {1u, 256u, 257u, 1000u, 5000u, 20'000u, 100'000u, 1'000'000u}) {
    for (; n < until; ++n) {
      uint64_t hash = random.next();
      sketch.add(hash);
      sketch.add(hash);
    }
    // Four standard errors.
    EXPECT_NEAR(static_cast<double>(sketch.estimate()), static_cast<double>(n),
                n <= 256 ? 0 : 0.065 * static_cast<double>(n));
  }
}

TEST(HyperLogLog, MergesAndRestartsChangeNothing) {
  SplitMix64 random(2);
  for (int n : {10, 200, 400, 3000}) {
    HyperLogLog all, left, right;
    for (int i = 0; i < n; ++i) {
      uint64_t hash = random.next();
      all.add(hash);
      (i % 10 == 0 ? left : right).add(hash);
      if (i % 3 == 0) left.add(hash);
    }
    StateWriter out;
    left.save(out);
    StateReader in({out.bytes().data(), out.bytes().size()});
    HyperLogLog restored;
    restored.load(in);
    EXPECT_TRUE(in.ok() && in.at_end());
    restored.merge(right);
    right.merge(left);
    for (const HyperLogLog* merged : {&restored, &right}) {
      EXPECT_EQ(merged->estimate(), all.estimate()) << n;
      EXPECT_EQ(merged->bytes(), all.bytes()) << n;
    }
  }
}

TEST(HyperLogLog, RefusesRegistersThatNoHashGives) {
  StateWriter out;
  out.count(257);
  for (int i = 0; i < 4096; ++i) out.u8(i == 77 ? 54 : 1);
  StateReader in({out.bytes().data(), out.bytes().size()});
  HyperLogLog().load(in);
  EXPECT_FALSE(in.ok());
}

}  // namespace
}  // namespace weir
