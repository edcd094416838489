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

/// Checks from a thread of its own that the node's event loop and those of its network threads are running.
///
/// A file call on a frozen disk blocks the node's loop. The other nodes notice and take over, but connected clients
/// would wait until their requests time out. So the watchdog closes their connections, and they look for the new
/// leaders. They stay connected if no other node can take over. If any loop stays stuck, for whatever reason, the
/// watchdog reports that, so that the node can be restarted.
class LoopWatchdog {
 public:
  struct Options {
    std::vector<io::Runtime*> loops;     // the node's own loop comes first
    std::vector<uint16_t> ports;         // the listeners whose connections are closed
    Duration disk_limit;                 // how long the disk may block the node's loop before that
    std::function<void(bool)> on_stuck;  // called on the watchdog's thread with each change
  };
  explicit LoopWatchdog(Options options);
  ~LoopWatchdog();

  /// Whether other nodes can take over from this one. Any thread may call it.
  void set_replaceable(bool replaceable) { replaceable_ = replaceable; }

 private:
  struct Shared {  // shared with the tasks posted to the loop, which may outlive the watchdog
    std::atomic<uint64_t> turns{0};
    std::atomic<int> thread_id{0};
  };
  struct Watched {
    std::shared_ptr<Shared> shared = std::make_shared<Shared>();
    uint64_t asked_at = UINT64_MAX;
    LoopStall stall;
  };
  void watch();
  void ask(io::Runtime& runtime, Watched& loop) const;
  void look_at_disk(const Shared& loop);

  const Options options_;
  const Duration interval_;
  LoopPulse pulse_;
  std::atomic<bool> replaceable_{false};
  std::binary_semaphore stop_{0};
  std::thread thread_;
};

}  // namespace weir::main
