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

}  // namespace
}  // namespace weir::main
