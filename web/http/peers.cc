#include "web/http/peers.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

#include "base/service/registry_form.h"
#include "base/text/ascii.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "web/http/access.h"
#include "web/http/assets.h"

namespace weir::web {
namespace {

/// With such a prefix, a request that a proxy has stripped could not be told from one that it has not.
bool begins_like_own_path(const std::string& prefix) {
  constexpr std::array<std::string_view, 7> kOwn{"/v1", "/api", "/-", "/assets", "/metrics", "/healthz", "/readyz"};
  return std::ranges::count(kOwn, prefix.substr(0, prefix.find('/', 1))) > 0 || find_asset(prefix) != nullptr ||
         service::is_registry_path(prefix);
}

}  // namespace

std::string page_policy(std::string_view prefix) {
  std::string policy = kPagePolicy;
  if (prefix.empty()) return policy;
  return policy.insert(
      policy.find("; img-src"),
      fmt::format(" http://*:*{0}/v1/peer https://*:*{0}/v1/peer http://*:*{0}/readyz https://*:*{0}/readyz", prefix));
}

service::Route peer_route(io::Runtime& loop, service::Backend& backend, std::string cluster_id, BrokerId node) {
  const auto handle = [&loop, &backend, cluster_id = std::move(cluster_id), node](const service::Request& request,
                                                                                  const service::Respond& respond) {
    if (query_value(request.query, "cluster") != cluster_id)
      return respond(service::error_reply(404, "not_found", "'cluster' is not the id of this node's cluster"));
    if (const std::string wanted = query_value(request.query, "node");
        !wanted.empty() && wanted != std::to_string(node))
      return respond(service::error_reply(404, "not_found", "'node' is not the id of this node"));
    loop.post([&backend, node, respond] {
      service::Reply reply = service::json_reply(
          JsonWriter().begin_object().field("node", node).field("ready", backend.ready()).end_object().take());
      reply.headers.emplace_back("Access-Control-Allow-Origin", "*");
      respond(std::move(reply));
    });
  };
  return {"GET", "/v1/peer", service::reads(auth::Operation::describe, service::kNoResource, auth::Quota::none),
          handle};
}

std::string url_of(const Endpoint& endpoint) {
  const bool v6 = endpoint.host.find(':') != std::string::npos;
  return fmt::format("{}://{}:{}", endpoint.https ? "https" : "http", v6 ? "[" + endpoint.host + "]" : endpoint.host,
                     endpoint.port);
}

std::string authority_of(std::string_view url) {
  url = split_scheme(url).rest;
  return std::string(url.substr(0, url.find('/')));
}

std::string prefix_of(std::string_view url) {
  return std::string(split_scheme(url).rest.substr(authority_of(url).size()));
}

std::string origin_of(std::string_view url) {
  url.remove_suffix(prefix_of(url).size());
  const std::string_view port = url.starts_with("https:") ? ":443" : ":80";
  return std::string(url.substr(0, url.size() - (url.ends_with(port) ? port.size() : 0)));
}

Result<std::string> advertised_url(std::string_view setting, bool listens) {
  const auto bad = [](std::string_view why) {
    return Error(ErrorCode::invalid_config, "config",
                 fmt::format("weir.http.advertised.url {}; an example is https://tools.example.com:8443/weir", why));
  };
  if (setting.empty()) return std::string();
  if (!listens) {
    return Error(ErrorCode::invalid_config, "config",
                 "weir.http.advertised.url is set, but this node has no dashboard; set weir.http.listeners, too");
  }
  std::string prefix = prefix_of(setting);
  std::string url = ascii_lower(setting.substr(0, setting.size() - prefix.size()));
  if (!url.starts_with("http://") && !url.starts_with("https://")) return bad("must begin with http:// or https://");
  const std::string authority = authority_of(url);
  if (setting.find_first_of("?#@") != std::string::npos) return bad("may have only a host, a port and a path");
  if (prefix.ends_with('/')) prefix.pop_back();
  if (!is_path_prefix(prefix)) return bad("may have a path of up to 200 letters, digits, single slashes and -._~");
  if (begins_like_own_path(prefix)) return bad("has a path that begins like one of Weir's own, so choose another");
  url += prefix;
  const bool v6 = authority.starts_with('[');
  const std::string host = host_name(authority);
  const bool is_name = host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") == std::string::npos;
  if (host.empty() || (v6 ? is_name || !is_ip_literal(host) : !is_name)) return bad("has no valid host");
  if (host == "0.0.0.0" || host == "::") return bad("must name a host that browsers can reach");
  const std::string rest = authority.substr(v6 ? authority.find(']') + 1
                                               : std::min(authority.find(':'), authority.size()));
  if (rest.empty()) return url;
  uint16_t port = 0;
  const char* end = rest.data() + rest.size();
  if (rest[0] != ':' || std::from_chars(rest.data() + 1, end, port).ptr != end || port == 0)
    return bad("has no valid port");
  return url;
}

}  // namespace weir::web
