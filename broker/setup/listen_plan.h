#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/config/config.h"
#include "broker/setup/log_dir.h"

namespace weir::broker {

/// A security protocol.
struct Protocol {
  bool tls = false, sasl = false;
  bool operator==(const Protocol&) const = default;
  bool is_plaintext() const { return !tls && !sasl; }
  /// "SASL_SSL"
  std::string name() const { return std::string(sasl ? "SASL_" : "") + (tls ? "SSL" : "PLAINTEXT"); }
};

/// The result of listeners, advertised.listeners, controller.listener.names and listener.security.protocol.map.
/// Names have no case. Here each is spelled as in `listeners`; other nodes may spell it differently.
struct ListenPlan {
  std::vector<ListenerSpec> open;        // to bind, controllers last
  std::vector<ListenerSpec> advertised;  // as configured; a host may be missing
  std::vector<std::string> controller_names;
  std::string peer_name;                        // the listener of other brokers that this one connects to
  std::vector<io::Endpoint> bootstrap_servers;  // controller.quorum.bootstrap.servers
  std::map<std::string, Protocol> protocols;    // by the listener's name in upper case
  bool has_peers = false;                       // the settings name other nodes; without that, some may still join
  config::Warnings warnings;

  bool is_controller(const std::string& name) const;
  /// PLAINTEXT for an unknown name.
  Protocol protocol_of(const std::string& listener) const;
  /// Whether some listener for clients has SASL, or asks for certificates.
  bool authenticates_clients(const config::BrokerConfig& config) const;
  /// Whether controllers reach each other through listeners of their own: there are some, and this node's address in
  /// the voter set is not that of a client listener.
  bool controllers_apart(const std::vector<replication::Voter>& voters, BrokerId self) const;
};

/// Reads no file. Errors: invalid_config, naming the key, for malformed values and keys that contradict each other.
Result<ListenPlan> plan_listeners(const config::BrokerConfig& config);

/// The name under which HTTPS has its settings: listener.name.http.ssl.…
inline constexpr const char* kHttpListener = "http";

/// config::listener_settings(), with the ssl.client.auth that applies, in lower case. The node's own value of that key
/// means nothing to a listener with SASL (KIP-684), and no more than `requested` to HTTP, which has other logins.
config::Values server_settings(const config::BrokerConfig& config, const ListenPlan& plan, const std::string& listener);
/// What a client of the listener needs to come as this node: security.protocol, ssl.*, sasl.mechanism and
/// sasl.jaas.config.
config::Values client_settings(const config::BrokerConfig& config, const ListenPlan& plan, const std::string& listener);

/// Empty, 0.0.0.0 or ::
bool is_open_host(const std::string& host);
bool is_loopback_host(const std::string& host);

/// How a listener that is bound to `port` is registered.
struct Advertised {
  io::Endpoint endpoint;
  /// No host is configured for this listener: its own clients are told the host that they connected to, and `endpoint`
  /// is for clients of other nodes.
  bool host_unknown = false;
};
Advertised advertise(const ListenPlan& plan, const ListenerSpec& listener, uint16_t port,
                     const std::string& host_for_others);

/// The same for the first controller listener, at its configured port; nothing if there is none.
std::optional<Advertised> advertise_controller(const ListenPlan& plan, const std::string& host_for_others);

/// The host for listeners without a configured one: the one under which the other voters reach this node, 127.0.0.1 if
/// all of them are on this machine, otherwise `host_name()`, as in Kafka.
std::string host_for_others(const std::vector<replication::Voter>& voters, BrokerId self,
                            const std::function<std::string()>& host_name);

}  // namespace weir::broker
