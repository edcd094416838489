#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "base/wire/messages/broker_heartbeat.h"
#include "base/wire/messages/broker_registration.h"

namespace weir::replication {

/// A broker's side of its registration: registers, sends heartbeats, is unfenced once it has replayed its own
/// registration, and shuts down in a controlled way. Registers again when its epoch is stale.
///
/// Heartbeats leave at even intervals, whether or not earlier ones were answered: a response waits for a commit.
class BrokerLifecycle {
 public:
  /// Requests to the active controller, retried by the channel until `timeout`.
  struct Channel {
    std::function<void(const wire::BrokerRegistrationRequest&, Duration timeout,
                       std::function<void(Result<wire::BrokerRegistrationResponse>)>)>
        enlist;
    std::function<void(const wire::BrokerHeartbeatRequest&, Duration timeout,
                       std::function<void(Result<wire::BrokerHeartbeatResponse>)>)>
        heartbeat;
  };
  struct Options {
    wire::BrokerRegistrationRequest registration;
    Duration heartbeat_interval;
    Duration session_timeout;
    std::vector<wire::BrokerHeartbeatRequest::InternalTopic> internal_topics{};
    std::function<void()> on_duplicate{};  // the controller has found another process running as this broker
    std::function<std::vector<wire::BrokerHeartbeatRequest::LogExtent>()> log_extents{};    // for each heartbeat
    std::function<std::vector<wire::BrokerHeartbeatRequest::DeletedEnd>()> deleted_ends{};  // likewise
  };
  BrokerLifecycle(io::Runtime& runtime, Options options, Channel channel);

  void start();
  /// Committed metadata below `offset` has been applied on this node.
  void on_metadata(Offset offset);
  /// Whether the log directory takes records. The controller is told of a change at once.
  void set_can_write(bool can_write);
  /// Controlled shutdown. Calls `done` when the controller allows this broker to stop; the caller sets the time limit.
  void shut_down(std::function<void()> done);

  BrokerEpoch epoch() const { return epoch_; }
  bool fenced() const { return fenced_; }
  void on_epoch(std::function<void(BrokerEpoch)> heard) { on_epoch_ = std::move(heard); }
  void on_unfenced(std::function<void()> heard) { on_unfenced_ = std::move(heard); }

 private:
  void next();
  void enlist();
  void refused(const wire::BrokerRegistrationResponse& response);
  void beat();
  void arm_beat();
  void answered(const wire::BrokerHeartbeatResponse& response, bool asked_to_leave);

  io::Runtime& runtime_;
  Options options_;
  const Channel channel_;
  io::Timer timer_;
  bool started_ = false;
  bool registering_ = false;
  bool fenced_ = true;
  bool told_unfenced_ = false;
  bool can_write_ = true;
  BrokerEpoch epoch_ = -1;
  Offset applied_ = 0;  // the end of the records replayed
  std::function<void()> shut_down_;
  bool gone_ = false;
  ErrorCode refusal_ = ErrorCode::none;  // the last one that was logged
  std::function<void(BrokerEpoch)> on_epoch_;
  std::function<void()> on_unfenced_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
