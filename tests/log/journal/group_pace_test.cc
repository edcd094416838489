#include "log/journal/group_pace.h"

#include <gtest/gtest.h>

namespace weir::log {
namespace {

constexpr MonoTime kNow{1'000'000'000};

Duration gap_after(GroupPace& pace, MonoTime now, bool overlapped) {
  for (int i = 0; i < 100; ++i) {
    pace.began(now);
    pace.ended(now, overlapped);
  }
  return pace.due(100) - now;
}

TEST(GroupPace, AClientThatWaitsForEachAcknowledgementIsNeverDelayed) {
  GroupPace pace;
  pace.stalled(kNow);
  EXPECT_EQ(gap_after(pace, kNow, false), Duration{0});
}

TEST(GroupPace, OverlappingWritesAreSpacedOutAndMoreSoOnADiskThatStalls) {
  GroupPace pace;
  EXPECT_EQ(gap_after(pace, kNow, true), GroupPace::kGapMax);
  EXPECT_EQ(pace.due(GroupPace::kFullBytes), kNow);
  pace.stalled(kNow);
  EXPECT_EQ(gap_after(pace, kNow, true), GroupPace::kRationedGapMax);
  const MonoTime later = kNow + GroupPace::kRationedFor;
  EXPECT_EQ(gap_after(pace, later, true), GroupPace::kGapMax);
  EXPECT_EQ(gap_after(pace, later, false), Duration{0});
}

}  // namespace
}  // namespace weir::log
