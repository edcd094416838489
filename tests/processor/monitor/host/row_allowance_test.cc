#include "processor/monitor/host/row_allowance.h"

#include <gtest/gtest.h>

namespace weir::processor::monitor {
namespace {

using namespace std::chrono_literals;

TEST(RowAllowance, ABurstPassesAndThenTheRate) {
  RowAllowance allowance;
  MonoTime now = MonoTime{} + 100s;
  EXPECT_TRUE(allowance.take(RowAllowance::kBurstRows - 1, now));
  EXPECT_FALSE(allowance.take(1, now));
  now = now + 1s;
  EXPECT_TRUE(allowance.take(RowAllowance::kRowsPerSecond - 1, now));
  EXPECT_FALSE(allowance.take(2 * RowAllowance::kRowsPerSecond, now));
  EXPECT_FALSE(allowance.take(0, now + 1s)) << "more was taken than there was";
  EXPECT_TRUE(allowance.take(0, now + 2s));
}

TEST(RowAllowance, SmallStepsAddUp) {
  RowAllowance allowance;
  MonoTime now = MonoTime{} + 100s;
  EXPECT_FALSE(allowance.take(RowAllowance::kBurstRows, now));
  for (int i = 0; i < 10'000; ++i) allowance.take(0, now = now + 100us);
  EXPECT_TRUE(allowance.take(RowAllowance::kRowsPerSecond - 1, now));
  EXPECT_FALSE(allowance.take(1, now));
}

TEST(RowAllowance, IsFullAgainAfterALongTimeAndNotMore) {
  RowAllowance allowance;
  MonoTime now = MonoTime{} + 100s;
  EXPECT_FALSE(allowance.take(RowAllowance::kBurstRows, now));
  now = now + std::chrono::hours(1000);
  EXPECT_TRUE(allowance.take(RowAllowance::kBurstRows - 1, now));
  EXPECT_FALSE(allowance.take(1, now));
}

}  // namespace
}  // namespace weir::processor::monitor
