#include "processor/outside_wait.h"

#include <algorithm>
#include <map>
#include <thread>

#include "base/io/blocking_task.h"
#include "base/io/time_slices.h"
#include "base/service/fault_scope.h"
#include "base/util/clock.h"
#include "base/util/long_step.h"

namespace weir::processor {
namespace {

constexpr Duration kWaitSlice = 50ms, kAttemptPauseMax = 3s, kWaitShownAfter = 1s;

/// The waits of this thread, keyed by their fault scope's flag, because jobs and scans may share a thread.
thread_local std::map<const void*, OutsideWait*> t_outside_waits;

}  // namespace

void pause_step(Duration pause) {
  if (OutsideWait::before_pause) (*OutsideWait::before_pause)();
  // A new piece of work, or days of attempts would add up to the CPU time that one step may take.
  if (const auto scope = service::FaultScope::current()) (void)scope->attempt([] {});
  for (; pause > Duration{}; pause -= kWaitSlice) {
    io::TimeSlices::rest();
    std::this_thread::sleep_for(kWaitSlice);
    stop_if_overdue();
  }
}

void ask_outside(const service::JobWait& what, const std::function<Status()>& attempt) {
  const auto end = [](OutsideWait* ended) { ended->set(std::nullopt); };
  const std::unique_ptr<OutsideWait, decltype(end)> wait(
      OutsideWait::may_wait() ? t_outside_waits.at(t_step_overdue) : nullptr, end);
  if (wait) wait->set(what);
  for (Duration pause = kWaitSlice;; pause = std::min(2 * pause, kAttemptPauseMax)) {
    const Status answered = attempt();
    if (answered) return;
    stop_if_overdue();
    const Error& error = answered.error();
    const std::string problem = what.text + ": " + (error.detail.empty() ? error.message() : error.detail);
    if (!wait) throw OutsideUnavailable("the query needs " + problem);
    wait->set(service::JobWait{what.kind, what.name, problem});
    pause_step(pause);
  }
}

Status run_aside(std::function<Status()> call) {
  io::BlockingTask<> task("job");  // without the fault scope, whose limit on CPU time is meant for steps
  task.start(std::move(call));
  for (;;) {
    io::TimeSlices::rest();
    if (std::optional<Status> result = task.take(kWaitSlice)) return *result;
    if (OutsideWait::before_pause) (*OutsideWait::before_pause)();
    stop_if_overdue();
  }
}

void OutsideWait::attach() { t_outside_waits[t_step_overdue] = this; }

void OutsideWait::detach() const {
  std::erase_if(t_outside_waits, [this](const auto& entry) { return entry.second == this; });
}

bool OutsideWait::may_wait() { return t_outside_waits.contains(t_step_overdue); }

std::optional<service::JobWait> OutsideWait::what() const {
  const std::lock_guard lock(mutex_);
  return mono_clock() < since_ + kWaitShownAfter ? std::nullopt : what_;
}

void OutsideWait::set(std::optional<service::JobWait> what) {
  const std::lock_guard lock(mutex_);
  if (!what_) since_ = mono_clock();
  what_ = std::move(what);
}

}  // namespace weir::processor
