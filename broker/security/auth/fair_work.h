#pragma once
#include <deque>
#include <functional>
#include <map>
#include <string>

#include "base/io/background_work.h"

namespace weir::broker {

/// Runs computations that strangers cause, one at a time and off the event loop. Hosts take turns, so a flood from one
/// of them hardly delays the others. Lives on the event loop.
class FairWork {
 public:
  static constexpr size_t kWaitingMax = 4096, kWaitingPerHostMax = 1024;
  using Task = std::function<void()>;

  explicit FairWork(io::Runtime& runtime) : background_(runtime) {}
  /// At its turn, `prepare` returns the computation, which must own all that it uses, or null if none is needed any
  /// more. `done` follows. False if too many are waiting; then neither is called.
  bool add(const std::string& host, std::function<Task()> prepare, Task done);

 private:
  struct Job {
    std::function<Task()> prepare;
    Task done;
  };
  void run_next();

  std::map<std::string, std::deque<Job>> waiting_;  // no entry is empty
  size_t count_ = 0;
  std::string last_host_;
  bool running_ = false;
  io::BackgroundWork background_;
};

}  // namespace weir::broker
