#include "broker/diagnosis/health/slowness.h"

#include <gtest/gtest.h>

#include <functional>
#include <vector>

namespace weir::broker::health {
namespace {

using Seconds = std::vector<int64_t>;

/// The seconds at which the latency becomes high or ceases to be, with a sample every `step` seconds.
Seconds turns_of(const std::function<int64_t(int64_t)>& took_ms, int64_t step = 1, int64_t bytes = 0) {
  Slowness slowness(100);
  Seconds turns;
  for (int64_t s = 0; s < 300; ++s) {
    if (s % step == 0) slowness.add(s * 1000, took_ms(s), bytes);
    if (slowness.high_ms(s * 1000).has_value() == (turns.size() % 2 == 0)) turns.push_back(s);
  }
  return turns;
}

TEST(Slowness, BeginsAfterAWhileAndEndsSoon) {
  const auto spell = [](int64_t s) { return s >= 100 && s < 200 ? 1800 : 2; };
  EXPECT_EQ(turns_of(spell), (Seconds{115, 209}));
  EXPECT_EQ(turns_of(spell, 5), (Seconds{115, 205}));
  EXPECT_EQ(turns_of([](int64_t s) { return s >= 100 && s % 3 > 0 ? 400 : 2; }).size(), 1U);
}

TEST(Slowness, AStallHiccupsAndLoadDoNotCount) {
  EXPECT_EQ(turns_of([](int64_t s) { return s >= 100 && s < 112 ? (s - 99) * 1000 : 2; }), Seconds());
  EXPECT_EQ(turns_of([](int64_t s) { return s % 4 == 0 ? 900 : 2; }), Seconds());
  EXPECT_EQ(turns_of([](int64_t s) { return s < 100 ? 2 : 900; }, 1, 50'000'000), Seconds());
}

TEST(Slowness, RemembersItsPastAndForgetsWhatIsNoLongerMeasured) {
  Slowness slowness(100);
  for (int64_t s = 0; s < 100; ++s) slowness.add(s * 1000, s < 10 ? 3 : 700);
  EXPECT_EQ(slowness.usual_ms(), 3);
  EXPECT_EQ(slowness.high_ms(100'000), 700);
  EXPECT_EQ(slowness.high_ms(140'000), std::nullopt);
}

TEST(Slowness, BeginsAgainAfterItHasForgotten) {
  Slowness slowness(100);
  for (int64_t s = 0; s < 100; ++s) slowness.add(s * 1000, s < 10 ? 3 : 700);
  slowness.forget();
  EXPECT_EQ(slowness.high_ms(100'000), std::nullopt);
  for (int64_t s = 100; s < 110; ++s) slowness.add(s * 1000, 700);
  EXPECT_EQ(slowness.high_ms(110'000), std::nullopt);
  EXPECT_EQ(slowness.usual_ms(), 3);
}

}  // namespace
}  // namespace weir::broker::health
