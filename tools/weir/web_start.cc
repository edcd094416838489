#include "tools/weir/web_start.h"

#include <algorithm>
#include <vector>

#include "base/auth/guessing.h"
#include "base/service/node_memory.h"
#include "base/text/diag.h"
#include "broker/diagnosis/clients/http_tally.h"
#include "broker/security/authenticator.h"
#include "broker/security/exposure.h"
#include "broker/security/listener_security.h"
#include "broker/security/login_watch.h"
#include "broker/security/rights/node_authority.h"
#include "web/http/peers.h"

namespace weir::main {
namespace {

void warn_about_logins(const broker::Services& node, const web::WebOptions& options,
                       const std::vector<web::Endpoint>& listeners) {
  if (!options.login_required) return;
  const auto asks_for_certificates = [&] {
    config::Values settings = broker::server_settings(node.config, node.security->plan(), broker::kHttpListener);
    return settings["ssl.client.auth"] == "required" || settings["ssl.client.auth"] == "requested";
  };
  const bool takes_secrets = options.token ||
                             (options.logins && (options.logins->takes_passwords() || options.logins->takes_tokens()));
  if (!takes_secrets && !(options.tls && asks_for_certificates())) node.login_watch->note_closed_http();
  if (options.token && auth::is_weak_password("", *options.token))
    WEIR_WARN("http: weir.http.token is weak, and it allows everything; use at least 16 random characters");
  for (const web::Endpoint& at : listeners) {
    if (takes_secrets && !at.https && !broker::is_loopback_host(at.host))
      WEIR_WARN("http: passwords and tokens reach {} unencrypted; write https:// in weir.http.listeners",
                web::url_of(at));
  }
}

}  // namespace

Result<WebUrls> start_web(web::WebServer& server, broker::Services& node, service::Backend& backend,
                          const service::RouteTable& routes, const std::function<std::string()>& own_host,
                          bool in_container) {
  const config::BrokerConfig& config = node.config;
  if (config.weir_http_listeners.empty()) return WebUrls();
  TRY_ASSIGN(const std::string advertised, web::advertised_url(config.weir_http_advertised_url, true));
  std::vector<web::Endpoint> at;
  for (const std::string& text : config.weir_http_listeners) {
    TRY_ASSIGN(at.emplace_back(), web::parse_endpoint(text));
  }

  web::WebOptions options;
  if (!config.weir_http_token.empty()) options.token = config.weir_http_token;
  options.authority = &node.authority;
  options.logins = node.authenticator;
  options.memory = node.memory->shared_from_this();
  options.on_exchanges = broker::http_tally(node);
  const bool secured = node.authority.enforces() || node.security->plan().authenticates_clients(config);
  options.login_required = config.weir_http_login == "auto" ? secured : config.weir_http_login == "required";
  options.guards_reads = broker::guards_http_reads(config);
  const broker::ListenPlan& plan = node.security->plan();
  options.kafka_is_open = !secured && std::ranges::all_of(at, [&](const web::Endpoint& http) {
    return std::ranges::any_of(plan.open, [&](const broker::ListenerSpec& kafka) {
      const std::string& host = kafka.endpoint.host;
      // A port on loopback is closed to the clients of a proxy.
      return !plan.is_controller(kafka.name) && !broker::is_loopback_host(host) &&
             (broker::is_open_host(host) || host == http.host || broker::is_loopback_host(http.host));
    });
  });
  options.trusts_network = config.weir_http_trust_network &&
                           (options.kafka_is_open ||
                            std::ranges::all_of(at, broker::is_loopback_host, &web::Endpoint::host));
  // A container cannot tell which of its ports are published. A token says that strangers reach this one.
  if (in_container && options.token) options.kafka_is_open = false;
  options.has_known_names = config.weir_http_trust_network;
  if (config.weir_http_trust_network && !options.trusts_network)
    WEIR_WARN(
        "http: weir.http.trust.network allows no writes, because Kafka's protocol is not open at the same addresses; "
        "use weir.http.token or logins");
  if (std::ranges::any_of(at, &web::Endpoint::https)) {
    TRY_ASSIGN(options.tls, node.security->add(broker::kHttpListener));
  }
  warn_about_logins(node, options, at);

  const bool open = broker::is_open_host(at[0].host);
  const std::string host = open && advertised.empty() ? own_host() : at[0].host;
  options.advertised_url = advertised;
  options.allowed_hosts = config.weir_http_allowed_hosts;
  options.allowed_hosts.push_back(web::authority_of(advertised.empty() ? web::url_of({host, 0}) : advertised));
  TRY(server.start(at, backend, routes, std::move(options)));
  const web::Endpoint& first = server.endpoints()[0];
  return WebUrls{web::url_of({open ? "127.0.0.1" : first.host, first.port, first.https}),
                 advertised.empty() ? web::url_of({host, first.port, first.https}) : advertised};
}

void share_sessions(web::WebServer& server, broker::LocalNode& node) {
  const auto call = [&node, link = node.loop_link](BrokerId to, const service::Request& request,
                                                   const std::function<void(Result<service::Reply>)>& done) {
    const bool posted = link->post([&node, to, request, done] {
      // The id comes from a cookie.
      if (!node.services().image().brokers.contains(to)) return done(ErrorCode::broker_not_available);
      node.call_on(replication::Lane::session, to, request, std::chrono::seconds(5), done);
    });
    if (!posted) done(ErrorCode::cancelled);
  };
  node.routes.add(server.share_sessions(node.node_id(), call));
}

}  // namespace weir::main
