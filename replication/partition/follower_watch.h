#pragma once
#include <map>
#include <set>
#include <vector>

#include "base/io/leeway.h"
#include "base/util/types.h"
#include "replication/silence.h"

namespace weir::replication {

/// Detects follower nodes that have stopped fetching from this node. A follower always has a fetch pending here, or
/// sends the next one soon after a response: silence counts from the last response, and its limit follows recent pauses
/// (SilenceLimit). Without leeway it is at most 1.5 s: producers wait that long, and a follower that gets no responses
/// sends a new fetch every 2 s, so that a higher limit would never be reached. Pure.
class FollowerWatch {
 public:
  /// `lag_max` caps every limit: after that time a follower leaves the ISR because it lags.
  explicit FollowerWatch(Duration lag_max, const io::Leeway& leeway = io::Leeway::none())
      : lag_max_(lag_max), leeway_(leeway) {}

  /// A fetch from `follower` arrived. Returns true if it had been silent.
  bool asked(BrokerId follower, MonoTime now);
  /// One of its fetches was answered. Ignored if asked() was not called for it.
  void answered(BrokerId follower, MonoTime now);
  /// Records have arrived from that node, and its next fetch may be queued behind them.
  void on_traffic(BrokerId follower, MonoTime now);
  /// This node now leads a partition that `follower` follows, so a first fetch is due.
  void expect(BrokerId follower, MonoTime now);
  /// The followers that fell silent since the last call.
  std::vector<BrokerId> fell_silent(MonoTime now);
  const std::set<BrokerId>& silent() const { return silent_; }
  /// When the next follower may count as silent; max: none can.
  MonoTime next_look() const;

 private:
  struct Contact {
    int open = 0;        // fetches without a response
    MonoTime idle_from;  // none open since
    SilenceLimit pauses;
  };
  Contact& contact(BrokerId follower);
  MonoTime silent_at(const Contact& c) const;

  Duration lag_max_;
  const io::Leeway& leeway_;
  std::map<BrokerId, Contact> contacts_;
  std::set<BrokerId> silent_;
};

}  // namespace weir::replication
