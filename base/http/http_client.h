#pragma once
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/util/result.h"

namespace weir {

struct HttpUrl {
  bool tls = false;
  std::string host;    // an IPv6 address without brackets
  std::string port;    // "443"
  std::string target;  // "/path?query"

  /// Errors: invalid_argument, unless `text` has the form http://HOST[:PORT][/…] or https://….
  static Result<HttpUrl> parse(const std::string& text);
  /// For the header Host.
  std::string authority() const;
};

struct HttpReply {
  unsigned status = 0;
  std::string body;  // its first 64 KiB
};

class HttpPost;

/// Sends requests to one server, one after the other, over one connection if the server keeps it. Calls block, for at
/// most 15 s. Certificates are verified, and redirects are not followed.
class HttpClient {
 public:
  using Headers = std::vector<std::pair<std::string, std::string>>;
  explicit HttpClient(HttpUrl server);
  ~HttpClient();

  /// Errors: connection_failed; invalid_config if libcurl is missing or a header has a line break.
  Result<HttpReply> post(const std::string& target, const Headers& headers, std::string body);

 private:
  const HttpUrl server_;
  std::unique_ptr<HttpPost> post_;
};

}  // namespace weir
