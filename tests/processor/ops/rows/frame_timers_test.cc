#include "processor/ops/rows/frame_timers.h"

#include <gtest/gtest.h>

namespace weir::processor {
namespace {

constexpr int64_t kNever = kNoWatermark;
using Taken = std::optional<int64_t>;

TEST(FrameTimers, RowsTakesWhatIsNewerThanTheLastRowBelowTheWatermark) {
  FrameTimers timers(-1);
  EXPECT_EQ(timers.take("a", 100, kNever), Taken(kNever));
  EXPECT_EQ(timers.take("a", 300, 50), Taken(kNever));
  EXPECT_EQ(timers.take("a", 100, 250), std::nullopt) << "a row of that time was given";
  EXPECT_EQ(timers.take("a", 200, 250), Taken(kNever)) << "late, but newer";
  EXPECT_EQ(timers.take("a", 150, 250), Taken(kNever)) << "the watermark has not moved since";
  EXPECT_EQ(timers.take("a", 200, 260), std::nullopt);
  EXPECT_EQ(timers.take("b", 1, 10000), Taken(kNever)) << "the first row of a key is never late";
}

TEST(FrameTimers, RangeForgetsASilentKey) {
  for (bool restart : {false, true}) {
    FrameTimers timers(100);
    EXPECT_EQ(timers.take("a", 1000, kNever), Taken(kNever));  // cleared at 1151
    EXPECT_EQ(timers.take("a", 1040, kNever), Taken(kNever));  // early enough for that
    EXPECT_EQ(timers.take("a", 1030, 1150), std::nullopt);
    if (restart) {
      StateWriter out;
      timers.save(out);
      StateReader in(out.bytes());
      timers = FrameTimers(100);
      ASSERT_TRUE(timers.load(in) && in.at_end());
    }
    EXPECT_EQ(timers.take("a", 10, 1151), Taken(1151)) << "any row counts, and those before it do not";
    timers.forget(2000);
    StateWriter out;
    timers.save(out);
    EXPECT_EQ(out.bytes().size(), 1u) << "nothing is kept for a silent key";
  }
}

TEST(FrameTimers, RangeRemembersWhenItForgotAKey) {
  FrameTimers timers(100);
  timers.take("a", 1000, kNever);
  timers.forget(1160);
  EXPECT_EQ(timers.take("a", 1100, 1160), Taken(1151)) << "the row before may still be in the frame";
}

TEST(FrameTimers, RangePutsClearingOffWhileRowsCome) {
  FrameTimers timers(100);
  timers.take("a", 1000, kNever);  // 1151
  timers.take("a", 1100, kNever);  // 1251
  EXPECT_EQ(timers.take("a", 1120, 1160), std::nullopt) << "the old timer has gone off at 1151";
  EXPECT_EQ(timers.take("a", 1155, 1160), Taken(kNever));
}

}  // namespace
}  // namespace weir::processor
