#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <semaphore>
#include <thread>
#include <vector>

#include "base/io/runtime.h"
#include "tools/weir/loop_pulse.h"

namespace weir::main {

/// Checks from a thread of its own that the node's event loop is running. A file call on a frozen disk blocks it. The
/// other nodes notice and take over, but connected clients would wait until their requests time out. So the watchdog
/// closes their connections, and they look for the new leaders.
class LoopWatchdog {
 public:
  /// `ports`: the listeners whose connections are closed. `limit`: how long the loop may be blocked.
  LoopWatchdog(io::Runtime& runtime, std::vector<uint16_t> ports, Duration limit);
  ~LoopWatchdog();

 private:
  struct Shared {  // shared with the tasks posted to the loop, which may outlive the watchdog
    std::atomic<uint64_t> turns{0};
    std::atomic<int> thread_id{0};
  };
  void watch();
  void look();

  io::Runtime& runtime_;
  const std::vector<uint16_t> ports_;
  const Duration interval_;
  LoopPulse pulse_;
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
  std::binary_semaphore stop_{0};
  std::thread thread_;
};

}  // namespace weir::main
