#include "base/http/http_pool.h"

#include <algorithm>
#include <atomic>
#include <list>
#include <mutex>
#include <thread>

#include "base/http/http_transfer.h"

namespace weir {

class HttpPool::Worker {
 public:
  struct Request {
    std::unique_ptr<HttpTransfer> transfer;
    Done done;
  };

  explicit Worker(const Libcurl& curl) : curl_(curl), multi_(curl.multi_init()), thread_([this] { run(); }) {}

  ~Worker() {
    stopped_ = true;
    curl_.multi_wakeup(multi_);
    thread_.join();
    for (Request& request : open_) curl_.multi_remove_handle(multi_, request.transfer->handle().get());
    curl_.multi_cleanup(multi_);
  }

  void add(Request request) {
    {
      const std::lock_guard lock(mutex_);
      added_.push_back(std::move(request));
    }
    curl_.multi_wakeup(multi_);
  }

 private:
  void run() {
    constexpr int kIdleMs = 3'600'000;  // libcurl waits less when a transfer has a deadline
    while (!stopped_) {
      start_added();
      int count = 0;
      curl_.multi_perform(multi_, &count);
      while (const CURLMsg* message = curl_.multi_info_read(multi_, &count)) {
        if (message->msg == CURLMSG_DONE) finish(message->easy_handle, message->data.result);
      }
      curl_.multi_poll(multi_, nullptr, 0, kIdleMs, nullptr);
    }
  }

  void start_added() {
    const std::lock_guard lock(mutex_);
    for (Request& request : added_) curl_.multi_add_handle(multi_, request.transfer->handle().get());
    open_.splice(open_.end(), added_);
  }

  void finish(CURL* handle, CURLcode code) {
    curl_.multi_remove_handle(multi_, handle);
    const auto request = std::ranges::find(open_, handle, [](Request& r) { return r.transfer->handle().get(); });
    request->done(request->transfer->outcome(code));
    open_.erase(request);
  }

  const Libcurl& curl_;
  CURLM* const multi_;
  std::mutex mutex_;
  std::list<Request> added_;  // under the mutex
  std::list<Request> open_;   // the thread's own
  std::atomic<bool> stopped_ = false;
  std::thread thread_;
};

HttpPool::HttpPool() = default;
HttpPool::~HttpPool() = default;

void HttpPool::send(HttpRequest request, Done done) {
  const auto curl = Libcurl::get();
  if (!curl) return done(curl.error());
  auto transfer = std::make_unique<HttpTransfer>(**curl);
  if (const Status prepared = transfer->prepare(std::move(request)); !prepared) return done(prepared.error());
  if (!worker_) worker_ = std::make_unique<Worker>(**curl);
  worker_->add({std::move(transfer), std::move(done)});
}

}  // namespace weir
