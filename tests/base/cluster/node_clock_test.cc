#include "base/cluster/node_clock.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/util/rng.h"

namespace weir {
namespace {

constexpr int64_t kDayMs = 86'400'000;

/// A machine whose clock is `error_ms` off, and the clocks of the other nodes.
struct ClockScene {
  explicit ClockScene(int64_t error = 0, bool has_peers = false) : error_ms(error) { clock.start(has_peers); }
  WallMillis truth() const { return 1'800'000'000'000 + steady_ms; }
  int64_t off_ms() const { return clock.without_lead(clock.now()) - truth(); }
  int64_t stamp_off_ms() const { return clock.now() - truth(); }
  int64_t sure_off_ms() const { return stamp_off_ms() - clock.doubt_ms() - clock.margin_ms(); }
  void pass(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      steady_ms += 1000;
      for (const auto& [id, error] : others) clock.hear(id, truth() + error - clock.own_ms());
      clock.tick();
    }
  }

  int64_t steady_ms = 5000, error_ms;
  std::map<BrokerId, int64_t> others;
  NodeClock clock{[this] { return NodeClock::Reading{truth() + error_ms, steady_ms}; }};
};

TEST(NodeClock, OnlyStampsFollowAStepThatIsTakenBack) {
  for (const int64_t step : {kDayMs, -kDayMs, int64_t{6000}}) {
    ClockScene s;
    s.error_ms = step;
    EXPECT_EQ(s.off_ms(), 0) << "even before the next tick";
    EXPECT_EQ(s.stamp_off_ms(), std::max<int64_t>(step, 0));
    EXPECT_EQ(s.sure_off_ms(), 0);
    s.pass(29);
    EXPECT_EQ(s.off_ms(), 0);
    EXPECT_EQ(s.clock.recent_step_ms(), step);
    s.error_ms = 0;
    s.pass(1);
    EXPECT_EQ(s.sure_off_ms(), 0);
    EXPECT_EQ(s.stamp_off_ms(), 0);
    EXPECT_EQ(s.clock.recent_step_ms(), 0);
    EXPECT_EQ(s.clock.has_just_jumped(), step > 0);
  }
}

TEST(NodeClock, FollowsAStepThatLastsAndThenTrustsIt) {
  ClockScene s;
  s.error_ms = kDayMs;
  s.pass(31);
  EXPECT_EQ(s.off_ms(), kDayMs);
  EXPECT_TRUE(s.clock.has_just_jumped());
  s.pass(59);
  EXPECT_EQ(s.sure_off_ms(), 0);
  EXPECT_EQ(s.clock.recent_step_ms(), kDayMs);
  s.pass(1);
  EXPECT_EQ(s.sure_off_ms(), kDayMs);
  EXPECT_EQ(s.clock.recent_step_ms(), 0);
  EXPECT_FALSE(s.clock.has_just_jumped());
}

TEST(NodeClock, TakesSmallStepsAndDriftAsTheyCome) {
  ClockScene s;
  for (int i = 0; i < 10; ++i) {
    s.error_ms += 2000;
    s.pass(1);
    EXPECT_EQ(s.sure_off_ms(), s.error_ms);
  }
}

TEST(NodeClock, StopsTrustingAtOnceWhenTheClockIsSetBack) {
  ClockScene s(kDayMs);
  s.error_ms = 0;
  s.pass(1);
  EXPECT_EQ(s.sure_off_ms(), 0);
  s.pass(30);
  EXPECT_EQ(s.off_ms(), 0);
}

TEST(NodeClock, TakesTheTimeOfMostNodes) {
  for (const int64_t error : {kDayMs, -kDayMs}) {
    ClockScene s(error, true);
    EXPECT_EQ(s.clock.doubt_ms(), s.clock.now());
    s.others = {{2, 0}, {3, 0}};
    s.pass(101);
    EXPECT_EQ(s.off_ms(), 0);
    EXPECT_EQ(s.sure_off_ms(), 0) << "retention goes on";
    EXPECT_EQ(s.clock.own_ms() - s.truth(), error);
    s.others.clear();
    s.pass(600);
    EXPECT_EQ(s.off_ms(), 0) << "the others are down";
  }
}

TEST(NodeClock, TrustsTheEarlierOfTwoClocks) {
  ClockScene s(kDayMs, true);
  s.others = {{2, 0}};
  s.pass(600);
  EXPECT_EQ(s.off_ms(), kDayMs);
  EXPECT_EQ(s.sure_off_ms(), 0);
  EXPECT_FALSE(s.clock.has_just_jumped());
}

TEST(NodeClock, NothingExpiresEarlyByASmallError) {
  ClockScene s(3000, true);
  s.others = {{2, 0}, {3, 0}};
  s.pass(5);
  EXPECT_EQ(s.off_ms(), 3000) << "too little to be outvoted";
  EXPECT_EQ(s.clock.doubt_ms(), 0);
  EXPECT_EQ(s.sure_off_ms(), 0);
}

TEST(NodeClock, AnOutvotedClockAllowsForSlowMeasurements) {
  ClockScene s(kDayMs, true);
  for (int second = 0; second < 200; ++second) {
    const int64_t late_ms = second % 50 < 25 ? 500 : 0;
    for (const BrokerId id : {2, 3}) s.clock.hear(id, s.truth() + late_ms - s.clock.own_ms(), 0, late_ms);
    s.pass(1);
    ASSERT_LE(s.sure_off_ms(), 0) << second;
  }
  EXPECT_EQ(s.sure_off_ms(), 0);
}

TEST(NodeClock, DoesNotWaverAtTheLimit) {
  ClockScene s(NodeClock::kStepMs, true);
  for (int i = 0; i < 100; ++i) {
    const int64_t noise = i % 2 == 0 ? 0 : 300;
    s.others = {{2, noise}, {3, noise}};
    s.pass(1);
    EXPECT_EQ(s.off_ms(), 0);
  }
  EXPECT_FALSE(s.clock.has_just_jumped());
}

TEST(NodeClock, DoubtsALongBreakAtFirst) {
  ClockScene s(30 * kDayMs);
  s.clock.recall(s.clock.now() - 60'000);
  EXPECT_EQ(s.clock.doubt_ms(), 0);
  s.clock.recall(s.truth());
  s.pass(59);
  EXPECT_EQ(s.sure_off_ms(), 0);
  s.pass(1);
  EXPECT_EQ(s.clock.doubt_ms(), 0);
}

TEST(NodeClock, NeverTrustsATimeThatWasWrongForLessThanAMinuteAndAHalf) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    SplitMix64 random(seed);
    ClockScene s;
    for (int episode = 0; episode < 5; ++episode) {
      for (uint64_t left = 1 + random.below(89); left > 0; --left) {
        if (s.error_ms == 0 || random.chance(1, 40))
          s.error_ms = static_cast<int64_t>(random.below(2000)) * kDayMs - 1000 * kDayMs + 9000;
        s.pass(1);
        ASSERT_LE(s.sure_off_ms(), 0) << "seed " << seed;
      }
      s.error_ms = 0;
      for (int second = 0; second < 92; ++second) {
        s.pass(1);
        ASSERT_LE(s.sure_off_ms(), 0) << "seed " << seed;
      }
      ASSERT_EQ(s.sure_off_ms(), 0) << "seed " << seed;
    }
  }
}

