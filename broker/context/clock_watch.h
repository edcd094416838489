#pragma once
#include <map>

#include "base/util/lifetime.h"
#include "broker/context/services.h"

namespace weir::broker {

/// Asks the other nodes for the time, and keeps the node's clock (base/cluster/node_clock.h) up to date.
class ClockWatch {
 public:
  explicit ClockWatch(Services& node) : node_(node) {}
  /// Call it about every second.
  void tick();

 private:
  void ask(BrokerId other);

  Services& node_;
  std::map<BrokerId, MonoTime> next_request_;
  bool was_in_doubt_ = false;
  Lifetime lifetime_;
};

/// How far `theirs_ms`, which another node read during the last `waited`, is at least ahead of this machine's clock.
int64_t clock_ahead_ms(io::Runtime& runtime, WallMillis theirs_ms, Duration waited);

/// If the clock has stepped lately: what happened, and what the node does about it.
std::optional<std::string> clock_step_text(const NodeClock& clock);

}  // namespace weir::broker
