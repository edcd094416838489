#include "tools/admin/manage/moves/spread.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <bit>
#include <map>

#include "base/util/rng.h"

namespace weir::manage::moves {
namespace {

struct SpreadCase {
  std::vector<size_t> racks;
  std::vector<Demand> demands;
  using Chosen = std::vector<std::vector<size_t>>;
  using Score = std::array<int, 5>;  // the goals, in their order

  Score score(const Chosen& chosen) const {
    Score sum{};
    std::map<std::array<size_t, 3>, int> counts;
    const auto count = [&](size_t goal, size_t of, size_t on) { sum[goal] += 2 * counts[{goal, of, on}]++ + 1; };
    for (size_t d = 0; d < demands.size(); ++d) {
      const Demand& demand = demands[d];
      for (const auto* part : {&demand.fixed, &chosen[d]}) {
        for (const size_t node : *part) {
          count(0, d, racks[node]);
          count(1, 0, node);
          if (demand.sole_replica) count(2, 0, node);
          count(3, demand.topic, node);
        }
      }
      for (const size_t node : chosen[d]) sum[4] += std::ranges::count(demand.held, node) > 0 ? 0 : demand.price;
    }
    return sum;
  }

  /// Tries every choice for the demands after those in `chosen`.
  Score best(Chosen chosen = {}) const {
    if (chosen.size() == demands.size()) return score(chosen);
    const Demand& demand = demands[chosen.size()];
    chosen.emplace_back();
    Score least{INT32_MAX};
    for (unsigned subset = 0; subset < 1U << demand.open.size(); ++subset) {
      if (static_cast<size_t>(std::popcount(subset)) != demand.count) continue;
      chosen.back().clear();
      for (size_t i = 0; i < demand.open.size(); ++i)
        if (subset >> i & 1) chosen.back().push_back(demand.open[i]);
      least = std::min(least, best(chosen));
    }
    return least;
  }
};

SpreadCase random_spread_case(SplitMix64 random) {
  SpreadCase c;
  const size_t racks = 1 + random.below(3);
  for (size_t n = 3 + random.below(2); n > 0; --n) c.racks.push_back(random.below(racks));
  for (size_t d = 0; d < 6; ++d) {
    const size_t topic = random.below(3);
    Demand demand{.topic = topic, .sole_replica = topic == 0, .price = 1 + static_cast<int>(random.below(2))};
    for (size_t node = 0; node < c.racks.size(); ++node)
      if (!random.chance(1, 6)) (random.chance(1, 6) ? demand.fixed : demand.open).push_back(node);
    demand.count = std::min(1 + topic, demand.open.size());
    for (const size_t node : demand.open)
      if (demand.held.size() < demand.count && random.chance(2, 3)) demand.held.push_back(node);
    c.demands.push_back(demand);
  }
  return c;
}

TEST(Spread, IsAsGoodAsTryingEverything) {
  for (uint64_t seed = 0; seed < 150; ++seed) {
    const SpreadCase c = random_spread_case(SplitMix64(seed));
    const auto chosen = spread(c.racks, c.demands);
    for (size_t d = 0; d < chosen.size(); ++d) {
      ASSERT_EQ(chosen[d].size(), c.demands[d].count) << seed;
      ASSERT_TRUE(std::ranges::includes(c.demands[d].open, chosen[d])) << seed;
    }
    EXPECT_EQ(c.score(chosen), c.best()) << seed;
  }
}

}  // namespace
}  // namespace weir::manage::moves
