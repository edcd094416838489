#pragma once
#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "base/service/routes.h"

namespace weir::console {

/// The response to one request, written by a thread that may block.
class Output : public std::enable_shared_from_this<Output> {
 public:
  static constexpr size_t kBufferBytes = size_t{256} << 10;

  explicit Output(service::Respond respond) : respond_(std::move(respond)) {}

  /// Sends a whole response, or with `streamed` its status and headers. Later calls do nothing.
  void begin(service::Reply reply, bool streamed = true);
  /// Adds to the body, and waits while more than kBufferBytes are unsent. False: the request was cancelled.
  bool write(std::string_view bytes);
  /// An error is the response if none has begun. Otherwise it breaks the body off.
  void end(const Status& status);

  /// Called on any thread when the reader has left or the node stops.
  void cancel();
  const std::atomic<bool>& cancelled() const { return cancelled_; }

 private:
  class Body;
  using State = service::BodyStream::State;
  /// Gives the reader what there is, if it waits. Unlocks.
  void feed_reader(std::unique_lock<std::mutex>& lock);

  service::Respond respond_;  // empty once it was called
  std::atomic<bool> cancelled_{false};
  std::mutex mutex_;
  std::condition_variable room_;
  std::string unsent_;
  State state_ = State::more;
  std::function<void(std::string, State)> reader_;
};

}  // namespace weir::console
