#include "broker/listen_plan.h"

#include "base/text/ascii.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace weir::broker {
namespace {

Error refused(std::string detail) { return {ErrorCode::invalid_config, "config", std::move(detail)}; }

bool is_loopback(const std::string& host) { return host == "localhost" || host == "::1" || host.starts_with("127."); }
bool is_plain(const std::string& protocol) { return protocol == "PLAINTEXT"; }
bool is_protocol(const std::string& name) {
  return is_plain(name) || name == "SSL" || name == "SASL_PLAINTEXT" || name == "SASL_SSL";
}

using Protocols = std::map<std::string, std::string>;

/// Protocols by upper-case listener name. If the map is not set, controller listeners are PLAINTEXT, as in KRaft.
Result<Protocols> protocols_of(const config::BrokerConfig& config) {
  Protocols out;
  for (const std::string& item : config.listener_security_protocol_map) {
    size_t colon = item.rfind(':');
    std::string name = ascii_upper(item.substr(0, colon)),
                protocol = colon == std::string::npos ? "" : ascii_upper(item.substr(colon + 1));
    if (name.empty() || !is_protocol(protocol)) {
      return refused(fmt::format(
          "listener.security.protocol.map: '{}' is not NAME:PROTOCOL with PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL",
          item));
    }
    if (!out.emplace(name, protocol).second)
      return refused(fmt::format("listener.security.protocol.map: {} is named twice", name));
  }
  if (!config.set.contains("listener.security.protocol.map")) {
    for (const std::string& name : config.controller_listener_names) out.emplace(ascii_upper(name), "PLAINTEXT");
  }
  return out;
}

Status require_plain(const Protocols& protocols, std::string_view key, const std::string& name) {
  auto it = protocols.find(ascii_upper(name));
  if (it == protocols.end()) {
    return refused(
        fmt::format("{}: nothing says which security protocol the listener {} uses; add {}:PLAINTEXT to "
                    "listener.security.protocol.map",
                    key, name, name));
  }
  if (is_plain(it->second)) return {};
  return refused(
      fmt::format("{}: the listener {} uses {} (listener.security.protocol.map), but TLS and SASL are not supported "
                  "yet, and without them it would be "
                  "open to everyone; map it to PLAINTEXT if everyone who reaches the port may use it, else bind it to "
                  "127.0.0.1 behind a proxy that "
                  "authenticates",
                  key, name, it->second));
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
    TRY(require_plain(protocols, key, spec->name));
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
Status plan_broker(const config::BrokerConfig& config, ListenPlan& plan) {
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
  const std::string& chosen = config.inter_broker_listener_name;
  plan.peer_name = spelled_as_in(plan.open, chosen.empty() ? "PLAINTEXT" : chosen);
  if (is_listed(plan.peer_name)) return {};
  plan.peer_name = names.front();
  const size_t controllers = std::max(config.controller_quorum_voters.size(), plan.bootstrap_servers.size());
  const bool has_peers = controllers > 1 || std::ranges::count(config.process_roles, "controller") == 0;
  const bool matters = has_peers && names.size() > 1;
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
    all_here = all_here && is_loopback(v.endpoint.host);
  }
  std::string name = all_here || !host_name ? "" : host_name();
  return name.empty() ? "127.0.0.1" : name;
}

bool ListenPlan::is_controller(const std::string& name) const {
  return std::ranges::count(controller_names, ascii_upper(name), ascii_upper) > 0;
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
  TRY_ASSIGN(Protocols protocols, protocols_of(config));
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
    const auto server = parse_host_port(text);
    if (!server)
      return Error(ErrorCode::invalid_config, "config",
                   "controller.quorum.bootstrap.servers: " + server.error().detail);
    plan.bootstrap_servers.push_back(*server);
  }
  for (const std::string& name : plan.controller_names)
    TRY(require_plain(protocols, "controller.listener.names", name));
  if (const std::string& name = config.inter_broker_listener_name; !name.empty())
    TRY(require_plain(protocols, "inter.broker.listener.name", name));
  if (std::ranges::count(config.process_roles, "broker") > 0) TRY(plan_broker(config, plan));
  return plan;
}

}  // namespace weir::broker
