#include "processor/monitor/ingest/http_get.h"

#include <cstring>
#include <memory>
#include <utility>

#include "base/util/version.h"

namespace weir::processor::monitor {
namespace {

constexpr size_t kReadBytes = 64 << 10;

Result<std::string> body_of(std::string response) {
  const size_t head = response.find("\r\n\r\n");
  const std::string_view status = std::string_view(response).substr(0, response.find("\r\n"));
  if (!status.starts_with("HTTP/1.") || head == std::string::npos)
    return Error(ErrorCode::connection_failed, "http", "the response is incomplete or not HTTP");
  if (status.size() < 12 || status.substr(9, 3) != "200")
    return Error(ErrorCode::invalid_request, "http", "the server responded \"" + std::string(status) + "\"");
  response.erase(0, head + 4);
  return response;
}

/// One operation is in flight at a time, and keeps this alive.
class Request final : public io::Completion {
 public:
  Request(io::Runtime& runtime, io::Endpoint server, std::string path, size_t bytes_max,
          std::function<void(Result<std::string>)> done)
      : runtime_(runtime),
        server_(std::move(server)),
        path_(std::move(path)),
        bytes_max_(bytes_max),
        done_(std::move(done)),
        timeout_([this] {
          timed_out_ = true;
          if (socket_ >= 0) runtime_.net().close(std::exchange(socket_, -1));  // which ends the operation
        }) {
    io::Completion::done = [](io::Completion& self, int32_t result) noexcept {
      static_cast<Request&>(self).on_done(result);
    };
  }
  static void start(std::unique_ptr<Request> request, Duration timeout) {
    Request& r = *request.release();  // until finish()
    r.runtime_.arm_in(r.timeout_, timeout);
    r.runtime_.net().connect(r.server_, r);
  }

 private:
  void on_done(int32_t result) {
    if (result < 0) return fail(std::strerror(-result));
    if (socket_ < 0) {
      socket_ = result;
      if (timed_out_) return fail("");
      head_ = "GET " + path_ + " HTTP/1.0\r\nHost: " + server_.to_string() + "\r\nUser-Agent: Weir/" +
              std::string(kVersion) + "\r\nAccept: text/plain;version=0.0.4\r\n\r\n";
      return runtime_.net().send(socket_, {as_bytes(head_)}, *this);
    }
    if (sent_) received_ += static_cast<size_t>(result);
    response_.resize(received_);
    if (std::exchange(sent_, true) && result == 0) return finish(body_of(std::move(response_)));
    if (received_ > bytes_max_)
      return finish(Error(ErrorCode::message_too_large, "http", "more than " + std::to_string(bytes_max_) + " bytes"));
    response_.resize(received_ + kReadBytes);
    runtime_.net().recv(socket_, {reinterpret_cast<uint8_t*>(response_.data()) + received_, kReadBytes}, *this);
  }
  void fail(const char* why) {
    finish(timed_out_ ? Error(ErrorCode::request_timed_out, "http", "no response in time")
                      : Error(ErrorCode::connection_failed, "http", why));
  }
  void finish(Result<std::string> result) {
    const std::unique_ptr<Request> self(this);
    if (socket_ >= 0) runtime_.net().close(socket_);
    done_(std::move(result));
  }

  io::Runtime& runtime_;
  const io::Endpoint server_;
  const std::string path_;
  const size_t bytes_max_;
  const std::function<void(Result<std::string>)> done_;
  io::Timer timeout_;
  io::SocketId socket_ = -1;
  std::string head_, response_;
  size_t received_ = 0;
  bool sent_ = false, timed_out_ = false;
};

}  // namespace

void http_get(io::Runtime& runtime, io::Endpoint server, std::string path, size_t bytes_max, Duration timeout,
              std::function<void(Result<std::string>)> done) {
  Request::start(std::make_unique<Request>(runtime, std::move(server), std::move(path), bytes_max, std::move(done)),
                 timeout);
}

}  // namespace weir::processor::monitor
