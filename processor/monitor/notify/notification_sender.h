#pragma once
#include <functional>

#include "processor/monitor/alert/alert.h"

namespace weir::processor::monitor {

/// Delivers notifications to the outside world.
class NotificationSender {
 public:
  virtual ~NotificationSender() = default;
  /// Tries until the notification arrives or gives up. `done` is called once on any thread, but not for notifications
  /// that are withdrawn. Its problem names no secret.
  virtual void send(processor::alert::Notification notification,
                    std::function<void(processor::alert::Outcome)> done) = 0;
  /// Makes no further attempts: another node sends these notifications now.
  virtual void withdraw_all() = 0;
};

}  // namespace weir::processor::monitor