/// Machines whose nodes ask each other for the time every second. The model knows the true time.
class ClockModel {
 public:
  /// Deliberate bugs: each uses one of the three times for another.
  enum class Mistake : uint8_t { none, stamps_wait, windows_hurry, deletions_hurry };

  ClockModel(uint64_t seed, Mistake mistake) : mistake_(mistake), random_(seed), errors_ms_(1 + random_.below(5)) {
    for (const int64_t& error_ms : errors_ms_) {
      clocks_.emplace_back([this, &error_ms] { return NodeClock::Reading{truth() + error_ms, steady_ms_}; });
      clocks_.back().start(errors_ms_.size() > 1);
    }
    pass(2, {.stamps_right = true, .lasting_right = true});
  }

  void any_episode() {
    const uint64_t kind = random_.below(3);
    if (kind == 0) wake();
    if (kind == 1) err_briefly();
    if (kind == 2) err_on_a_minority();
    pass(140, {});
    for (const NodeClock& clock : clocks_) demand(clock.doubt_ms() == 0, "all doubt ends");
  }
  /// The first rule that was broken; empty if none.
  const std::string& broken() const { return broken_; }

 private:
  struct Promised {
    bool stamps_right = true, lasting_right = true;
  };
  WallMillis truth() const { return 1'800'000'000'000 + steady_ms_ + slept_ms_; }
  int64_t any_step() { return int64_t{6000} << random_.below(22); }
  int64_t any_error() { return random_.chance(1, 2) ? any_step() : -any_step(); }

