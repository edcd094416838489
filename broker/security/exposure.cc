#include "broker/security/exposure.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "base/text/url_text.h"
#include "broker/security/rights/authorizer.h"

namespace weir::broker {
namespace {

/// "HOST:PORT", perhaps as a URL.
bool names_loopback(std::string_view address) {
  address = split_scheme(address).rest;
  const auto endpoint = io::Endpoint::parse(address.substr(0, address.find('/')));
  return endpoint && is_loopback_host(endpoint->host);
}

bool needs_certificate(const config::BrokerConfig& config, const ListenPlan& plan, const std::string& listener) {
  return server_settings(config, plan, listener)["ssl.client.auth"] == "required";
}

bool authenticates(const config::BrokerConfig& config, const ListenPlan& plan, const ListenerSpec& listener) {
  const Protocol protocol = plan.protocol_of(listener.name);
  return protocol.sasl || (protocol.tls && needs_certificate(config, plan, listener.name));
}

}  // namespace

Reach reach_of(const config::BrokerConfig& config, const ListenPlan& plan) {
  const Result<Authorizer> authorizer = Authorizer::from(config);
  const bool limits_strangers = authorizer && authorizer->enforces() && !authorizer->allows_all({}) &&
                                !config.allow_everyone_if_no_acl_found;
  const bool serves_others = config.weir_http_trust_network ||
                             !std::ranges::all_of(config.weir_http_listeners, names_loopback);
  Reach reach = serves_others ? Reach::users : Reach::this_machine;
  for (const ListenerSpec& listener : plan.open) {
    if (is_loopback_host(listener.endpoint.host)) continue;
    if (!authenticates(config, plan, listener) && !limits_strangers) return Reach::strangers;
    reach = Reach::users;
  }
  return reach;
}

bool guards_http_reads(const config::BrokerConfig& config) {
  return config.weir_http_login == "auto" && (!config.weir_http_trust_network || !config.weir_http_token.empty());
}

std::optional<service::Finding> find_exposure(const config::BrokerConfig& config, const ListenPlan& plan,
                                              const std::vector<ListenerSpec>& bound) {
  const Result<Authorizer> authorizer = Authorizer::from(config);
  const bool has_authorizer = authorizer && authorizer->enforces();
  std::vector<std::string> open;
  bool undoes_protection = false, some_authenticate = false;
  for (const ListenerSpec& listener : bound) {
    if (authenticates(config, plan, listener)) {
      some_authenticate = true;
    } else if (!is_loopback_host(listener.endpoint.host)) {
      open.push_back(fmt::format("{}://{}", listener.name, listener.endpoint.to_string()));
      undoes_protection |= has_authorizer && authorizer->allows_all({});
    }
  }
  const bool http_login = config.weir_http_login == "required" ||
                          (config.weir_http_login == "auto" && (has_authorizer || plan.authenticates_clients(config)));
  const bool http_is_open = !guards_http_reads(config) || !open.empty();
  for (const std::string& address : config.weir_http_listeners) {
    if (http_login || (ascii_lower(address).starts_with("https://") && needs_certificate(config, plan, kHttpListener)))
      some_authenticate = true;
    else if (http_is_open && !names_loopback(address))
      open.push_back("HTTP at " + address);
  }
  if (const std::string& address = config.weir_statsd_listener; !address.empty() && !names_loopback(address))
    open.push_back("StatsD at " + address);
  if (open.empty()) return std::nullopt;
  return service::Finding{
      .kind = "listener_open",
      .subject = std::to_string(config.node_id),
      .detail = fmt::format("{}", fmt::join(open, ", ")),
      .severity = some_authenticate || undoes_protection ? service::Severity::warning : service::Severity::info,
      .count = std::ssize(open)};
}

}  // namespace weir::broker
