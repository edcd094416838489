#pragma once
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>

#include "base/io/runtime.h"
#include "base/util/contain.h"

namespace weir::io {

/// Calls `work` in the name of `scope`, which may be null. An exception becomes the error of the result.
template <class Work>
auto contain_in(TaskScope* scope, const char* what, const Work& work) -> decltype(work()) {
  if (!scope) return contain(what, work);
  decltype(work()) result = ErrorCode::cancelled;
  TRY(scope->attempt([&] { result = work(); }));
  return result;
}

/// Runs work that blocks on a thread of its own. The owner calls it from one thread at a time.
///
/// The destructor cancels the work, but does not wait for it. So work must own all that it uses, unless the owner calls
/// join(). An exception, or a system that has no thread to give, makes the result an error.
template <class T = void>
class BlockingTask {
 public:
  using Work = std::function<Result<T>()>;
  using Done = std::function<void(const Result<T>&)>;

  /// `what` is the origin of errors. The work is done in the name of `scope`, usually a service::FaultScope.
  explicit BlockingTask(const char* what, std::shared_ptr<TaskScope> scope = nullptr)
      : what_(what), scope_(std::move(scope)) {}
  BlockingTask(const BlockingTask&) = delete;
  BlockingTask& operator=(const BlockingTask&) = delete;
  ~BlockingTask() {
    cancel();
    if (thread_.joinable()) thread_.detach();
  }

  /// Calls `work`, destroys it, and calls `done`, also after a cancellation. `done` runs on the task's thread, or here
  /// if there is none, so it posts to the owner's loop. Earlier work continues, but take() no longer gives its result.
  void start(Work work, Done done = nullptr) {
    if (thread_.joinable()) thread_.detach();
    const auto run = run_ = std::make_shared<Run>();
    run->work = std::move(work);
    run->done = std::move(done);
    const Status started = contain(what_, [&] {
      thread_ = std::thread(
          [run, what = what_, scope = scope_] { run->end(contain_in(scope.get(), what, run->work)); });
      return Status();
    });
    if (!started) run->end(started.error());
  }

  /// Asks this and all later work to stop. The work has to watch stop_token().
  void cancel() { stop_.request_stop(); }
  std::stop_token stop_token() const { return stop_.get_token(); }

  /// True from start() until take() has given the result.
  bool is_started() const { return run_ != nullptr; }
  /// Waits until `done` has returned, but no longer than `limit`. The result is given once.
  std::optional<Result<T>> take(std::chrono::nanoseconds limit = {}) {
    const std::shared_ptr<Run> run = run_;
    if (!run) return std::nullopt;
    std::unique_lock lock(run->mutex);
    if (limit.count() > 0) run->ended.wait_for(lock, limit, [&] { return run->result.has_value(); });
    if (run->result) run_.reset();
    return std::move(run->result);
  }
  /// Waits until the thread of the last start() has exited.
  void join() {
    if (thread_.joinable()) thread_.join();
  }

 private:
  struct Run {
    Work work;
    Done done;
    std::mutex mutex;  // for the result
    std::condition_variable ended;
    std::optional<Result<T>> result;

    void end(Result<T> outcome) {
      work = nullptr;
      if (done) std::exchange(done, nullptr)(outcome);
      const std::lock_guard lock(mutex);
      result = std::move(outcome);
      ended.notify_all();
    }
  };

  const char* const what_;
  const std::shared_ptr<TaskScope> scope_;
  std::stop_source stop_;
  std::shared_ptr<Run> run_;
  std::thread thread_;
};

}  // namespace weir::io
