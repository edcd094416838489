#include "broker/security/peer_security.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/diag.h"

namespace weir::broker {
namespace {

Status load_way(config::Values settings, Protocol protocol, PeerWay& way) {
  if (protocol.tls) {
    TRY_ASSIGN(way.tls, tls::Context::load(settings, tls::Context::Side::client));
  }
  if (!protocol.sasl) return {};
  const std::string mechanism = settings["sasl.mechanism"];
  auto client = auth::SaslClient::from(settings);
  if (!client && mechanism != "PLAIN" && !mechanism.starts_with("SCRAM-"))
    return Error(
        ErrorCode::invalid_config, "config",
        fmt::format(
            "it cannot log in with {} (sasl.mechanism.inter.broker.protocol, sasl.mechanism.controller.protocol): {}",
            mechanism, client.error().detail));
  if (!client)
    return Error(ErrorCode::invalid_config, "config",
                 fmt::format("listener.name.{}.{}.sasl.jaas.config needs this node's username and password: {}",
                             ascii_lower(way.listener), ascii_lower(mechanism), client.error().detail));
  way.sasl = std::move(*client);
  return {};
}

}  // namespace

PeerSecurity::PeerSecurity(const config::BrokerConfig& config, const ListenPlan& plan,
                           const std::vector<replication::Voter>& voters, bool dynamic_voters)
    : config_(config), plan_(plan), for_voters_(plan.controller_names) {
  const bool is_controller = std::ranges::count(config.process_roles, "controller") > 0;
  const auto own = std::ranges::find(voters, config.node_id, &replication::Voter::id);
  if (own != voters.end() && !dynamic_voters) as_voter_ = own->endpoint;
  if (for_voters_.empty() || (is_controller && !plan.controllers_apart(voters, config.node_id))) {
    // The voters meet on a listener for clients.
    for_voters_ = {plan.peer_name};
    for (const ListenerSpec& listener : plan.open)
      if (own != voters.end() && listener.endpoint.port == own->endpoint.port) for_voters_ = {listener.name};
  } else if (dynamic_voters) {
    // A wrong guess costs no request if it ends in a handshake or a login, so plaintext comes last.
    std::ranges::stable_sort(for_voters_, std::greater(), [&](const std::string& name) {
      return std::pair(plan.protocol_of(name).tls, plan.protocol_of(name).sasl);
    });
  }
}

bool PeerSecurity::matters() const {
  const auto secured = [&](const std::string& name) { return !plan_.protocol_of(name).is_plaintext(); };
  return !config_.authorizer_class_name.empty() || secured(plan_.peer_name) ||
         std::ranges::any_of(for_voters_, secured) || std::ranges::any_of(plan_.open, secured, &ListenerSpec::name);
}

Status PeerSecurity::load(ListenerSecurity* security) {
  security_ = security;
  std::vector<std::string> needed = for_voters_;
  if (std::ranges::count(config_.process_roles, "broker") > 0) needed.push_back(plan_.peer_name);
  for (const std::string& listener : needed) {
    const PeerWay& way = way_as(listener);
    if (!way.unusable.empty() && plan_.has_peers)
      return Error(
          ErrorCode::invalid_config, "config",
          fmt::format("this node cannot connect to the listener {} of the others: {}", listener, way.unusable));
  }
  return {};
}

const PeerWay& PeerSecurity::way_as(const std::string& listener) {
  const auto [entry, is_new] = ways_.try_emplace(ascii_upper(listener), PeerWay{listener});
  PeerWay& way = entry->second;
  if (!is_new) return way;
  if (const Status loaded = load_way(client_settings(config_, plan_, listener), plan_.protocol_of(listener), way);
      !loaded)
    way.unusable = loaded.error().detail;
  else if (way.tls && security_ != nullptr)
    way.tls = security_->watch_client(listener, way.tls, own_host(listener));
  return way;
}

std::string PeerSecurity::own_host(const std::string& listener) const {
  const auto open = std::ranges::find(plan_.open, listener, &ListenerSpec::name);
  if (open == plan_.open.end()) return {};
  if (as_voter_ && as_voter_->port == open->endpoint.port) return is_open_host(as_voter_->host) ? "" : as_voter_->host;
  if (as_voter_ && plan_.is_controller(listener)) return {};
  const Advertised told = advertise(plan_, *open, open->endpoint.port, "");
  return told.host_unknown ? "" : told.endpoint.host;
}

std::optional<io::Endpoint> PeerSecurity::records_endpoint(const replication::BrokerImage& broker) const {
  const auto has_tls = [&](const std::string& name) { return plan_.protocol_of(name).tls; };
  if (!has_tls(plan_.peer_name) || std::ranges::any_of(for_voters_, has_tls)) return std::nullopt;
  for (const replication::ListenerImage& listener : broker.listeners)
    if (ascii_upper(listener.name) == ascii_upper(plan_.peer_name)) return listener.endpoint;
  return std::nullopt;
}

std::vector<PeerWay> PeerSecurity::ways_to(const io::Endpoint& at, const replication::BrokerImage* broker) {
  if (broker != nullptr) {
    const auto registered = std::ranges::find(broker->listeners, at, &replication::ListenerImage::endpoint);
    // A broker that lacks the chosen listener is not reached with less protection.
    if (registered != broker->listeners.end())
      return {way_as(plan_.peer_name.empty() ? registered->name : plan_.peer_name)};
  }
  std::vector<PeerWay> out;
  out.reserve(for_voters_.size());
  for (const std::string& listener : for_voters_) out.push_back(way_as(listener));
  // Nodes on different machines usually have the same port for the same listener.
  std::ranges::stable_partition(out, [&](const PeerWay& way) {
    return std::ranges::any_of(
        plan_.open, [&](const ListenerSpec& l) { return l.name == way.listener && l.endpoint.port == at.port; });
  });
  return out;
}

}  // namespace weir::broker
