#include "processor/job/job_worker.h"

#include <algorithm>
#include <future>

#include "base/io/bulk_work.h"
#include "base/io/time_slices.h"
#include "base/text/diag.h"
#include "base/util/machine_limits.h"

namespace weir::processor {

namespace {

int processors() {
  static const int count = std::min(machine_processors(), 64);
  return count;
}

class SharedJobThread final : public JobThread {
 public:
  explicit SharedJobThread(std::shared_ptr<JobThread> thread) : thread_(std::move(thread)) {}
  io::Runtime& runtime() override { return thread_->runtime(); }
  void call(const std::function<void()>& task) override { thread_->call(task); }
  io::WorkerPool* pool() override { return thread_->pool(); }
  int workers() const override { return thread_->workers(); }
  void take_turns() override { thread_->take_turns(); }

 private:
  const std::shared_ptr<JobThread> thread_;
};

}  // namespace

std::shared_ptr<io::WorkerPool> make_job_pool() {
  return std::make_shared<io::ThreadPool>(static_cast<size_t>(processors() - 1), [] { io::lower_thread_priority(); });
}

JobWorker::JobWorker(const std::function<std::unique_ptr<io::Runtime>()>& make, std::shared_ptr<io::WorkerPool> pool)
    : pool_(std::move(pool)), runtime_(make()), thread_([this, stopped = stopped_.get_future()] {
        io::lower_thread_priority();
        runtime_->run();
        stopped.wait();    // stop() may still be using it
        runtime_.reset();  // what its remaining tasks hold belongs to this thread
      }) {}

void JobWorker::take_turns() {
  // With one turn for each processor, the kernel often puts two threads on one processor and none on another.
  static const io::TimeSlices slices(2 * static_cast<size_t>(processors()));
  runtime_->post([] { slices.join(); });
}

int JobWorker::workers() const { return processors(); }

JobWorker::~JobWorker() {
  runtime_->stop();
  stopped_.set_value();
  thread_.join();
}

void JobWorker::call(const std::function<void()>& task) {
  std::promise<void> done;
  auto wait = done.get_future();
  runtime_->post([&] {
    task();
    done.set_value();
  });
  wait.wait();
}

std::function<std::unique_ptr<JobThread>()> job_worker_maker(std::function<std::unique_ptr<io::Runtime>()> make) {
  return [make = std::move(make), pool = make_job_pool(), first = std::make_shared<std::weak_ptr<JobThread>>()] {
    std::shared_ptr<JobThread> thread = first->lock();
    try {
      thread = std::make_shared<JobWorker>(make, pool);
    } catch (const std::exception& e) {
      if (!thread) throw;
      WEIR_WARN("services share a thread, because there is no room for another: {}. Check `ulimit -u`", e.what());
    }
    if (first->expired()) *first = thread;
    return std::make_unique<SharedJobThread>(thread);
  };
}

}  // namespace weir::processor
