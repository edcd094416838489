#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "web/http/proxy.h"

/// Who may do what over HTTP. Pure functions over header values: no Beast type here.
namespace weir::web {

/// The host of "host:port" in lower case, without the brackets of an IPv6 address. Empty if malformed.
std::string host_name(std::string_view host_header);
bool is_ip_literal(std::string_view host);
/// 127.0.0.0/8, ::1, localhost, *.localhost.
bool is_loopback_name(std::string_view host);
/// Whether a response over HTTPS may tell browsers to use nothing else (HSTS). They apply that to all ports of the
/// host, so it is only for a server that has the host's default port.
bool may_pin_https(std::string_view host_header);

struct AccessRequest {
  std::string_view host;                         // Host header
  std::optional<std::string_view> origin{};      // Origin header; browsers send it with each POST, DELETE and WebSocket
  std::optional<std::string_view> fetch_site{};  // Sec-Fetch-Site
  std::optional<std::string_view> authorization{};
  bool peer_loopback = false;    // the socket's other end
  std::string_view cookie{};     // Cookie header
  std::string_view address{};    // of the peer
  std::string_view certified{};  // the principal of its certificate; empty if it has none
  bool tls = false;
  bool from_page = false;  // a script in a browser has sent it
  Forwarding forwarded{};
  bool from_browser = false;  // by any of its headers, including User-Agent
  /// What the dashboard says of a request: whether its user has pressed Run for it. Other clients say nothing.
  std::optional<bool> clicked{};
  /// It has Accept-Language, but no Sec-Fetch-Mode. A script can change a browser's User-Agent, but not these two.
  bool may_be_browser = false;
};

struct AccessRules {
  std::optional<std::string> token;
  std::vector<std::string> known_hosts;   // own names besides IP addresses and localhost
  bool kafka_is_open = false;             // see WebOptions
  std::string public_origin{}, prefix{};  // the two parts of weir.http.advertised.url
  bool trusts_network = false;            // writes need not come from this machine
  bool needs_login = false;
  bool has_known_names = false;  // see WebOptions
  bool guards_reads = false;     // see WebOptions
};

/// Whether the client has used the host and port of the advertised URL.
bool is_for_public_url(const AccessRequest& request, const AccessRules& rules);
/// Whether a proxy has visibly passed the request on, and does not say that its client is on loopback.
bool is_from_beyond_proxy(const AccessRequest& request, const AccessRules& rules);
/// Whether the sender has to say who it is, even to read. Without logins, HTTP gives another machine no more than
/// Kafka's port does.
bool must_log_in(const AccessRequest& request, const AccessRules& rules);

/// Empty if allowed, else a sentence for the 403 response. A page of another site must not read from this server by DNS
/// rebinding (a foreign name that resolves to loopback), nor open its WebSocket (browsers allow that across origins).
std::string refuse_read(const AccessRequest& request, const AccessRules& rules);
/// For a server without logins: the rules of refuse_live(), and the token if one is configured. Without a token, only
/// this machine may write, using one of the server's names.
std::string refuse_write(const AccessRequest& request, const AccessRules& rules);
/// Whether a user has asked for the request. A browser also sends requests for links, images and the panels of the
/// wall.
bool is_deliberate(const AccessRequest& request);
/// Whether a program on another machine may change the schema registry without a token: it could do the same through
/// the port for Kafka's protocol. The client of a proxy may be unable to reach that port.
inline bool is_like_open_client(const AccessRequest& request, const AccessRules& rules) {
  return rules.kafka_is_open && !rules.token && !request.origin && !request.fetch_site &&
         !is_from_beyond_proxy(request, rules);
}
/// Rules for opening the WebSocket: those of refuse_read(), and the Origin, if there is one, must be this server.
std::string refuse_live(const AccessRequest& request, const AccessRules& rules);

}  // namespace weir::web
