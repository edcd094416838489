#include "processor/expr/decimal.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "base/util/rng.h"

namespace weir::processor {
namespace {

std::string decimal_text(std::optional<Int128> value, Type type) {
  std::string out = value ? "" : "NULL";
  if (value) append_decimal(out, *value, type.scale);
  return out;
}

Int128 with_zeros(Int128 value, int zeros) {
  for (; zeros > 0; --zeros) value *= 10;
  return value;
}

// Zeros behind the point change no value, but take the computation from 128 bits to the wide integers.
TEST(Decimal, SmallOperandsGiveWhatWideOnesGive) {
  SplitMix64 random(7);
  auto draw = [&random](Type& type) {
    type = {TypeKind::decimal, 1 + static_cast<int>(random.below(18)), 0};
    type.scale = static_cast<int>(random.below(static_cast<uint64_t>(type.precision) + 1));
    const auto limit = static_cast<uint64_t>(with_zeros(1, type.precision));
    const Int128 value = limit / 10 + random.below(limit - limit / 10);
    return random.chance(1, 2) ? -value : value;
  };
  for (int round = 0; round < 2000; ++round) {
    Type left;
    Type right;
    const Int128 a = draw(left);
    const Int128 b = draw(right);
    const int zeros = kDecimalDigitsMax - left.precision;
    for (const char op : {'+', '-', '*', '/'}) {
      Type to = decimal_result(op, left, right);
      if (random.chance(1, 2)) {
        to.scale /= 2;
        to.precision = std::max(to.scale + 1, to.precision / 2);
      }
      ASSERT_EQ(decimal_text(decimal_compute(op, a, left.scale, b, right.scale, to), to),
                decimal_text(decimal_compute(op, with_zeros(a, zeros), left.scale + zeros, b, right.scale, to), to))
          << decimal_text(a, left) << op << decimal_text(b, right);
    }
  }
}

TEST(Decimal, RescalingRoundsHalfUpAndOverflowsToNull) {
  const Type type{TypeKind::decimal, 3, 1};
  EXPECT_EQ(decimal_text(rescale(125, 2, type), type), "1.3");
  EXPECT_EQ(decimal_text(rescale(-125, 2, type), type), "-1.3");
  EXPECT_EQ(decimal_text(rescale(-124, 2, type), type), "-1.2");
  EXPECT_EQ(decimal_text(rescale(9995, 2, type), type), "NULL");
  EXPECT_EQ(decimal_text(rescale(99, 0, type), type), "99.0");
  EXPECT_EQ(decimal_text(rescale(-100, 0, type), type), "NULL");
}

}  // namespace
}  // namespace weir::processor
