#pragma once
#include <cstdint>
#include <map>
#include <string>

namespace weir::processor::monitor {

/// What /metrics tells about alerts.
struct AlertFigures {
  bool evaluates = false;  // whether this node does; others tell nothing
  int64_t firing = 0, pending = 0, broken_rules = 0;
  struct Notifications {
    int64_t delivered = 0, failed = 0;
  };
  std::map<std::string, Notifications> notifications;  // by receiver, since the start of the process
};

}  // namespace weir::processor::monitor
