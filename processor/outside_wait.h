#pragma once
#include <functional>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>

#include "base/util/result.h"
#include "base/util/types.h"
#include "base/views/job_notes.h"

/// How a step gets an answer from another system, such as a schema registry or a database.
///
/// A job's own thread waits in the middle of its step for as long as it takes, so an outage cannot change its rows.
/// Cancelling the job's fault scope ends the wait. Every other thread tries once, and then throws OutsideUnavailable: a
/// borrowed worker or a scan leaves the records to the job's thread, and a query fails.
namespace weir::processor {

struct OutsideUnavailable : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Calls `attempt` until it succeeds. The last error is appended to the text of `what`. Neither may hold a secret.
void ask_outside(const service::JobWait& what, const std::function<Status()>& attempt);

/// Sleeps, unless the fault scope is cancelled.
void pause_step(Duration pause);

/// Runs a blocking call as an io::BlockingTask and waits for it. If the wait is cancelled, the call continues by
/// itself, so it must own all that it uses, and have a timeout.
Status run_aside(std::function<Status()> call);

/// Calls `work`, which returns a Result or Status, and turns OutsideUnavailable into an error.
template <class Work>
auto unless_unanswered(const Work& work) -> decltype(work()) {
  try {
    return work();
  } catch (const OutsideUnavailable& e) {
    return Error::complete(ErrorCode::request_timed_out, "sql", e.what());
  }
}

/// Lets a job wait, and tells other threads what for.
class OutsideWait {
 public:
  /// Until detach(), this thread may wait whenever it works for its present fault scope.
  void attach();
  void detach() const;
  static bool may_wait();
  /// None unless the job has been waiting for a second. On any thread.
  std::optional<service::JobWait> what() const;

  /// Called before this thread waits for long, so that it can release the threads that wait for it.
  static inline thread_local const std::function<void()>* before_pause = nullptr;

 private:
  friend void ask_outside(const service::JobWait& what, const std::function<Status()>& attempt);
  void set(std::optional<service::JobWait> what);

  mutable std::mutex mutex_;
  std::optional<service::JobWait> what_;
  MonoTime since_{};
};

}  // namespace weir::processor
