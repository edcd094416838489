#pragma once
#include <chrono>
#include <string>

#include "base/http/http_client.h"
#include "base/http/libcurl.h"

namespace weir {

/// A POST on a libcurl handle, for HttpClient and HttpPool. It may be prepared again once it has ended.
class HttpPost {
 public:
  explicit HttpPost(const Libcurl& curl);

  /// Errors: invalid_config if a header has a line break or a NUL.
  Status prepare(const HttpUrl& url, const HttpClient::Headers& headers, std::string body,
                 std::chrono::milliseconds timeout);
  CurlHandle& handle() { return handle_; }
  /// The reply of a transfer that ended with `code`. Errors: connection_failed, without the URL, which may be a secret.
  Result<HttpReply> outcome(CURLcode code);

 private:
  static size_t on_bytes(char* data, size_t size, size_t count, void* self);

  CurlHandle handle_;
  std::string host_, body_, reply_;
  bool cut_ = false;  // the reply is longer than what is kept of it
};

}  // namespace weir
