#pragma once
#include <string>

#include "base/http/http_client.h"
#include "base/http/libcurl.h"

namespace weir {

/// A request on a libcurl handle, for HttpClient and HttpPool. It may be prepared again once it has ended.
class HttpTransfer {
 public:
  explicit HttpTransfer(const Libcurl& curl);

  /// Errors: invalid_config if a header has a line break or a NUL.
  Status prepare(HttpRequest request);
  CurlHandle& handle() { return handle_; }
  /// The reply of a transfer that ended with `code`. Errors: see HttpClient::send.
  Result<HttpReply> outcome(CURLcode code);

 private:
  static size_t on_bytes(char* data, size_t size, size_t count, void* self);
  static size_t on_header(char* data, size_t size, size_t count, void* self);
  static size_t on_body_wanted(char* data, size_t size, size_t count, void* self);
  static int on_rewind(void* self, curl_off_t position, int origin);
  void configure(const HttpConfig& config);

  CurlHandle handle_;
  HttpRequest request_;
  HttpReply reply_;
  size_t header_bytes_ = 0;
  size_t next_buffer_ = 0, next_byte_ = 0;  // in the request's `body_chain`
  bool ended_here_ = false;                 // the rest of the reply is not wanted
  bool head_complete_ = false;              // libcurl does not mind if it is not
};

}  // namespace weir
