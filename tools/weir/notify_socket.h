#pragma once
#include <deque>
#include <string>

namespace weir::main {

/// The datagram socket of sd_notify(3). It never blocks: messages for which the receiver has no room wait, in order,
/// for the next call. Not thread-safe.
class NotifySocket {
 public:
  /// Takes NOTIFY_SOCKET out of the environment, so that no child inherits it. No other thread may be running.
  NotifySocket();
  ~NotifySocket();
  NotifySocket(const NotifySocket&) = delete;
  NotifySocket& operator=(const NotifySocket&) = delete;

  void send(std::string message);
  void flush();
  bool is_open() const { return fd_ >= 0; }

 private:
  std::string name_;
  int fd_ = -1;
  std::deque<std::string> unsent_;
  bool warned_ = false;
};

}  // namespace weir::main
