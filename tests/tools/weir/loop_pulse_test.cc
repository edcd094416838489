#include "tools/weir/loop_pulse.h"

#include <gtest/gtest.h>

namespace weir::main {
namespace {

using Verdict = LoopPulse::Verdict;
constexpr MonoTime kStart{1'000'000'000'000};

TEST(LoopPulse, ALoopThatDoesNotTurnHasStoppedUntilItTurns) {
  LoopPulse pulse(1500ms, 500ms);
  EXPECT_EQ(pulse.step(7, kStart), Verdict::turning);
  EXPECT_EQ(pulse.step(7, kStart + 500ms), Verdict::turning);
  EXPECT_EQ(pulse.step(8, kStart + 1000ms), Verdict::turning);
  EXPECT_EQ(pulse.step(8, kStart + 1500ms), Verdict::turning);
  EXPECT_EQ(pulse.step(8, kStart + 2000ms), Verdict::turning);
  EXPECT_EQ(pulse.step(8, kStart + 2500ms), Verdict::stopped);
  EXPECT_EQ(pulse.step(8, kStart + 3000ms), Verdict::still_stopped);
  EXPECT_EQ(pulse.silent(kStart + 3000ms), 2000ms);
  EXPECT_EQ(pulse.step(9, kStart + 3500ms), Verdict::back);
  EXPECT_EQ(pulse.step(9, kStart + 4000ms), Verdict::turning);
}

TEST(LoopPulse, AProcessThatStoodStillAsAWholeBlamesNoLoop) {
  LoopPulse pulse(1500ms, 500ms);
  EXPECT_EQ(pulse.step(7, kStart), Verdict::turning);
  EXPECT_EQ(pulse.step(7, kStart + 60s), Verdict::turning);
  EXPECT_EQ(pulse.step(7, kStart + 61s), Verdict::turning);
  EXPECT_EQ(pulse.step(7, kStart + 61500ms), Verdict::stopped);
}

/// The number of looks, one a second, after which the loop counts as stuck; 0 if an hour of them is not enough.
int looks_until_stuck(bool runnable, Duration cpu_time_per_look) {
  LoopStall stall;
  for (int looks = 1; looks <= 3600; ++looks) {
    stall.add(1s, runnable, 900s + cpu_time_per_look * looks);
    if (stall.is_stuck()) return looks;
  }
  return 0;
}

TEST(LoopStall, ABlockedOrSpinningLoopIsStuckAtTheLimit) {
  EXPECT_EQ(looks_until_stuck(false, 0s), 20);
  EXPECT_EQ(looks_until_stuck(true, 1s), 20);
}

TEST(LoopStall, WaitingForAProcessorDoesNotCount) {
  EXPECT_EQ(looks_until_stuck(true, 0s), 0);
  EXPECT_EQ(looks_until_stuck(true, 100ms), 191);
}

}  // namespace
}  // namespace weir::main
