#include "tools/services/console/output.h"

#include <utility>

#include "tools/admin/manage/errors.h"

namespace weir::console {

class Output::Body final : public service::BodyStream {
 public:
  explicit Body(std::shared_ptr<Output> output) : output_(std::move(output)) {}
  ~Body() override { output_->cancel(); }

  void next(std::function<void(std::string, State)> take) override {
    std::unique_lock lock(output_->mutex_);
    output_->reader_ = std::move(take);
    output_->feed_reader(lock);
  }

 private:
  const std::shared_ptr<Output> output_;
};

void Output::begin(service::Reply reply, bool streamed) {
  if (!respond_) return;
  if (streamed) reply.stream = std::make_shared<Body>(shared_from_this());
  std::exchange(respond_, nullptr)(std::move(reply));
}

bool Output::write(std::string_view bytes) {
  std::unique_lock lock(mutex_);
  room_.wait(lock, [this] { return cancelled_ || unsent_.size() <= kBufferBytes; });
  if (cancelled_) return false;
  unsent_ += bytes;
  feed_reader(lock);
  return true;
}

void Output::end(const Status& status) {
  if (!status) {
    const Error& e = status.error();
    begin(service::error_reply(service::http_status_of(e.code), error_name(e.code), manage::explain(e)), false);
  }
  // Only work that was cancelled ends without an error before it has begun.
  begin(service::error_reply(503, "unavailable", "this node is stopping; use another one"), false);
  std::unique_lock lock(mutex_);
  state_ = status && !cancelled_ ? State::ended : State::failed;
  feed_reader(lock);
}

void Output::cancel() {
  const std::lock_guard lock(mutex_);
  cancelled_ = true;
  room_.notify_all();
}

void Output::feed_reader(std::unique_lock<std::mutex>& lock) {
  if (!reader_ || (unsent_.empty() && state_ == State::more)) return;
  const auto reader = std::exchange(reader_, nullptr);
  std::string bytes = std::exchange(unsent_, {});
  const State state = state_;
  room_.notify_all();
  lock.unlock();
  reader(std::move(bytes), state);
}

}  // namespace weir::console
