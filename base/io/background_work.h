#pragma once
#include <deque>
#include <functional>
#include <memory>

#include "base/io/runtime.h"

namespace weir::io {

/// Runs computations beside a runtime's thread, and reports their ends in the order of the calls. All objects of this
/// class share one pool of 2 to 16 threads, and take turns in it. A thread ends after some seconds without work.
/// In the simulator, which has one thread, a computation is a timer of the runtime, with a delay that the seed decides.
class BackgroundWork {
 public:
  /// Whether the computations of this object may run at the same time. `blocking` is `parallel` for work that waits for
  /// another machine: it has a pool of its own, where it holds up no computation. `idle` is `serial` for work that
  /// no client of the log waits for: all of it shares one thread with a low priority.
  enum class Mode { serial, parallel, blocking, idle };

  explicit BackgroundWork(Runtime& runtime, Mode mode = Mode::serial);
  /// Does not wait: a computation that has begun ends by itself, and no further `done` is called.
  ~BackgroundWork();
  BackgroundWork(const BackgroundWork&) = delete;
  BackgroundWork& operator=(const BackgroundWork&) = delete;

  /// `work` must own all that it uses, since it may outlive the caller. `done` follows in a later turn, and never
  /// leaves the runtime's thread; it may destroy this object. Without `work`, `done` just takes its place in the order.
  /// Precondition for that: pending() > 0.
  void run(std::function<void()> work, std::function<void()> done);
  /// The number of calls whose `done` is still to come.
  size_t pending() const { return calls_.size(); }

 private:
  struct Lane;
  class Pool;
  struct Call {
    std::function<void()> done;
    bool ended = false;
    std::unique_ptr<Timer> simulated;
  };
  void simulate(std::function<void()> work, uint64_t number);
  void ended(uint64_t number);

  Runtime& runtime_;
  std::shared_ptr<Lane> lane_;
  std::deque<Call> calls_;
  uint64_t first_number_ = 0;  // This is the number of the first entry in `calls_`.
  MonoTime simulated_until_{0};
};

}  // namespace weir::io
