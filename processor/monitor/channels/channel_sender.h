#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/service/node.h"
#include "base/service/service.h"
#include "base/util/lifetime.h"
#include "processor/monitor/channels/notification_sender.h"

namespace weir::processor::monitor {

/// Delivers notifications over HTTP and SMTP, to topics and to a program. Each attempt is built on a thread of its own,
/// in the name of its receiver (service::FaultScope), and each channel has its own limits, so a slow or broken receiver
/// delays no other. What may pass, like network errors and the HTTP statuses 429 and 5xx, is retried with growing
/// pauses. Lives on the event loop.
class ChannelSender final : public NotificationSender, public service::Service {
 public:
  explicit ChannelSender(service::Node& node);
  ~ChannelSender() override;
  /// Writes no more records.
  void stop(std::function<void()> done) override;
  /// Where people see the alerts.
  void set_external_url(std::string url);

  void send(processor::alert::Notification notification, std::function<void(processor::alert::Outcome)> done) override;
  void withdraw_all() override;
  void forget_dead_urls() override;

 private:
  struct Core;
  struct Lane;
  class Delivery;
  service::Node& node_;
  std::unique_ptr<Core> core_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
