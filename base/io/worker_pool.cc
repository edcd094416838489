#include "base/io/worker_pool.h"

#include <algorithm>
#include <atomic>
#include <exception>
#include <system_error>

#include "base/io/bulk_work.h"

namespace weir::io {

ThreadPool::ThreadPool(size_t threads_max, std::function<void()> begin)
    : threads_max_(threads_max), begin_(std::move(begin)) {}

ThreadPool::~ThreadPool() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_all();
  for (std::thread& t : threads_) t.join();
}

void ThreadPool::run(size_t count, const std::function<void(size_t)>& work) {
  if (count == 0) return;
  if (count == 1) return work(0);
  std::atomic_flag failed;
  std::exception_ptr first;
  const std::function<void(size_t)> task = [&](size_t i) {
    try {
      work(i);
    } catch (...) {
      if (!failed.test_and_set()) first = std::current_exception();
    }
  };
  Run run{task, 1, count};
  {
    std::lock_guard lock(mutex_);
    start_threads(std::min(count - 1, threads_max_));
    runs_.push_back(&run);
  }
  for (size_t i = 1; i < count; ++i) wake_.notify_one();
  task(0);
  std::unique_lock lock(mutex_);
  while (run.next < run.count) {
    size_t i = run.next++;
    lock.unlock();
    task(i);
    lock.lock();
  }
  std::erase(runs_, &run);
  done_.wait(lock, [&] { return run.running == 0; });
  if (first) std::rethrow_exception(first);
}

void ThreadPool::start_threads(size_t wanted) {
  while (threads_.size() < wanted) {
    try {
      threads_.emplace_back([this] { work(); });
    } catch (const std::system_error&) {
      return;  // the system has no more threads: the callers do the work
    }
  }
}

ThreadPool::Run* ThreadPool::find_work() {
  auto it = std::find_if(runs_.begin(), runs_.end(), [](const Run* r) { return r->next < r->count; });
  return it == runs_.end() ? nullptr : *it;
}

void ThreadPool::work() {
  begin_();
  const BulkWork bulk;
  std::unique_lock lock(mutex_);
  while (true) {
    Run* run = nullptr;
    wake_.wait(lock, [&] { return stopping_ || (run = find_work()); });
    if (!run) return;
    size_t i = run->next++;
    ++run->running;
    lock.unlock();
    run->task(i);
    lock.lock();
    if (--run->running == 0) done_.notify_all();
  }
}

}  // namespace weir::io
