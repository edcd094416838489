#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <thread>

#include "base/io/net.h"
#include "base/service/fault_scope.h"
#include "base/util/types.h"
#include "processor/monitor/ingest/metric_writer.h"

namespace weir::processor::monitor {

/// Receives StatsD packets on a UDP port and hands over their series at regular times. Has a thread of its own.
class StatsdListener {
 public:
  /// `write` is called on the listener's thread; each series has the label `node`. Errors: busy_address,
  /// permission_denied, invalid_argument.
  static Result<std::unique_ptr<StatsdListener>> open(const io::Endpoint& at, service::Node& node, Duration interval,
                                                      std::function<void(Metrics)> write);
  ~StatsdListener();
  /// The port that it listens on, if the endpoint's was 0.
  uint16_t port() const;
  struct Dropped {
    size_t lines = 0;
    size_t packets = 0;  // for which the socket's buffer had no room
  };
  /// Since the previous call.
  Dropped take_dropped();

 private:
  StatsdListener(int socket, int stop, service::Node& node, Duration interval, std::function<void(Metrics)> write);
  void run(service::FaultScope& subject, const service::NodeMemory& memory, BrokerId node, int64_t interval_ms);

  const int socket_, stop_;
  const std::function<void(Metrics)> write_;
  std::atomic<size_t> dropped_lines_ = 0;
  uint32_t dropped_packets_ = 0;  // that take_dropped() has returned
  std::thread thread_;
};

}  // namespace weir::processor::monitor
