#pragma once
#include <algorithm>
#include <vector>

#include "base/util/types.h"

namespace weir::broker {

/// The times of the refusals in one run, which decide whether the run lasts. It does once it has continued for
/// `patience`, and for more than 2.5 times its longest pause: so slow retries last, and two or three bursts do not. It
/// ends after twice that pause.
class RunTimes {
 public:
  static constexpr Duration kPauseMax = 70s;  // many senders try once a minute
  static constexpr Duration kQuietMin = 8s;

  void add(MonoTime now, Duration patience) {
    if (!is_open(now)) times_.clear();
    if (!times_.empty() && now - times_.back() < 1s) return;
    if (times_.size() == kTimesMax) times_.erase(times_.begin());
    times_.push_back(now);
    const bool lasted = lasts(now);
    Duration pause{0};
    for (size_t i = times_.size() - 1; i-- > 0;) {
      pause = std::max(pause, times_[i + 1] - times_[i]);
      if (now - times_[i] < std::max(patience, pause * 5 / 2)) continue;
      until_ = now + std::clamp(2 * pause, kQuietMin, kPauseMax);
      if (!lasted) since_ = times_[i];
    }
  }
  void end() { *this = {}; }

  bool lasts(MonoTime now) const { return !times_.empty() && now < until_; }
  /// Whether it lasts, or may yet turn out to.
  bool is_open(MonoTime now) const { return !times_.empty() && now - times_.back() <= kPauseMax; }
  /// Precondition: it lasts.
  MonoTime since() const { return since_; }
  size_t repeats() const { return times_.size(); }

 private:
  static constexpr size_t kTimesMax = 48;

  std::vector<MonoTime> times_;  // at least a second apart
  MonoTime since_, until_{INT64_MIN};
};

}  // namespace weir::broker
