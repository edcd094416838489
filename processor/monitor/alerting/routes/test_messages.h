#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/io/runtime.h"
#include "base/service/routes.h"
#include "base/util/lifetime.h"
#include "processor/monitor/channels/notification_sender.h"

namespace weir::processor::monitor {

inline constexpr const char* kMonitorNotifyPath = "/v1/monitors/notify";

/// The reply of that route.
struct TestedReceivers {
  struct Receiver {
    std::string service;
    bool delivered = false;
    std::string answer;
    template <class V>
    void fields(V& v) const {
      v.field("service", service).field("delivered", delivered).field("answer", answer);
    }
  };
  std::vector<Receiver> receivers;

  template <class V>
  void fields(V& v) const {
    v.field("receivers", receivers);
  }
};

/// Sends one message to each new channel of a monitor, in a single attempt. Lives on the event loop.
class TestMessages {
 public:
  TestMessages(io::Runtime& loop, NotificationSender& sender) : loop_(loop), sender_(sender) {}

  /// Responds with TestedReceivers when all channels have answered.
  void send(const std::string& monitor, const std::vector<alert::Channel>& channels, service::Respond respond);
  /// Responds with what is known. Call it when the sender withdraws its notifications, as no outcome comes after that.
  void cut_short();

 private:
  struct Round {
    TestedReceivers reply;
    size_t open = 0;
    service::Respond respond;
  };
  void take(uint64_t round, size_t channel, const alert::Outcome& outcome);

  io::Runtime& loop_;
  NotificationSender& sender_;
  std::map<uint64_t, Round> rounds_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
