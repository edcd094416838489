#pragma once
#include <functional>
#include <memory>

#include "base/http/http_client.h"

namespace weir {

/// Sends any number of requests at the same time, on one thread of its own, so that a slow server delays no other.
/// The thread starts with the first request. Requests that are open at the destruction are dropped without a call.
class HttpPool {
 public:
  using Done = std::function<void(Result<HttpReply>)>;
  HttpPool();
  ~HttpPool();

  /// Always from the same thread. `done` is called on the pool's thread, or at once if nothing could be sent. Errors:
  /// those of HttpClient::send.
  void send(HttpRequest request, Done done);

 private:
  class Worker;
  std::unique_ptr<Worker> worker_;
};

}  // namespace weir
