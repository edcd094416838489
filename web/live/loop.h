#pragma once
#include <chrono>
#include <cstdint>
#include <functional>

namespace weir::web {

/// What the hub needs from the web thread. The server implements it with Asio, tests with a queue and a clock that they
/// advance themselves.
class Loop {
 public:
  virtual ~Loop() = default;
  /// Runs `task` on the web thread. Any thread may call it; after the loop has ended the task is dropped.
  virtual void post(std::function<void()> task) = 0;
  /// Runs `task` on the web thread after `delay`. Web thread only.
  virtual void after(std::chrono::milliseconds delay, std::function<void()> task) = 0;
  virtual int64_t now_ms() = 0;  // monotonic
};

}  // namespace weir::web
