#pragma once
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace weir::io {

/// Lends threads to work that can be cut into tasks.
class WorkerPool {
 public:
  virtual ~WorkerPool() = default;
  /// Calls task(0) … task(count - 1), each once, and returns when all have returned. task(0) runs on the calling
  /// thread, the others beside it as far as threads are free, otherwise after it. No task may wait for one that has not
  /// begun. If tasks throw, so does this, with the first exception, once no task is running.
  virtual void run(size_t count, const std::function<void(size_t)>& task) = 0;
};

/// Real threads, started when they are first needed. They sleep while there is nothing to do. Several threads may call
/// run() at the same time.
class ThreadPool final : public WorkerPool {
 public:
  /// `begin` is called on each new thread.
  explicit ThreadPool(
      size_t threads_max, std::function<void()> begin = [] {});
  /// No run() may be under way.
  ~ThreadPool() override;
  void run(size_t count, const std::function<void(size_t)>& task) override;

 private:
  struct Run {
    const std::function<void(size_t)>& task;
    size_t next, count;
    size_t running = 0;  // tasks on the pool's threads
  };
  void start_threads(size_t wanted);
  void work();
  Run* find_work();

  const size_t threads_max_;
  const std::function<void()> begin_;
  std::mutex mutex_;
  std::condition_variable wake_, done_;
  std::vector<Run*> runs_;
  std::vector<std::thread> threads_;
  bool stopping_ = false;
};

}  // namespace weir::io
