#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/http/url.h"
#include "base/util/buffer.h"
#include "base/util/result.h"

namespace weir {

/// How a server is reached. The names are those of Prometheus' `http_config`.
struct HttpConfig {
  /// A POST follows only 307 and 308: after another redirect it would be a GET, which succeeds and delivers nothing.
  bool follow_redirects = true;
  std::string proxy_url{}, no_proxy{};
  bool proxy_from_environment = false;
  std::string username{}, password{};
  std::string ca_file{}, cert_file{}, key_file{}, server_name{};
  bool insecure_skip_verify = false;
  std::string ca_pem{};  // the text of a CA file
};

using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

struct HttpRequest {
  Url url;
  HttpHeaders headers{};
  std::optional<std::string> body{};  // with one it is a POST, without one a GET
  std::chrono::milliseconds timeout = std::chrono::seconds(15);
  size_t reply_bytes_max = size_t{64} << 10;
  HttpConfig config{};
  std::string method{};                 // for a request with a body; empty: POST
  std::chrono::seconds silence_max{0};  // ends a transfer that stands still before its timeout; 0: never
  BufferChain body_chain{};             // sent without a copy in place of `body`, which must then be an empty text
  /// Is asked, on the transfer's thread, before the reply's body grows to this size. False cuts the reply off.
  std::function<bool(size_t)> has_room{};
};

struct HttpReply {
  unsigned status = 0;
  std::string body;
  bool cut = false;  // the body is longer than `reply_bytes_max`, and this is its beginning
  std::string content_type{}, location{};
  std::chrono::seconds retry_after{0};  // 0: the server named no time
  std::string etag{};
};

class HttpTransfer;

/// Sends requests one after the other, over one connection if the server keeps it. Calls block.
class HttpClient {
 public:
  HttpClient();
  ~HttpClient();

  /// No error has the URL, which may be a secret. Errors: connection_failed for what may pass, such as a timeout or a
  /// reply that breaks off; invalid_config for what lasts: an untrusted certificate, a loop of redirects, a line break
  /// in a header, a missing libcurl.
  Result<HttpReply> send(HttpRequest request);

 private:
  std::unique_ptr<HttpTransfer> transfer_;
};

}  // namespace weir
