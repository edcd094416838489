#pragma once
#include <atomic>
#include <functional>
#include <string_view>
#include <thread>

#include "base/io/runtime.h"

namespace weir::main {

/// Turns the signals that operators send into calls on the runtime's thread; docs/operate/operations.md lists them.
class SignalThread {
 public:
  using Reload = std::function<void(const std::function<void(bool succeeded)>&)>;
  /// Call it before any other thread starts. Signals then wait for the object.
  static void block();
  SignalThread(io::Runtime& runtime, std::function<void()> stop, Reload reload);
  ~SignalThread();

 private:
  std::atomic<bool> done_{false};
  std::thread thread_;
};

/// `weir --sighup-and-wait PID` is the ExecReload of weir.service. The notify protocol cannot say that a reload has
/// failed, and systemd 252 cannot wait for one, so the node reports the outcome to this process with a signal.
inline constexpr std::string_view kReloadArgument = "--sighup-and-wait";
/// Returns the exit code.
int reload_process(std::string_view pid_text);

}  // namespace weir::main
