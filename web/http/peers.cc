#include "web/http/peers.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "web/http/access.h"

namespace weir::web {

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

std::string authority_of(std::string_view url) { return std::string(url.substr(url.find("://") + 3)); }

Result<std::string> advertised_url(std::string_view setting, bool listens) {
  const auto bad = [](std::string_view why) {
    return Error(ErrorCode::invalid_config, "config",
                 fmt::format("weir.http.advertised.url {}; an example is https://weir-1.example.com:8443", why));
  };
  if (setting.empty()) return std::string();
  if (!listens) {
    return Error(ErrorCode::invalid_config, "config",
                 "weir.http.advertised.url is set, but this node has no dashboard; set weir.http.listeners, too");
  }
  std::string url = ascii_lower(setting);
  if (!url.starts_with("http://") && !url.starts_with("https://")) return bad("must begin with http:// or https://");
  std::string authority = authority_of(url);
  if (authority.ends_with('/')) authority.pop_back(), url.pop_back();
  if (authority.find_first_of("/?#@") != std::string::npos)
    return bad("may have only a host and a port, because the dashboard must be at the root");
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
