#include "web/http/access.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/ip_address.h"
#include "base/text/url_text.h"

namespace weir::web {
namespace {

constexpr std::string_view kBearer = "Bearer ";

std::string refuse_name(std::string_view authority, const AccessRules& rules) {
  const std::string host = host_name(authority);
  if (is_ip_literal(host) || is_loopback_name(host) || std::ranges::count(rules.known_hosts, host) > 0) return {};
  return "the Host '" + host + "' is not a name of this server (weir.http.allowed.hosts)";
}

/// Whether the Origin is "http(s)://" and exactly the request's Host. "null" (sandboxed frames, files) is another site.
bool same_origin(std::string_view origin, std::string_view host) {
  const auto [scheme, authority] = split_scheme(origin);
  return (scheme == "http" || scheme == "https") && equals_ignore_case(authority, host);
}

/// Compares in constant time, wherever the first difference is.
bool equal_secret(std::string_view a, std::string_view b) {
  unsigned difference = a.size() == b.size() ? 0 : 1;
  for (size_t i = 0; i < a.size(); ++i) difference |= static_cast<unsigned>(a[i] ^ (b.empty() ? 1 : b[i % b.size()]));
  return difference == 0;
}

bool has_token(const AccessRequest& request, const AccessRules& rules) {
  return rules.token && request.authorization && request.authorization->starts_with(kBearer) &&
         equal_secret(*rules.token, request.authorization->substr(kBearer.size()));
}

std::string refuse_origin(const AccessRequest& request, const AccessRules& rules) {
  const auto is_own = [&](std::string_view origin) {
    return same_origin(origin, request.host) || (!origin.empty() && origin == rules.public_origin) ||
           (!request.forwarded.host.empty() && same_origin(origin, request.forwarded.host));
  };
  if (request.origin && !is_own(*request.origin))
    return "the Origin is not this server; behind a proxy, set weir.http.advertised.url";
  if (request.origin && request.tls && request.origin->starts_with("http://"))
    return "the Origin is a page without HTTPS";
  if (request.fetch_site && *request.fetch_site == "cross-site") return "the request comes from a page of another site";
  return {};
}

/// All requests of a page get the same verdict, because it does not depend on the Origin.
bool is_proxied_from_outside(const AccessRequest& request, const AccessRules& rules) {
  using enum Forwarding::Client;
  if (request.forwarded.client == loopback) return false;
  // Only a proxy serves the node under a path.
  return request.forwarded.client == outside ||
         (!rules.prefix.empty() && is_for_public_url(request, rules) && !is_loopback_name(host_name(request.host)));
}

}  // namespace

std::string host_name(std::string_view header) {
  std::string_view name = header;
  if (name.starts_with('[')) {
    size_t end = name.find(']');
    if (end == std::string_view::npos) return {};
    name = name.substr(1, end - 1);
  } else if (size_t colon = name.find(':'); colon != std::string_view::npos) {
    name = name.substr(0, colon);
  }
  std::string lower(name);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
  if (lower.ends_with('.')) lower.pop_back();
  return lower;
}

bool is_ip_literal(std::string_view host) { return !canonical_ip(std::string(host)).empty(); }

bool is_loopback_name(std::string_view host) {
  if (host == "localhost" || host.ends_with(".localhost") || host == "::1") return true;
  return host.starts_with("127.") && is_ip_literal(host);
}

bool may_pin_https(std::string_view header) {
  const std::string host = host_name(header);
  return !host.empty() && !is_ip_literal(host) && !is_loopback_name(host) &&
         (header.find(':') == std::string_view::npos || header.ends_with(":443"));
}

bool is_for_public_url(const AccessRequest& request, const AccessRules& rules) {
  return same_origin(rules.public_origin, request.host) || same_origin(rules.public_origin, request.forwarded.host);
}

bool is_from_beyond_proxy(const AccessRequest& request, const AccessRules& rules) {
  const bool has_other_host = request.origin && !same_origin(*request.origin, request.host);
  return is_proxied_from_outside(request, rules) ||
         (has_other_host && request.forwarded.client != Forwarding::Client::loopback);
}

bool must_log_in(const AccessRequest& request, const AccessRules& rules) {
  if (rules.needs_login) return true;
  if (!rules.guards_reads || rules.trusts_network) return false;
  if (!request.peer_loopback && !rules.kafka_is_open) return true;
  // Whoever sets up a proxy means its clients to read. But they may be unable to reach an open port, so a token counts.
  return rules.token && is_proxied_from_outside(request, rules);
}

bool is_deliberate(const AccessRequest& request) {
  // Only a script or a form sends an Origin, and refuse_live() checks whose it is.
  const bool is_by_script = request.origin.has_value();
  // No browser adds a token by itself, but a proxy in front of it may.
  const bool is_program = !request.from_browser ||
                          (!request.fetch_site && request.authorization.value_or("").starts_with(kBearer));
  return request.clicked.value_or(is_by_script || is_program);
}

std::string refuse_read(const AccessRequest& request, const AccessRules& rules) {
  // A page under another site's name has no login and no token. It gets what the node gives for the sender's place.
  const bool trusts_place = !must_log_in(request, rules) && !has_token(request, rules);
  const bool is_browser = request.from_browser || request.may_be_browser;
  const bool knows_names = rules.trusts_network || rules.has_known_names;
  if (!request.peer_loopback && !(trusts_place && (is_browser || knows_names))) return {};
  if (auto why = refuse_name(request.host, rules); !why.empty()) return why;
  // A proxy may have replaced the Host.
  const bool was_forwarded = trusts_place && is_browser && !request.forwarded.host.empty();
  return was_forwarded ? refuse_name(request.forwarded.host, rules) : "";
}

std::string refuse_live(const AccessRequest& request, const AccessRules& rules) {
  if (auto why = refuse_read(request, rules); !why.empty()) return why;
  return refuse_origin(request, rules);
}

std::string refuse_write(const AccessRequest& request, const AccessRules& rules) {
  if (auto why = refuse_live(request, rules); !why.empty()) return why;
  if (rules.token) {
    if (!request.authorization || !request.authorization->starts_with(kBearer))
      return "a write needs the header 'Authorization: Bearer TOKEN'";
    return has_token(request, rules) ? "" : "the token is wrong";
  }
  if (!rules.trusts_network && is_from_beyond_proxy(request, rules))
    return "a write through a proxy needs weir.http.token or logins; if the proxy checks its users, set "
           "weir.http.trust.network";
  if (!rules.trusts_network && !request.peer_loopback)
    return "without weir.http.token writes are taken from this machine only";
  // A proxy that replaces the Host would hide DNS rebinding from refuse_read().
  return refuse_name(request.origin ? split_scheme(*request.origin).rest : request.host, rules);
}

}  // namespace weir::web
