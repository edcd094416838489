#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/io/background_work.h"

namespace weir::broker {

/// Builds views one after the other in the pool; small ones at once on the event loop. Their priority is not lowered,
/// because the diagnosis and the metrics matter most when the machine is overloaded.
class ViewWork {
 public:
  ViewWork(io::Runtime& runtime, std::function<bool()> is_small)
      : is_small_(std::move(is_small)), background_(runtime) {}
  /// Waits for work that has begun. So work may use whatever outlives this object, if the event loop leaves that alone.
  ~ViewWork() {
    for (Gate open = Gate::open; !gate_->compare_exchange_strong(open, Gate::closed); open = Gate::open)
      gate_->wait(Gate::working);
  }

  /// `done` is called on the event loop. What it leaves of the result is freed where it was made.
  template <class T>
  void make(std::function<T()> work, std::function<void(T&)> done) {
    auto result = std::make_shared<T>();
    if (background_.pending() == 0 && is_small_()) return done(*result = work());
    background_.run(
        [gate = gate_, result, work = std::move(work)] {
          if (Gate open = Gate::open; !gate->compare_exchange_strong(open, Gate::working)) return;
          *result = work();
          gate->store(Gate::open);
          gate->notify_one();
        },
        [this, result, done = std::move(done)] {
          done(*result);
          background_.run([result] { const T freed = std::move(*result); }, [] {});
        });
  }

 private:
  enum class Gate : int { open, working, closed };
  const std::function<bool()> is_small_;
  const std::shared_ptr<std::atomic<Gate>> gate_ = std::make_shared<std::atomic<Gate>>(Gate::open);
  io::BackgroundWork background_;
};

/// Serves all who wait with one run. Whoever comes during a run waits for the next, and so gets nothing older than the
/// request.
template <class Waiter>
class SharedRuns {
 public:
  /// `run` has to call ended(), at once or later.
  explicit SharedRuns(std::function<void()> run) : run_(std::move(run)) {}

  void join(Waiter waiter) {
    next_.push_back(std::move(waiter));
    begin();
  }
  /// The run is only now reading its facts, so it can serve those who came meanwhile.
  void admit() {
    for (Waiter& waiter : std::exchange(next_, {})) served_.push_back(std::move(waiter));
  }
  size_t served() const { return served_.size(); }
  void ended(const std::function<void(const Waiter&)>& serve) {
    for (const Waiter& waiter : served_) serve(waiter);
    served_.clear();
    begin();
  }

 private:
  void begin() {
    if (served_.empty() && !next_.empty()) {
      served_.swap(next_);
      run_();
    }
  }

  const std::function<void()> run_;
  std::vector<Waiter> served_, next_;
};

}  // namespace weir::broker
