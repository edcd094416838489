#pragma once
#include <algorithm>

#include "base/util/types.h"

namespace weir::replication {

/// How long a sign of life may wait in a link's queue. Queues that hold more are a fault of the network.
inline constexpr Duration kLinkQueueMax = 2s;

/// How long a peer may be silent before it counts as stopped: kTimes the longest recent pause, clamped to [least,
/// most], or `most` until enough pauses were seen. A frozen node is detected quickly on a quiet machine, and nodes that
/// stall now and then get more time. Pure.
class SilenceLimit {
 public:
  SilenceLimit() = default;
  SilenceLimit(Duration least, Duration most) : least_(least), most_(most) {}

  /// The peer sent one of its messages, which are due at regular intervals.
  void heard(MonoTime now) {
    if (heard_before_) note(now - last_, now);
    heard_before_ = true;
    last_ = now;
  }
  /// The silence since its last message is not the peer's fault and does not count as a pause.
  void forgive(MonoTime now) { last_ = std::max(last_, now); }
  /// Whether replication traffic that arrives from the peer now stands in for its message, which may be queued behind
  /// that traffic. It does not before the message is late, so it never delays the verdict on a peer that freezes.
  bool may_be_queued(MonoTime now) const { return now > last_ + limit() / kTimes && now <= last_ + kLinkQueueMax; }

  Duration limit() const {
    return pauses_ < kLearned ? most_ : std::clamp(std::max(worst_, worst_before_) * kTimes, least_, most_);
  }

 private:
  static constexpr int kTimes = 3;
  static constexpr int kLearned = 10;                 // pauses to observe before the limit adapts to them
  static constexpr Duration kMemory{60'000'000'000};  // a pause is remembered for one to two of these periods

  void note(Duration pause, MonoTime now) {
    pauses_ = std::min(pauses_ + 1, kLearned);
    if (now >= turn_) {
      worst_before_ = now < turn_ + kMemory ? worst_ : Duration{0};
      worst_ = Duration{0};
      turn_ = now + kMemory;
    }
    worst_ = std::max(worst_, pause);
  }

  Duration least_{0}, most_{0};
  bool heard_before_ = false;
  MonoTime last_;
  MonoTime turn_;
  Duration worst_{0}, worst_before_{0};
  int pauses_ = 0;
};

}  // namespace weir::replication
