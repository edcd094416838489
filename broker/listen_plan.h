#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/config/config.h"
#include "broker/log_dir.h"

namespace weir::broker {

/// The result of listeners, advertised.listeners, controller.listener.names and listener.security.protocol.map.
/// Names have no case. Here each is spelled as in `listeners`; other nodes may spell it differently.
struct ListenPlan {
  std::vector<ListenerSpec> open;        // to bind, controllers last
  std::vector<ListenerSpec> advertised;  // as configured; a host may be missing
  std::vector<std::string> controller_names;
  std::string peer_name;                        // the listener of other brokers that this one connects to
  std::vector<io::Endpoint> bootstrap_servers;  // controller.quorum.bootstrap.servers
  config::Warnings warnings;

  bool is_controller(const std::string& name) const;
  /// Whether controllers reach each other through listeners of their own: there are some, and this node's address in
  /// the voter set is not that of a client listener.
  bool controllers_apart(const std::vector<replication::Voter>& voters, BrokerId self) const;
};

/// Errors: invalid_config, naming the key, for malformed values, keys that contradict each other, and every listener
/// whose security protocol is not PLAINTEXT. TLS and SASL are not supported yet, and a port that is supposed to require
/// credentials must not be open without them.
Result<ListenPlan> plan_listeners(const config::BrokerConfig& config);

/// Empty, 0.0.0.0 or ::
bool is_open_host(const std::string& host);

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
