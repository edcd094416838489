#include "broker/security/throttles/connection_gate.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include <fmt/format.h>

#include "base/config/listener_settings.h"
#include "base/io/os_socket.h"
#include "base/text/diag.h"
#include "broker/diagnosis/refusals/client_table.h"
#include "broker/setup/listen_plan.h"

namespace weir::broker {
namespace {

constexpr Duration kLogRefusalsEvery = 10s;
// A refused socket is kept for a moment, so that its client does not retry at once. Beyond so many it is just closed.
constexpr size_t kRefusedHeldMax = 1000;

std::optional<int32_t> connection_count(std::string_view text) {
  int32_t count = 0;
  if (text.starts_with('+')) text.remove_prefix(1);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  return error == std::errc() && end == text.data() + text.size() && count >= 0 ? std::optional(count) : std::nullopt;
}

/// The address as sockets report it: IPv6 has several spellings. Nothing for a host's name.
std::optional<std::string> reported_address(const std::string& address) {
  const auto found = io::numeric_address({address, 0});
  return found.empty() ? std::nullopt : std::optional(io::endpoint_of(found.front()).host);
}

Result<ConnectionCaps> own_caps(const config::BrokerConfig& config, const std::string& listener) {
  config::BrokerConfig own = config;  // without the node's values, which are for all listeners together
  ConnectionCaps caps;
  for (auto [key, cap] : {std::pair{"max.connections", &caps.open}, {"max.connection.creation.rate", &caps.rate}}) {
    own.set.erase(key);
    const config::Values settings = config::listener_settings(own, listener);
    const auto text = settings.find(key);
    if (text == settings.end()) continue;
    const auto count = connection_count(text->second);
    if (!count) {
      return Error(
          ErrorCode::invalid_config, "config",
          fmt::format("{} of the listener {} is '{}'; set a whole number, 0 or more", key, listener, text->second));
    }
    *cap = *count;
  }
  return caps;
}

}  // namespace

QuotaWindows quota_windows(const config::BrokerConfig& config) {
  return {config.quota_window_num, std::chrono::seconds(config.quota_window_size_seconds)};
}

ConnectionGate::ConnectionGate(io::Runtime& runtime, const config::BrokerConfig& config, ClientTable& clients)
    : runtime_(runtime),
      clients_(clients),
      quotas_(quota_windows(config), {config.max_connections, config.max_connection_creation_rate},
              config.max_connections_per_ip) {}

ConnectionGate::~ConnectionGate() {
  for (const io::SocketId socket : held_) runtime_.net().close(socket);
}

Status ConnectionGate::configure(const config::BrokerConfig& config, const ListenPlan& plan) {
  const auto of_broker = std::ranges::count_if(plan.open, [&](const auto& l) { return !plan.is_controller(l.name); });
  for (const ListenerSpec& listener : plan.open) {
    TRY_ASSIGN(const ConnectionCaps caps, own_caps(config, listener.name));
    const ListenerUse use = plan.is_controller(listener.name)                  ? ListenerUse::controllers
                            : listener.name == plan.peer_name && of_broker > 1 ? ListenerUse::brokers
                                                                               : ListenerUse::clients;
    quotas_.add_listener(listener.name, use, caps);
  }
  for (const std::string& entry : config.max_connections_per_ip_overrides) TRY(add_override(entry));
  if (config.max_connections_per_ip > 0 || !config.max_connections_per_ip_overrides.empty()) return {};
  return Error(ErrorCode::invalid_config, "config",
               "max.connections.per.ip is 0, so no client could connect; raise it, or name the permitted addresses in "
               "max.connections.per.ip.overrides");
}

Status ConnectionGate::add_override(const std::string& entry) {
  const size_t colon = entry.rfind(':');
  const auto trimmed = [](const std::string& text) {
    const size_t first = text.find_first_not_of(" [");
    return first == std::string::npos ? "" : text.substr(first, text.find_last_not_of(" ]") + 1 - first);
  };
  const std::string host = trimmed(entry.substr(0, colon));
  const auto count = colon == std::string::npos ? std::nullopt : connection_count(trimmed(entry.substr(colon + 1)));
  if (!count || host.empty()) {
    return Error(
        ErrorCode::invalid_config, "config",
        fmt::format("max.connections.per.ip.overrides has '{}'; write ADDRESS:COUNT, as in 10.0.0.7:200", entry));
  }
  if (const auto address = reported_address(host)) {
    quotas_.set_override(*address, *count);
    return {};
  }
  if (!resolver_) resolver_ = std::make_unique<io::Resolver>(runtime_);
  resolver_->resolve({host, 0}, [this, host, open = *count](const std::vector<io::SocketAddress>& found, int32_t) {
    for (const io::SocketAddress& address : found) quotas_.set_override(io::endpoint_of(address).host, open);
    if (found.empty())
      WEIR_WARN("max.connections.per.ip.overrides: no address is known for {}, so its entry has no effect", host);
  });
  return {};
}

void ConnectionGate::set_quotas(const auth::QuotaTable& table) {
  std::map<std::string, double> rates;
  for (const auto& [entity, values] : table) {
    const auto ip = entity.find(auth::kIpEntity);
    const auto rate = values.find(auth::kConnectionCreationRate);
    if (ip == entity.end() || rate == values.end()) continue;
    rates[ip->second ? reported_address(*ip->second).value_or(*ip->second) : ""] = rate->second;
  }
  quotas_.set_rates(std::move(rates));
}

void ConnectionGate::admit(const std::string& listener, io::SocketId socket, const io::Endpoint& peer, Serve serve) {
  const ConnectionQuotas::Verdict verdict = quotas_.admit(listener, peer.host, runtime_.now());
  if (verdict.refused_by != nullptr) return refuse(listener, socket, peer, verdict);
  std::shared_ptr<void> place(this,
                              [this, listener, address = peer.host](void*) { quotas_.release(listener, address); });
  if (verdict.delay == Duration{0}) return serve(std::move(place));
  ++delayed_;
  count(peer, quota_refusal("Connect", "max.connection.creation.rate", verdict.delay));
  hold(socket, verdict.delay, [serve = std::move(serve), place = std::move(place)] { serve(place); });
}

void ConnectionGate::count(const io::Endpoint& peer, ClientRefusal refusal) {
  clients_.refused(clients_.client("", {.host = peer.host}, runtime_.now()).get(), std::move(refusal), runtime_.now());
}

void ConnectionGate::refuse(const std::string& listener, io::SocketId socket, const io::Endpoint& peer,
                            ConnectionQuotas::Verdict verdict) {
  ++refused_;
  count(peer,
        connection_refusal(RefusalCause::connection_limit, listener, std::string(verdict.refused_by) + " is reached"));
  if (runtime_.now() >= log_next_) {
    WEIR_WARN("{} connections were refused, the last one from {}: {} is reached", refused_ - logged_, peer.to_string(),
              verdict.refused_by);
    logged_ = refused_;
    log_next_ = runtime_.now() + kLogRefusalsEvery;
  }
  if (verdict.delay == Duration{0} || held_.size() >= kRefusedHeldMax) return runtime_.net().close(socket);
  hold(socket, verdict.delay, [this, socket] { runtime_.net().close(socket); });
}

void ConnectionGate::hold(io::SocketId socket, Duration delay, std::function<void()> then) {
  held_.insert(socket);
  later_.after(delay, [this, socket, then = std::move(then)] {
    held_.erase(socket);
    then();
  });
}

}  // namespace weir::broker
