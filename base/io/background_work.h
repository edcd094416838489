#pragma once
#include <deque>
#include <functional>
#include <memory>

#include "base/io/runtime.h"

namespace weir::io {

/// Runs computations beside a runtime's thread, one at a time and in order. Its thread exists only while there is work.
/// In the simulator, which has one thread, each takes a turn of the runtime instead.
class BackgroundWork {
 public:
  explicit BackgroundWork(Runtime& runtime);
  /// Does not wait: a computation that has begun ends by itself, and no further `done` is called.
  ~BackgroundWork();
  BackgroundWork(const BackgroundWork&) = delete;
  BackgroundWork& operator=(const BackgroundWork&) = delete;

  /// `work` must own all that it uses, since it may outlive the caller. `done` follows in a later turn, and never
  /// leaves the runtime's thread.
  void run(std::function<void()> work, std::function<void()> done);
  /// The number of calls whose `done` is still to come.
  size_t pending() const { return done_.size(); }

 private:
  struct Shared;
  static void drain(const std::shared_ptr<Shared>& shared);

  Runtime& runtime_;
  std::shared_ptr<Shared> shared_;
  std::deque<std::function<void()>> done_;
};

}  // namespace weir::io
