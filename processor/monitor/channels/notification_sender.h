#pragma once
#include <functional>
#include <string>

#include "processor/monitor/channels/notification.h"

namespace weir::processor::monitor {

/// Delivers notifications to the outside world.
class NotificationSender {
 public:
  virtual ~NotificationSender() = default;
  /// Tries until the notification arrives or gives up. `done` is called on any thread: for failed attempts
  /// (Outcome::retrying), and once at the end, unless the notification is withdrawn. Its problem names no secret.
  virtual void send(processor::alert::Notification notification,
                    std::function<void(processor::alert::Outcome)> done) = 0;
  /// Makes no further attempts: another node sends these notifications now.
  virtual void withdraw_all() = 0;
  /// Uses the URLs again that their services no longer knew, because somebody has set up the receivers.
  virtual void forget_dead_urls() {}

  /// Called on the event loop when work for a receiver has crashed a thread or does not end. It has to write
  /// Notifier::disabled_record() without waiting for a service's thread, and to call `done` when that is committed.
  using Disable = std::function<void(const std::string& receiver, const std::string& why, std::function<void()> done)>;
  /// On the event loop, before the first send(). Null: nobody is told any more.
  void on_failure(Disable disable) { disable_ = std::move(disable); }

 protected:
  Disable disable_;
};

}  // namespace weir::processor::monitor
