#include "web/http/session_cookie.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/auth/scram.h"
#include "base/text/base64.h"

namespace weir::web {
namespace {

/// Browsers send a cookie to all ports of a host, so the name has the port under which they know this server.
std::string cookie_name(const AccessRequest& request) {
  const std::string_view host = request.forwarded.host.empty() ? request.host : request.forwarded.host;
  const size_t digits = host.find_last_not_of("0123456789") + 1;
  const bool has_port = digits > 0 && host[digits - 1] == ':';
  const std::string_view default_port = request.tls ? "443" : "80";
  return fmt::format("weir_session_{}", has_port ? host.substr(digits, 5) : default_port);
}

}  // namespace

SessionId SessionId::of(std::string_view value) {
  SessionId id{.digest = base64_of(auth::scram_hash(auth::Scram::sha256, value))};
  if (const size_t dot = value.find('.'); dot != std::string_view::npos)
    std::from_chars(value.data(), value.data() + dot, id.node);
  return id;
}

SessionCookie::SessionCookie(const AccessRequest& request)
    : name_(cookie_name(request)),
      path_(request.forwarded.prefix.empty() ? "/" : request.forwarded.prefix),
      secure_(request.tls || (request.origin ? request.origin->starts_with("https://") : request.forwarded.https)) {
  const std::string start = name_ + "=";
  // If several cookies have this name, browsers send the one with the longest path first.
  for (std::string_view rest = request.cookie; !rest.empty() && session_.digest.empty();) {
    rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of("; ")));
    const std::string_view pair = rest.substr(0, rest.find(';'));
    if (pair.starts_with(start)) session_ = SessionId::of(pair.substr(start.size()));
    rest.remove_prefix(pair.size());
  }
}

std::string SessionCookie::header(std::string_view value, int64_t age_ms) const {
  return fmt::format("{}={}; Path={}; Max-Age={}; HttpOnly; SameSite=Strict{}", name_, value, path_, age_ms / 1000,
                     secure_ ? "; Secure" : "");
}

}  // namespace weir::web
