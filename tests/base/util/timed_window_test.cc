#include "base/util/timed_window.h"

#include <gtest/gtest.h>

#include <deque>

namespace weir {
namespace {

/// A queue of a fixed rate with a fixed delay behind it, and a sender that fills the window.
struct WindowedPath {
  static constexpr uint64_t kBytes = 50'000;
  struct Work {
    MonoTime began, ends;
    bool alone;
  };
  /// Returns the bytes per second.
  uint64_t run(Duration time) {
    uint64_t ended = 0;
    for (const MonoTime end = now + time; now < end; ended += kBytes) {
      while (window.under_way() < window.bytes()) {
        free_at = std::max(free_at, now) + Duration(kBytes * 1'000'000'000 / rate);
        under_way.push_back({now, free_at + delay, under_way.empty()});
        window.began(kBytes, now);
      }
      const Work work = under_way.front();
      under_way.pop_front();
      now = std::max(now, work.ends);
      took = now - work.began;
      window.measured(took, work.alone || (window.is_starved(now) && took > window.target()));
      window.ended(kBytes, work.began, now);
    }
    return ended / static_cast<uint64_t>(time / 1s);
  }

  uint64_t rate = 0;
  Duration delay{0};
  TimedWindow window{{100'000, 1'000'000, 1'000'000'000, 250ms, 350ms}};
  std::deque<Work> under_way{};
  MonoTime now{0}, free_at{0};
  Duration took{0};
};

TEST(TimedWindow, ReachesTheFullRateWithAShortQueue) {
  for (const uint64_t rate : {1'000'000, 25'000'000, 500'000'000}) {
    for (const Duration delay : {1ms, 100ms, 400ms}) {
      WindowedPath path{rate, delay};
      path.run(30s);  // behind a long delay, the window grows by a tenth for each round trip
      EXPECT_GE(path.run(5s), rate / 100 * 95) << rate << " " << delay / 1ms;
      EXPECT_LE(path.took, 400ms + 2 * delay) << rate << " " << delay / 1ms;
    }
  }
}

TEST(TimedWindow, FollowsARateThatFallsAndADelayThatRises) {
  WindowedPath path{100'000'000, 1ms};
  path.run(5s);
  path.rate = 5'000'000;
  path.run(10s);
  EXPECT_LE(path.took, 400ms);
  path.delay = 400ms;
  path.run(30s);
  EXPECT_GE(path.run(5s), 4'500'000u);
}

TEST(TimedWindow, StartsSmallAgainAfterAQuietTime) {
  WindowedPath path{100'000'000, 1ms};
  path.run(5s);
  ASSERT_GT(path.window.bytes(), 10'000'000u);
  path.window.ended(path.window.under_way(), path.now, path.now);
  path.window.began(100, path.now + 2s);
  EXPECT_EQ(path.window.bytes(), 1'000'000u);
}

}  // namespace
}  // namespace weir
