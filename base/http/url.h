#pragma once
#include <initializer_list>
#include <string>
#include <string_view>

#include "base/util/result.h"

namespace weir {

/// A URL as libcurl reads it, so that Weir judges the host which a transfer will reach.
struct Url {
  std::string scheme = "http";
  std::string host{};       // an IPv6 address without brackets
  std::string port{};       // "443"; empty if the URL has none, and its scheme is not that of HTTP
  std::string target{};     // "/path?query"
  std::string user_info{};  // "USER:PASSWORD" for basic authentication, as written; a secret

  /// Errors: invalid_argument, unless `text` has the form SCHEME://[USER:PASSWORD@]HOST[:PORT][/…] with one of the
  /// schemes; invalid_config if libcurl is missing.
  static Result<Url> parse(std::string_view text, std::initializer_list<std::string_view> schemes = {"http", "https"});

  bool has_tls() const { return scheme == "https"; }
  /// For the header Host. It leaves out HTTP's usual port.
  std::string authority() const;
  std::string origin() const { return scheme + "://" + authority(); }
  /// Without `user_info`.
  std::string text() const { return origin() + target; }
};

}  // namespace weir
