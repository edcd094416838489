#pragma once
#include <functional>
#include <memory>
#include <string_view>

#include "base/io/disk.h"
#include "base/io/leeway.h"
#include "base/io/net.h"
#include "base/util/rng.h"
#include "base/util/types.h"

namespace weir {
class NodeClock;
}

namespace weir::io {

/// Calls tasks on behalf of somebody, for example to catch their exceptions.
class TaskScope {
 public:
  virtual ~TaskScope() = default;
  virtual void run(const std::function<void()>& task) = 0;
  /// Like run(), but returns an exception as an error.
  virtual Status attempt(const std::function<void()>& task) = 0;
};

/// A timer, embedded in its owner. Fires once per arm(), on the runtime's thread. Destroying an armed timer disarms it.
class Timer {
 public:
  explicit Timer(std::function<void()> fire) : fire_(std::move(fire)) {}
  ~Timer();
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  bool armed() const { return runtime_ != nullptr; }
  MonoTime due() const { return due_; }
  /// From now on it fires through `scope`.
  void set_scope(std::shared_ptr<TaskScope> scope) { scope_ = std::move(scope); }

 private:
  friend class Runtime;
  friend class TimerQueue;
  std::function<void()> fire_;
  std::shared_ptr<TaskScope> scope_;
  class Runtime* runtime_ = nullptr;
  MonoTime due_;
  uint64_t order_ = 0;         // ties fire in the order they were armed
  size_t heap_index_ = 0;      // place in the TimerQueue while armed
  bool* destroyed_ = nullptr;  // set while firing, so that fire_ may destroy its own timer
};

/// What one shard runs on: a thread that sleeps in its ring (or epoll, or the simulator's queue) and calls back. Unless
/// it says "from any thread", everything here is called on that thread.
///
/// One turn: run posted tasks, completions and expired timers; then run deferred tasks (group commit, flushing
/// responses) until none is left; then sleep. A turn over 10 ms counts as a stall; one over 200 ms is also logged, with
/// the name last given to `note()`.
class Runtime {
 public:
  virtual ~Runtime() = default;

  virtual Disk& disk() = 0;
  virtual Net& net() = 0;
  virtual Random& random() = 0;
  /// The monotonic time at the start of this turn.
  virtual MonoTime now() const = 0;
  /// The best known time of day, for stamps, signatures and certificates. It can jump either way.
  virtual WallMillis wall_now() const = 0;
  /// wall_now(), but a step forward counts only once it has lasted. Windows close and alerts fire by this one.
  WallMillis lasting_now() const;
  /// A time that has surely come: wall_now(), or an earlier time while the clock is in doubt. Whatever is deleted or
  /// expires by the time of day goes by this one. Never store it.
  WallMillis sure_now() const;
  /// Where all three come from (base/cluster/node_clock.h).
  virtual NodeClock& clock() const;

  /// Runs `task` at the end of this turn.
  virtual void defer(std::function<void()> task) = 0;
  /// The mailbox: runs `task` on this runtime's thread in a later turn. From any thread.
  virtual void post(std::function<void()> task) = 0;

  /// Arms the timer, or changes its due time. A due time in the past counts as now(); the timer fires in a later pass,
  /// never from inside arm().
  virtual void arm(Timer& timer, MonoTime due) = 0;
  virtual void disarm(Timer& timer) = 0;
  void arm_in(Timer& timer, Duration in) { arm(timer, now() + in); }

  /// Runs turns until stop(). The simulator drives its runtimes itself, so there this CHECKs.
  virtual void run() = 0;
  /// From any thread.
  virtual void stop() = 0;
  /// Names what this turn is doing, for the stall detector's log line. `what` must live forever (a literal).
  virtual void note(const char* what) = 0;
  /// Turns over 10 ms so far. From any thread.
  virtual uint64_t stalls() const = 0;
  /// "io_uring", "posix" or "sim".
  virtual std::string_view backend() const = 0;
  /// Times every wait that ends in blaming a peer or a disk.
  Leeway& leeway() { return leeway_; }

 private:
  Leeway leeway_;
};

inline Timer::~Timer() {
  if (destroyed_) *destroyed_ = true;
  if (runtime_) runtime_->disarm(*this);
}

}  // namespace weir::io
