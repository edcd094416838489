#pragma once
#include <map>
#include <string>
#include <utility>

#include "processor/monitor/alert/alert.h"

namespace weir::processor::alert {

/// Divides the room for alerts, so that a storm leaves some to other names and to other senders. Against a new alert,
/// those of its sender count twice, and three times if they also have its name. A name alone thus gets a third of
/// kAlertsMax, and a sender half.
class AlertShares {
 public:
  static constexpr size_t kAlertsMax = 30'000;

  void add(const Alert& alert);
  /// Precondition: it was added.
  void remove(const Alert& alert);
  /// Errors: limit_reached.
  Status check_room(const Alert& alert) const;

 private:
  struct Sender {
    size_t count = 0;
    std::map<std::string, size_t> by_name;
  };
  size_t count_ = 0;
  std::map<std::string, Sender> senders_;
};

}  // namespace weir::processor::alert
