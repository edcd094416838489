#include "broker/setup/listen_plan.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config/listener_settings.h"
#include "base/text/ascii.h"
#include "base/text/split.h"

namespace weir::broker {
namespace {

Error refused(std::string detail) { return {ErrorCode::invalid_config, "config", std::move(detail)}; }

std::optional<Protocol> protocol_named(std::string_view name) {
  for (const Protocol protocol : {Protocol{false, false}, {true, false}, {false, true}, {true, true}})
    if (protocol.name() == ascii_upper(name)) return protocol;
  return std::nullopt;
}

using Protocols = std::map<std::string, Protocol>;

/// Protocols by upper-case listener name. If the map is not set, controller listeners are PLAINTEXT, as in KRaft.
Result<Protocols> protocols_of(const config::BrokerConfig& config) {
  Protocols out;
  for (const std::string& item : config.listener_security_protocol_map) {
    size_t colon = item.rfind(':');
    const std::string name = ascii_upper(item.substr(0, colon));
    const auto protocol = protocol_named(colon == std::string::npos ? "" : item.substr(colon + 1));
    if (name.empty() || !protocol) {
      return refused(fmt::format(
          "listener.security.protocol.map: '{}' is not NAME:PROTOCOL with PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL",
          item));
    }
    if (!out.emplace(name, *protocol).second)
      return refused(fmt::format("listener.security.protocol.map: {} is named twice", name));
  }
  if (!config.set.contains("listener.security.protocol.map")) {
    for (const std::string& name : config.controller_listener_names) out.emplace(ascii_upper(name), Protocol{});
  }
  return out;
}

Status require_protocol(const Protocols& protocols, std::string_view key, const std::string& name) {
  if (protocols.contains(ascii_upper(name))) return {};
  return refused(
      fmt::format("{}: nothing says which security protocol the listener {} uses; add {}:PLAINTEXT to "
                  "listener.security.protocol.map, or the same with SSL, SASL_PLAINTEXT or SASL_SSL",
                  key, name, name));
}

bool sets_client_auth(const config::BrokerConfig& config, const std::string& listener) {
  const auto key = config::listener_key("listener.name." + listener + ".ssl.client.auth");
  return key && config.set.contains(key->name());
}

Status check_secured_listener(const config::BrokerConfig& config, const std::string& listener, ListenPlan& plan) {
  const Protocol protocol = plan.protocol_of(listener);
  if (protocol.is_plaintext()) return {};
  const std::string builder = config::listener_settings(config, listener)["principal.builder.class"];
  if (!builder.empty() && builder != "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder")
    return refused(
        fmt::format("principal.builder.class: the listener {} cannot load the Java class {}; remove the key, and use "
                    "ssl.principal.mapping.rules or sasl.oauthbearer.sub.claim.name",
                    listener, builder));
  const std::string client_auth = ascii_lower(config.ssl_client_auth);
  if (protocol.tls && protocol.sasl && !client_auth.empty() && client_auth != "none" &&
      !sets_client_auth(config, listener))
    plan.warnings.push_back(
        fmt::format("ssl.client.auth does not apply to the listener {}, which has SASL; to ask its clients for "
                    "certificates, too, set listener.name.{}.ssl.client.auth",
                    listener, ascii_lower(listener)));
  return {};
}

/// The listener that inter.broker.listener.name or security.inter.broker.protocol names; empty if neither does.
Result<std::string> chosen_for_brokers(const config::BrokerConfig& config, const ListenPlan& plan) {
  const std::string &name = config.inter_broker_listener_name, &wanted = config.security_inter_broker_protocol;
  if (!name.empty()) TRY(require_protocol(plan.protocols, "inter.broker.listener.name", name));
  if (wanted.empty()) return name;
  const auto protocol = protocol_named(wanted);
  if (!protocol)
    return refused(fmt::format(
        "security.inter.broker.protocol: '{}' is none of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL", wanted));
  if (!name.empty()) {
    if (plan.protocol_of(name) == *protocol) return name;
    return refused(
        fmt::format("security.inter.broker.protocol is {}, but inter.broker.listener.name is {}, which uses {}; set "
                    "only one of them",
                    wanted, name, plan.protocol_of(name).name()));
  }
  if (std::ranges::count(config.process_roles, "broker") == 0) return protocol->name();
  std::string found;
  for (const ListenerSpec& listener : plan.open) {
    if (plan.is_controller(listener.name) || plan.protocol_of(listener.name) != *protocol) continue;
    if (found.empty() || ascii_upper(listener.name) == protocol->name()) found = listener.name;
  }
  if (!found.empty()) return found;
  return refused(fmt::format(
      "security.inter.broker.protocol is {0}, but no listener for brokers uses {0}; add one to listeners", wanted));
}

/// Kafka's default, GSSAPI, cannot work here. So unless the key is set, it is the first enabled mechanism for which the
/// node has a password.
std::string own_mechanism(const config::BrokerConfig& config, const ListenPlan& plan, const std::string& listener) {
  const auto set = config.set.find(plan.is_controller(listener) ? "sasl.mechanism.controller.protocol"
                                                                : "sasl.mechanism.inter.broker.protocol");
  if (set != config.set.end() && !set->second.empty()) return ascii_upper(set->second);
  const config::List enabled = split_list(
      ascii_upper(config::listener_settings(config, listener)["sasl.enabled.mechanisms"]));
  const auto found = std::ranges::find_if(enabled, [&](const std::string& mechanism) {
    return config::listener_settings(config, listener, mechanism)["sasl.jaas.config"].find("password") !=
           std::string::npos;
  });
  return found != enabled.end() ? *found : enabled.empty() ? "GSSAPI" : enabled.front();
}

/// The listener with this name, in any letter case.
const ListenerSpec* find_listener(const std::vector<ListenerSpec>& listeners, const std::string& name) {
  const auto found = std::ranges::find(listeners, ascii_upper(name),
                                       [](const ListenerSpec& l) { return ascii_upper(l.name); });
  return found == listeners.end() ? nullptr : &*found;
}

std::string spelled_as_in(const std::vector<ListenerSpec>& listeners, const std::string& name) {
  const ListenerSpec* found = find_listener(listeners, name);
  return found ? found->name : name;
}

Result<std::vector<ListenerSpec>> read_listeners(std::string_view key, const config::List& items,
                                                 const Protocols& protocols, config::Warnings& warnings) {
  std::vector<ListenerSpec> out;
  for (const std::string& item : items) {
    auto spec = parse_listener(item);
    if (!spec) return refused(fmt::format("{}: {}", key, spec.error().detail));
    if (spec->endpoint.host.find_first_of("${}[]<>/\"' ") != std::string::npos)
      return refused(fmt::format("{}: '{}' is neither a host name nor an address", key, spec->endpoint.host));
    TRY(require_protocol(protocols, key, spec->name));
    if (const ListenerSpec* same = find_listener(out, spec->name)) {
      warnings.push_back(
          fmt::format("{} has {} twice, but clients are told one address for each name; give each "
                      "listener a name of its own",
                      key, same->name));
      spec->name = same->name;
    }
    out.push_back(*spec);
  }
  return out;
}

/// Checks the listeners for clients and other brokers, and chooses `peer_name`.
Status plan_broker(const std::string& chosen, ListenPlan& plan) {
  std::vector<std::string> names;
  for (const ListenerSpec& listener : plan.open)
    if (!plan.is_controller(listener.name)) names.push_back(listener.name);
  if (names.empty()) {
    return refused(
        "listeners has only those of controller.listener.names, but process.roles has broker; add one for clients, "
        "such as PLAINTEXT://:9092");
  }
  const auto is_listed = [&](const std::string& name) { return std::ranges::count(names, name) > 0; };
  for (const ListenerSpec& told : plan.advertised) {
    if (is_listed(told.name) || plan.is_controller(told.name)) continue;
    return refused(fmt::format("advertised.listeners has {}, but listeners has only {}; use the same names in both",
                               told.name, fmt::join(names, ", ")));
  }
  plan.peer_name = spelled_as_in(plan.open, chosen.empty() ? "PLAINTEXT" : chosen);
  if (is_listed(plan.peer_name)) return {};
  plan.peer_name = names.front();
  // Brokers must not fall back to a listener with another protection than the chosen one's.
  const bool matters = plan.has_peers &&
                       (names.size() > 1 ||
                        (!chosen.empty() && plan.protocol_of(chosen) != plan.protocol_of(plan.peer_name)));
  if (!chosen.empty()) {
    const std::string problem = fmt::format(
        "inter.broker.listener.name is {}, but the listeners for brokers are {}; "
        "name one of them",
        chosen, fmt::join(names, ", "));
    if (matters) return refused(problem);
    plan.warnings.push_back(fmt::format("{}. Until then brokers use {}", problem, plan.peer_name));
  } else if (matters) {
    plan.warnings.push_back(
        fmt::format("brokers reach each other through {}, the first listener; set inter.broker.listener.name to choose",
                    plan.peer_name));
  }
  return {};
}

}  // namespace

bool is_open_host(const std::string& host) { return host.empty() || host == "0.0.0.0" || host == "::"; }
bool is_loopback_host(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

Advertised advertise(const ListenPlan& plan, const ListenerSpec& listener, uint16_t port,
                     const std::string& host_for_others) {
  Advertised out{{listener.endpoint.host, port}};
  for (const ListenerSpec& a : plan.advertised) {
    if (a.name != listener.name) continue;
    out.endpoint.host = a.endpoint.host;
    if (a.endpoint.port != 0) out.endpoint.port = a.endpoint.port;
  }
  out.host_unknown = is_open_host(out.endpoint.host);
  if (out.host_unknown) out.endpoint.host = host_for_others;
  return out;
}

std::optional<Advertised> advertise_controller(const ListenPlan& plan, const std::string& host_for_others) {
  for (const std::string& name : plan.controller_names)
    for (const ListenerSpec& listener : plan.open)
      if (listener.name == name) return advertise(plan, listener, listener.endpoint.port, host_for_others);
  return std::nullopt;
}

std::string host_for_others(const std::vector<replication::Voter>& voters, BrokerId self,
                            const std::function<std::string()>& host_name) {
  bool all_here = true;
  for (const replication::Voter& v : voters) {
    if (v.id == self && !is_open_host(v.endpoint.host)) return v.endpoint.host;
    all_here = all_here && is_loopback_host(v.endpoint.host);
  }
  std::string name = all_here || !host_name ? "" : host_name();
  return name.empty() ? "127.0.0.1" : name;
}

bool ListenPlan::is_controller(const std::string& name) const {
  return std::ranges::count(controller_names, ascii_upper(name), ascii_upper) > 0;
}

Protocol ListenPlan::protocol_of(const std::string& listener) const {
  const auto found = protocols.find(ascii_upper(listener));
  return found == protocols.end() ? Protocol{} : found->second;
}

bool ListenPlan::authenticates_clients(const config::BrokerConfig& config) const {
  return std::ranges::any_of(open, [&](const ListenerSpec& l) {
    const Protocol protocol = protocol_of(l.name);
    return !is_controller(l.name) &&
           (protocol.sasl || (protocol.tls && server_settings(config, *this, l.name)["ssl.client.auth"] != "none"));
  });
}

config::Values server_settings(const config::BrokerConfig& config, const ListenPlan& plan,
                               const std::string& listener) {
  config::Values out = config::listener_settings_with_files(config, listener);
  std::string& client_auth = out["ssl.client.auth"];
  client_auth = client_auth.empty() ? "none" : ascii_lower(client_auth);
  if (plan.protocol_of(listener).sasl) out.erase("ssl.principal.mapping.rules");  // the login names the user
  if (sets_client_auth(config, listener)) return out;
  if (plan.protocol_of(listener).sasl) client_auth = "none";
  const bool has_http_login = listener == kHttpListener && !find_listener(plan.open, listener) &&
                              (config.weir_http_login == "required" ||
                               (config.weir_http_login == "auto" && plan.authenticates_clients(config)));
  if (has_http_login && client_auth == "required") client_auth = "requested";
  return out;
}

config::Values client_settings(const config::BrokerConfig& config, const ListenPlan& plan,
                               const std::string& listener) {
  const Protocol protocol = plan.protocol_of(listener);
  // Kafka's controllers never connect to brokers, so their settings may only have credentials for each other.
  const bool borrows = !find_listener(plan.open, listener) && !plan.is_controller(listener) &&
                       !plan.controller_names.empty();
  config::Values out{{"security.protocol", protocol.name()}};
  if (protocol.tls) {
    config::Values own = config::listener_settings_with_files(config, listener);
    if (borrows && own["ssl.truststore.location"].empty() && own["ssl.truststore.certificates"].empty())
      own = config::listener_settings_with_files(config, plan.controller_names.front());
    for (const auto& [key, value] : own)
      if (key.starts_with("ssl.") && key != "ssl.client.auth" && key != "ssl.principal.mapping.rules") out[key] = value;
  }
  if (!protocol.sasl) return out;
  const auto log_in_as_on = [&](const std::string& name) {
    const std::string& mechanism = out["sasl.mechanism"] = own_mechanism(config, plan, name);
    for (const auto& [key, value] : config::listener_settings(config, name, mechanism))
      if (key == "sasl.jaas.config" || key.starts_with("sasl.oauthbearer.")) out[key] = value;
  };
  log_in_as_on(listener);
  if (borrows && out["sasl.jaas.config"].empty()) log_in_as_on(plan.controller_names.front());
  if (out["sasl.jaas.config"].empty()) out.erase("sasl.jaas.config");
  return out;
}

bool ListenPlan::controllers_apart(const std::vector<replication::Voter>& voters, BrokerId self) const {
  auto own = std::find_if(voters.begin(), voters.end(), [&](const replication::Voter& v) { return v.id == self; });
  return std::any_of(open.begin(), open.end(), [&](const ListenerSpec& l) { return is_controller(l.name); }) &&
         std::none_of(open.begin(), open.end(), [&](const ListenerSpec& l) {
           return own != voters.end() && !is_controller(l.name) && l.endpoint.port == own->endpoint.port;
         });
}

Result<ListenPlan> plan_listeners(const config::BrokerConfig& config) {
  ListenPlan plan;
  TRY_ASSIGN(plan.protocols, protocols_of(config));
  const Protocols& protocols = plan.protocols;
  TRY_ASSIGN(plan.open, read_listeners("listeners", config.listeners, protocols, plan.warnings));
  if (plan.open.empty()) return refused("listeners is empty; name at least one, such as PLAINTEXT://:9092");
  for (ListenerSpec& listener : plan.open) {
    // Without a host it would take the port for IPv6, too, which another listener may have for itself.
    const auto takes_its_port = [&](const ListenerSpec& other) {
      return other.endpoint.port == listener.endpoint.port && other.endpoint.host.find(':') != std::string::npos;
    };
    if (listener.endpoint.host.empty() && std::ranges::any_of(plan.open, takes_its_port))
      listener.endpoint.host = "0.0.0.0";
  }
  for (const std::string& name : config.controller_listener_names)
    plan.controller_names.push_back(spelled_as_in(plan.open, name));
  std::stable_sort(plan.open.begin(), plan.open.end(), [&](const auto& a, const auto& b) {
    return plan.is_controller(a.name) < plan.is_controller(b.name);
  });
  TRY_ASSIGN(plan.advertised,
             read_listeners("advertised.listeners", config.advertised_listeners, protocols, plan.warnings));
  for (ListenerSpec& told : plan.advertised) told.name = spelled_as_in(plan.open, told.name);
  for (const std::string& text : config.controller_quorum_bootstrap_servers) {
    const auto server = io::Endpoint::parse(text);
    if (!server)
      return Error(ErrorCode::invalid_config, "config",
                   "controller.quorum.bootstrap.servers: " + server.error().detail);
    plan.bootstrap_servers.push_back(*server);
  }
  for (const std::string& name : plan.controller_names)
    TRY(require_protocol(protocols, "controller.listener.names", name));
  for (const ListenerSpec& listener : plan.open) TRY(check_secured_listener(config, listener.name, plan));
  for (const auto& [name, value] : config.set) {
    const auto key = config::listener_key(name);
    if (key && key->listener != kHttpListener && !protocols.contains(ascii_upper(key->listener)))
      plan.warnings.push_back(
          fmt::format("{} has no effect, because there is no listener {}; use a name from `listeners`", name,
                      ascii_upper(key->listener)));
  }
  plan.has_peers = std::max(config.controller_quorum_voters.size(), plan.bootstrap_servers.size()) > 1 ||
                   std::ranges::count(config.process_roles, "controller") == 0;
  TRY_ASSIGN(const std::string chosen, chosen_for_brokers(config, plan));
  plan.peer_name = chosen;
  if (std::ranges::count(config.process_roles, "broker") > 0) TRY(plan_broker(chosen, plan));
  return plan;
}

}  // namespace weir::broker
