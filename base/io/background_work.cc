#include "base/io/background_work.h"

#include <mutex>
#include <thread>
#include <utility>

#include "base/io/bulk_work.h"

namespace weir::io {

struct BackgroundWork::Shared {
  std::mutex mutex;
  BackgroundWork* owner = nullptr;  // changed only on the runtime's thread, which may therefore read it without the
                                    // lock
  std::deque<std::function<void()>> work;
  bool draining = false;
};

BackgroundWork::BackgroundWork(Runtime& runtime) : runtime_(runtime), shared_(std::make_shared<Shared>()) {
  shared_->owner = this;
}

BackgroundWork::~BackgroundWork() {
  const std::lock_guard lock(shared_->mutex);
  shared_->owner = nullptr;
  shared_->work.clear();
}

void BackgroundWork::run(std::function<void()> work, std::function<void()> done) {
  done_.push_back(std::move(done));
  {
    const std::lock_guard lock(shared_->mutex);
    shared_->work.push_back(std::move(work));
    if (std::exchange(shared_->draining, true)) return;
  }
  if (runtime_.backend() == "sim") return runtime_.post([shared = shared_] { drain(shared); });
  std::thread([shared = shared_] {
    const BulkWork bulk;
    drain(shared);
  }).detach();
}

void BackgroundWork::drain(const std::shared_ptr<Shared>& shared) {
  std::unique_lock lock(shared->mutex);
  while (!shared->work.empty()) {
    std::function<void()> work = std::move(shared->work.front());
    shared->work.pop_front();
    lock.unlock();
    std::exchange(work, nullptr)();
    lock.lock();
    if (!shared->owner) break;
    shared->owner->runtime_.post([shared] {
      if (!shared->owner) return;
      const std::function<void()> done = std::move(shared->owner->done_.front());
      shared->owner->done_.pop_front();
      done();
    });
  }
  shared->draining = false;
}

}  // namespace weir::io
