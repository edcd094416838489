#include "base/io/leeway.h"

#include <gtest/gtest.h>

namespace weir::io {
namespace {

class LeewayTest : public ::testing::Test {
 protected:
  void SetUp() override { run(1s); }
  void run(Duration length) { leeway.on_turn(now = now + length, MonoTime::max()); }
  void hold_up(Duration length) {
    leeway.on_turn(now + length, now);
    now = now + length;
  }

  Leeway leeway;
  MonoTime now;
};

TEST_F(LeewayTest, APauseCountsOnlyForTheWaitsThatItInterrupts) {
  for (int drill = 0; drill < 10; ++drill) {
    const MonoTime since = now;
    run(300ms);
    hold_up(5s);
    hold_up(150ms);  // catching up
    EXPECT_EQ(leeway.deadline(since, 1s), now + 700ms);
    EXPECT_EQ(leeway.deadline(now, 1s), now + 1s);
    run(700ms);
  }
  EXPECT_EQ(leeway.starved_for(), 0s);
  EXPECT_EQ(leeway.held_up(), 51'500ms);
}

TEST_F(LeewayTest, RepeatedHoldUpsStretchTheLimitsForAWhile) {
  for (int i = 0; i < 12; ++i) {
    run(400ms);
    hold_up(600ms);
  }
  EXPECT_EQ(leeway.stretch(1s), 4s);
  EXPECT_EQ(leeway.stretch(10s), 30s);
  EXPECT_EQ(leeway.starved_for(), 10s);
  run(30s);
  EXPECT_EQ(leeway.factor(), 2);
  EXPECT_EQ(leeway.starved_for(), 0s);
  run(30s);
  EXPECT_EQ(leeway.factor(), 1);
}

TEST_F(LeewayTest, AWaitEndsEvenIfEveryTurnIsLate) {
  const MonoTime since = now;
  for (int i = 0; i < 12; ++i) hold_up(5s);
  EXPECT_EQ(leeway.factor(), Leeway::kFactorMax);
  EXPECT_LT(leeway.deadline(since, 1s), now);
}

TEST_F(LeewayTest, HastyVerdictsDoubleTheLimitsWhileTheyRepeat) {
  for (const int factor : {1, 1, 2, 4, 8, 16, 16}) {
    run(20s);
    for (int peer = 0; peer < 6; ++peer) leeway.on_hasty_verdict();
    EXPECT_EQ(leeway.factor(), factor);
  }
  run(210s);
  leeway.on_hasty_verdict();
  EXPECT_EQ(leeway.factor(), 1);
}

}  // namespace
}  // namespace weir::io
