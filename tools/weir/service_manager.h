#pragma once
#include <mutex>
#include <semaphore>
#include <string>
#include <string_view>
#include <thread>

#include "tools/weir/notify_socket.h"

namespace weir::main {

/// Tells systemd how the node is doing; without NOTIFY_SOCKET it does nothing. Any thread may call it.
///
/// The start is complete when the node serves, or when it only waits for other controllers: whoever starts the nodes of
/// a cluster one after another would otherwise never reach the second one.
class ServiceManager {
 public:
  struct Standing {
    bool serves = false;
    bool has_leader = false;  // Says whether the quorum has one.
    bool is_only_voter = false;
  };
  static constexpr int kLooksForLeader = 4;

  ~ServiceManager();

  /// Extends the time for the start until the first look(). Starts a thread, so signals must be blocked.
  void begin_recovery();
  /// Call it every second, and when the node begins to serve.
  void look(Standing node);
  void begin_reload();
  /// `failure` is empty after a success.
  void end_reload(const std::string& failure);
  /// While the node is stuck, its status says so, and a unit with WatchdogSec= gets no sign of life.
  void set_stuck(bool stuck);
  void stopping();
  /// The process is about to exit.
  void end(const std::string& status);
  bool is_present() const { return socket_.is_open(); }

 private:
  void tell(std::string_view fields);

  std::mutex mutex_;
  NotifySocket socket_;
  std::string state_, reload_note_;
  bool recovering_ = false, started_ = false, ending_ = false, stuck_ = false;
  int leaderless_looks_ = 0, reloads_ = 0;
  std::binary_semaphore quit_{0};
  std::thread thread_;
};

}  // namespace weir::main