  /// All machines have slept, and their wall clocks are set right.
  void wake() {
    const WallMillis before = truth();
    slept_ms_ += any_step();
    for (const NodeClock& clock : clocks_) {
      demand(clock.now() - clock.doubt_ms() == before, "nothing is deleted by a new time");
      demand(clocks_.size() > 2 || clock.now() == truth(), "a node that cannot be outvoted does not wait");
    }
    pass(32, {.lasting_right = false});
  }
  /// If most clocks are ahead, nothing can tell that from waking.
  void err_briefly() {
    const size_t count = 1 + random_.below(clocks_.size());
    const int64_t error_ms = any_error();
    std::fill_n(errors_ms_.begin(), count, error_ms);
    pass(1 + random_.below(28), {.stamps_right = error_ms < 0 || 2 * count < clocks_.size()});
    std::ranges::fill(errors_ms_, 0);
  }
  void err_on_a_minority() {
    for (size_t i = 0; 2 * (i + 1) < clocks_.size(); ++i) errors_ms_[i] = any_error();
    pass(1 + random_.below(200), {});
    std::ranges::fill(errors_ms_, 0);
  }

  void pass(uint64_t seconds, Promised promised) {
    for (; seconds > 0; --seconds) {
      steady_ms_ += 1000;
      for (NodeClock& clock : clocks_) {
        BrokerId id = 0;
        for (const NodeClock& other : clocks_) {
          if (&other != &clock) clock.hear(id, other.own_ms() - clock.own_ms(), other.unfollowed_step_ms());
          ++id;
        }
        clock.tick();
        check(clock, promised);
      }
    }
  }
  void check(const NodeClock& clock, Promised promised) {
    const WallMillis best = clock.now(), lasting = clock.without_lead(best);
    const WallMillis stamp = mistake_ == Mistake::stamps_wait ? lasting : best;
    const WallMillis window = mistake_ == Mistake::windows_hurry ? best : lasting;
    const WallMillis deletion = mistake_ == Mistake::deletions_hurry ? best : best - clock.doubt_ms();
    demand(deletion <= truth(), "nothing is deleted early");
    demand(window <= truth(), "no window closes early");
    demand(stamp >= truth(), "no stamp is too early");
    demand(!promised.stamps_right || stamp == truth(), "stamps are right");
    demand(!promised.lasting_right || window == truth(), "windows close on time");
  }
  void demand(bool holds, const char* rule) {
    if (!holds && broken_.empty()) broken_ = rule;
  }

  const Mistake mistake_;
  std::string broken_;
  SplitMix64 random_;
  int64_t steady_ms_ = 5000, slept_ms_ = 0;
  std::vector<int64_t> errors_ms_;
  std::deque<NodeClock> clocks_;
};

std::set<std::string> broken_clock_rules(ClockModel::Mistake mistake, uint64_t seeds) {
  std::set<std::string> broken;
  for (uint64_t seed = 0; seed < seeds; ++seed) {
    ClockModel model(seed, mistake);
    for (int episode = 0; episode < 4; ++episode) model.any_episode();
    broken.insert(model.broken());
  }
  broken.erase("");
  return broken;
}

TEST(NodeClock, DoubtDelaysOnlyWhatCannotBeUndone) {
  EXPECT_EQ(broken_clock_rules(ClockModel::Mistake::none, 60), std::set<std::string>());
}

TEST(NodeClock, TheModelNoticesAWrongChoiceOfTime) {
  using enum ClockModel::Mistake;
  EXPECT_EQ(broken_clock_rules(stamps_wait, 12), std::set<std::string>{"no stamp is too early"});
  EXPECT_EQ(broken_clock_rules(windows_hurry, 12), std::set<std::string>{"no window closes early"});
  EXPECT_EQ(broken_clock_rules(deletions_hurry, 12), std::set<std::string>{"nothing is deleted early"});
}

}  // namespace
}  // namespace weir
