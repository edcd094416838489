#include "base/util/memory_budget.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir {
namespace {

constexpr int64_t kMebibyte = 1 << 20;

PartBytes usual_caps() {
  using enum MemoryPart;
  PartBytes caps;
  caps[requests] = caps[peer_responses] = caps[samples] = 256 * kMebibyte;
  caps[responses] = 1024 * kMebibyte;
  caps[job_reads] = MemoryBudget::kUnlimited;
  caps[tail_cache] = 64 * kMebibyte;
  caps[log_reads] = 16 * kMebibyte;
  return caps;
}

TEST(MemoryBudget, ALargeNodeIsLimitedByItsCapsAlone) {
  for (const int64_t figure : {8192 * kMebibyte, MemoryBudget::kUnlimited, INT64_MAX}) {
    const PartBytes limits = MemoryBudget(figure, usual_caps()).limits(1024 * kMebibyte);
    for (const MemoryPart part : kMemoryParts)
      if (part != MemoryPart::job_reads) {
        EXPECT_EQ(limits[part], usual_caps()[part]) << memory_part_name(part);
      }
  }
}

TEST(MemoryBudget, CachesGiveWayBeforeRequests) {
  const MemoryBudget budget(256 * kMebibyte, usual_caps());
  EXPECT_EQ(budget.limits(56 * kMebibyte)[MemoryPart::requests], 32 * kMebibyte);
  EXPECT_LT(budget.limits(56 * kMebibyte)[MemoryPart::tail_cache], budget.limits()[MemoryPart::tail_cache] / 2);
  EXPECT_LT(budget.limits(160 * kMebibyte)[MemoryPart::requests], 16 * kMebibyte);
  EXPECT_EQ(budget.limits(300 * kMebibyte)[MemoryPart::requests], 2 * kMebibyte);
}

TEST(MemoryBudget, APartDoesNotTakeItsOwnRoomAway) {
  const MemoryBudget budget(256 * kMebibyte, usual_caps());
  PartBytes used;
  used[MemoryPart::tail_cache] = 20 * kMebibyte;
  EXPECT_EQ(budget.limits(30 * kMebibyte, used).sum(), budget.limits(10 * kMebibyte).sum());
}

/// Every part fills its limit, some of them unseen, while a job grows and shrinks. Once the parts have followed, the
/// process fits wherever the job and the floors do.
TEST(MemoryBudget, ANodeUnderAnyLoadSettlesWithinItsFigure) {
  for (uint64_t seed = 0; seed < 500; ++seed) {
    SplitMix64 random(seed);
    const auto up_to = [&](int64_t most) {
      return static_cast<int64_t>(random.below(static_cast<uint64_t>(most) + 1));
    };
    const int64_t figure = 16 * kMebibyte + up_to(kMebibyte << up_to(18));
    PartBytes caps;
    for (const MemoryPart part : kMemoryParts) caps[part] = kMebibyte + up_to(kMebibyte << up_to(12));
    const MemoryBudget budget(figure, caps);
    const int64_t floors = budget.limits(figure).sum();
    PartBytes held;
    for (int change = 0; change < 20; ++change) {
      const int64_t job = up_to(budget.usable() - floors);
      for (int look = 0; look < 30; ++look) {
        PartBytes seen = held;
        seen[MemoryPart::job_reads] = seen[MemoryPart::samples] = 0;
        budget.check_invariants(job + held.sum(), seen);
        const PartBytes more_left = budget.limits(job + held.sum() - kMebibyte, seen);
        held = budget.limits(job + held.sum(), seen);
        for (const MemoryPart part : kMemoryParts) ASSERT_GE(more_left[part], held[part]) << "seed " << seed;
        ASSERT_LE(job + held.sum(), budget.usable()) << "seed " << seed;
      }
    }
  }
}

}  // namespace
}  // namespace weir
