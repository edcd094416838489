#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/views/problems.h"
#include "base/views/views.h"

namespace weir::broker {

/// Turns one diagnosis after another into events: incidents that begin, get worse and end, and alerts. What is open
/// follows from the history itself, so the next controller goes on where the last one stopped. Pure.
class IncidentEvents {
 public:
  /// An incident must last this long, and be over for this long, to count. So a failover makes no event.
  static constexpr int64_t kLastsMs = 4000;

  /// Call it for each event of the history, in order.
  void replay(const service::EventView& event, WallMillis now);
  /// The events that the history lacks.
  std::vector<service::EventView> missing(const service::DiagnosisView& diagnosis, WallMillis now);

 private:
  using Key = std::pair<service::EventKind, std::string>;
  struct Known {
    service::EventView last;
    WallMillis gone_ms = 0;  // since when the diagnosis has lacked it
  };
  std::map<Key, Known> known_;
};

}  // namespace weir::broker
