#pragma once
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace weir::io {

class Runtime;

/// The threads that wait for the disk in place of a runtime's. One is started whenever work finds none idle.
class FileThreads {
 public:
  explicit FileThreads(Runtime& runtime) : runtime_(runtime) {}
  ~FileThreads() { stop(); }

  /// Calls `work` on one of the threads, destroys it, and posts `done` to the runtime.
  void run(std::function<void()> work, std::function<void()> done);
  /// Waits for the work that has begun, and drops the rest. Nothing is posted afterwards.
  void stop();

 private:
  struct Task {
    std::function<void()> work, done;
  };
  void serve();
  /// Runs the oldest task, without the lock.
  void run_first(std::unique_lock<std::mutex>& lock);

  Runtime& runtime_;
  std::vector<std::thread> threads_;
  std::mutex mutex_;  // guards what follows
  std::condition_variable wake_;
  std::deque<Task> tasks_;
  size_t idle_ = 0;
  bool stopping_ = false;
};

}  // namespace weir::io
