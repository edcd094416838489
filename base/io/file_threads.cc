#include "base/io/file_threads.h"

#include <pthread.h>

#include <system_error>
#include <utility>

#include "base/io/runtime.h"

namespace weir::io {
namespace {

/// The threads mostly sleep, and syncs that are in flight together share the flushes of the disk's cache.
constexpr size_t kFileThreadsMax = 16;

}  // namespace

void FileThreads::run(std::function<void()> work, std::function<void()> done) {
  std::unique_lock lock(mutex_);
  tasks_.push_back({std::move(work), std::move(done)});
  if (tasks_.size() > idle_ && threads_.size() < kFileThreadsMax) {
    try {
      threads_.emplace_back([this] { serve(); });
    } catch (const std::system_error&) {
      if (threads_.empty()) run_first(lock);  // the system has no thread to give
    }
  }
  lock.unlock();
  wake_.notify_one();
}

void FileThreads::stop() {
  std::unique_lock lock(mutex_);
  stopping_ = true;
  const std::deque<Task> dropped = std::exchange(tasks_, {});
  lock.unlock();
  wake_.notify_all();
  for (std::thread& thread : std::exchange(threads_, {})) thread.join();
}

void FileThreads::serve() {
  pthread_setname_np(pthread_self(), "weir-files");
  std::unique_lock lock(mutex_);
  while (true) {
    ++idle_;
    wake_.wait(lock, [this] { return stopping_ || !tasks_.empty(); });
    --idle_;
    if (stopping_) return;
    run_first(lock);
  }
}

void FileThreads::run_first(std::unique_lock<std::mutex>& lock) {
  Task task = std::move(tasks_.front());
  tasks_.pop_front();
  lock.unlock();
  std::exchange(task.work, nullptr)();
  runtime_.post(std::move(task.done));
  lock.lock();
}

}  // namespace weir::io
