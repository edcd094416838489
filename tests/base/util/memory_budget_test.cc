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

TEST(MemoryBudget, SpareRecordsGetWhatIsUnusedAndGiveWayFirst) {
  constexpr MemoryPart kSpare = MemoryPart::spare_records;
  PartBytes caps = usual_caps(), used;
  caps[kSpare] = MemoryBudget::kUnlimited;
  const MemoryBudget budget(2048 * kMebibyte, caps);
  const auto limits = [&](int64_t others_mib, int64_t offered_mib) {
    return budget.limits(others_mib * kMebibyte + used[kSpare], used, offered_mib * kMebibyte);
  };
  EXPECT_EQ(limits(100, 0)[kSpare], 0) << "a node without a figure";
  EXPECT_EQ(limits(100, 8000)[kSpare], 1024 * kMebibyte);
  const int64_t responses = limits(100, 8000)[MemoryPart::responses], tail = limits(100, 8000)[MemoryPart::tail_cache];
  used[kSpare] = 1024 * kMebibyte;
  EXPECT_EQ(limits(100, 8000)[kSpare], 1024 * kMebibyte);
  EXPECT_EQ(limits(100, 8000)[MemoryPart::responses], responses);
  EXPECT_EQ(limits(100, 8000)[MemoryPart::tail_cache], tail);
  EXPECT_EQ(limits(1000, 8000)[kSpare], (1984 - 512 - 1000) * kMebibyte) << "a job has grown";
  EXPECT_EQ(limits(1500, 8000)[kSpare], 0);
  EXPECT_EQ(limits(100, 112)[kSpare], 624 * kMebibyte) << "another program has grown";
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
        budget.check_invariants(job + held.sum(), seen, up_to(2 * figure));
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
