#include "log/set/disk_space.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir::log {
namespace {

TEST(DiskSpace, IsNearlyFullWellAboveItsFloor) {
  constexpr uint64_t kGiB = 1 << 30;
  for (const auto& [total, spare] :
       {std::pair{kGiB, kGiB / 2}, {5 * kGiB, kGiB}, {40 * kGiB, 4 * kGiB}, {900 * kGiB, 8 * kGiB}}) {
    DiskSpace space(100);
    space.set_total(total);
    space.measured(100 + spare);
    EXPECT_FALSE(space.is_nearly_full()) << total;
    space.measured(99 + spare);
    EXPECT_TRUE(space.is_nearly_full()) << total;
  }
}

TEST(DiskSpace, RefusesByItsStateAndTellsEachChangeOnce) {
  using Need = LogHost::Need;
  for (uint64_t seed = 0; seed < 50; ++seed) {
    SplitMix64 random(seed);
    DiskSpace space(100);
    bool low = false, full = false;
    for (int step = 0; step < 200; ++step) {
      const bool was_short = low || full;
      DiskSpace::Change change;
      if (const uint64_t event = random.below(4); event == 0) {
        change = space.write_refused();
        EXPECT_EQ(change.became_full, !std::exchange(full, true));
      } else if (event == 1) {
        change = space.reserve_restored();
        full = false;
      } else {
        const uint64_t free = random.below(300);
        change = space.measured(free);
        EXPECT_EQ(change.became_low, !std::exchange(low, free < 100) && free < 100);
        EXPECT_EQ(space.spare_bytes(), low ? 0 : free - 100);
      }
      EXPECT_EQ(change.of_state, was_short != (low || full));
      EXPECT_EQ(change.accepts_again, was_short && !low && !full);
      EXPECT_EQ(space.refusal(Need::data) == ErrorCode::no_space, low || full);
      EXPECT_EQ(space.refusal(Need::system) == ErrorCode::no_space, full);
      EXPECT_EQ(space.refusal(Need::raft), ErrorCode::none);
      ASSERT_EQ(space.check_invariants(), "");
    }
    EXPECT_TRUE(space.failed().of_state);
    EXPECT_FALSE(space.measured(1000).accepts_again);
    EXPECT_EQ(space.refusal(Need::raft), ErrorCode::kafka_storage_error);
  }
}

}  // namespace
}  // namespace weir::log
