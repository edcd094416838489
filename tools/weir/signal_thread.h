#pragma once
#include <atomic>
#include <functional>
#include <thread>

#include "base/io/runtime.h"

namespace weir::main {

/// Turns the signals that operators send into calls on the runtime's thread; docs/operations.md lists them.
class SignalThread {
 public:
  /// Call it before any other thread starts. Signals then wait for the object.
  static void block();
  SignalThread(io::Runtime& runtime, std::function<void()> stop, std::function<void()> reload);
  ~SignalThread();

 private:
  std::atomic<bool> done_{false};
  std::thread thread_;
};

}  // namespace weir::main
