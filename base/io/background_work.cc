#include "base/io/background_work.h"

#include <pthread.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "base/io/bulk_work.h"
#include "base/util/check.h"
#include "base/util/machine_limits.h"

namespace weir::io {
namespace {

constexpr Duration kThreadIdleMax = 5s;
constexpr size_t kBlockingThreadsMax = 32;

/// At least two, so that one long computation does not hold up all others.
size_t pool_threads() {
  static const int processors = machine_processors();  // once, because this also runs right after a fork
  return static_cast<size_t>(std::clamp(processors, 2, 16));
}

}  // namespace

/// The computations of one BackgroundWork that have not begun. Guarded by the pool's mutex.
struct BackgroundWork::Lane {
  std::mutex owner_mutex;           // a pool's thread wakes the owner under this one, and may then wait for a processor
  BackgroundWork* owner = nullptr;  // changed only on the runtime's thread, which may read it without a lock
  Mode mode = Mode::serial;
  std::deque<std::pair<uint64_t, std::function<void()>>> work;
  size_t running = 0;
  bool queued = false;

  bool serial() const { return mode == Mode::serial || mode == Mode::idle; }
};

class BackgroundWork::Pool {
 public:
  explicit Pool(size_t threads_max) : threads_max_(threads_max) {}

  /// Never destroyed: its threads may outlive main(). A child process begins with a new one.
  static Pool& of(Mode mode) {
    struct Pools {
      Pool computing{pool_threads()}, blocking{kBlockingThreadsMax}, idle{1};
    };
    static Pools* pools = [] {
      pthread_atfork(nullptr, nullptr, [] { pools = new Pools; });
      return new Pools;
    }();
    return mode == Mode::blocking ? pools->blocking : mode == Mode::idle ? pools->idle : pools->computing;
  }

  void add(const std::shared_ptr<Lane>& lane, uint64_t number, std::function<void()> work) {
    std::unique_lock lock(mutex_);
    lane->work.emplace_back(number, std::move(work));
    queue(lane);
    if (lane->serial() && lane->running > 0) return;
    if (idle_ > woken_) {
      ++woken_;
      lock.unlock();
      wake_.notify_one();
      return;
    }
    if (threads_ == threads_max_) return;
    try {
      std::thread([this, mode = lane->mode] { work_on(mode); }).detach();
      ++threads_;
    } catch (const std::system_error&) {
      while (threads_ == 0 && !lanes_.empty()) run_next(lock);  // the system has no thread to give
    }
  }

  void leave(Lane& lane) {
    const std::scoped_lock lock(lane.owner_mutex, mutex_);
    lane.owner = nullptr;
    lane.work.clear();
  }

 private:
  void queue(const std::shared_ptr<Lane>& lane) {
    if (lane->work.empty() || (lane->serial() && lane->running > 0)) return;
    if (!std::exchange(lane->queued, true)) lanes_.push_back(lane);
  }

  void work_on(Mode mode) {
    pthread_setname_np(pthread_self(), mode == Mode::idle ? "weir-idle" : "weir-pool");
    if (mode == Mode::idle) lower_thread_priority();
    const BulkWork bulk;
    std::unique_lock lock(mutex_);
    for (bool woken = true; woken || !lanes_.empty();) {
      while (!lanes_.empty()) run_next(lock);
      ++idle_;
      woken = wake_.wait_for(lock, kThreadIdleMax, [this] { return woken_ > 0; });
      --idle_;
      if (woken) --woken_;
    }
    --threads_;
  }

  void run_next(std::unique_lock<std::mutex>& lock) {
    const std::shared_ptr<Lane> lane = std::move(lanes_.front());
    lanes_.pop_front();
    lane->queued = false;
    if (lane->work.empty()) return;
    const uint64_t number = lane->work.front().first;
    std::function<void()> work = std::move(lane->work.front().second);
    lane->work.pop_front();
    ++lane->running;
    queue(lane);
    lock.unlock();
    std::exchange(work, nullptr)();
    lock.lock();
    --lane->running;
    queue(lane);
    lock.unlock();
    if (const std::lock_guard owned(lane->owner_mutex); lane->owner) {
      lane->owner->runtime_.post([lane, number] {
        if (lane->owner) lane->owner->ended(number);
      });
    }
    give_way();
    lock.lock();
  }

  const size_t threads_max_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<std::shared_ptr<Lane>> lanes_;  // that have work which may begin
  size_t threads_ = 0, idle_ = 0;
  size_t woken_ = 0;  // This many of the idle threads have been woken.
};

BackgroundWork::BackgroundWork(Runtime& runtime, Mode mode) : runtime_(runtime), lane_(std::make_shared<Lane>()) {
  lane_->owner = this;
  lane_->mode = mode;
}

BackgroundWork::~BackgroundWork() { Pool::of(lane_->mode).leave(*lane_); }

void BackgroundWork::run(std::function<void()> work, std::function<void()> done) {
  CHECK(work || !calls_.empty(), "nothing to wait for");
  const uint64_t number = first_number_ + calls_.size();
  calls_.push_back({.done = std::move(done), .ended = !work});
  if (!work) return;
  if (runtime_.backend() == "sim") return simulate(std::move(work), number);
  Pool::of(lane_->mode).add(lane_, number, std::move(work));
}

void BackgroundWork::simulate(std::function<void()> work, uint64_t number) {
  const MonoTime begin = lane_->serial() ? std::max(runtime_.now(), simulated_until_) : runtime_.now();
  simulated_until_ = begin +
                     std::chrono::microseconds(runtime_.random().below(runtime_.random().chance(1, 20) ? 5000 : 300));
  calls_.back().simulated = std::make_unique<Timer>([this, number, work = std::move(work)] {
    work();
    runtime_.defer([lane = lane_, number] {
      if (lane->owner) lane->owner->ended(number);
    });
  });
  runtime_.arm(*calls_.back().simulated, simulated_until_);
}

void BackgroundWork::ended(uint64_t number) {
  calls_[number - first_number_].ended = true;
  for (const auto lane = lane_; lane->owner && !calls_.empty() && calls_.front().ended;) {
    const std::function<void()> done = std::move(calls_.front().done);
    calls_.pop_front();
    ++first_number_;
    done();
  }
}

}  // namespace weir::io
