#pragma once
#include <map>
#include <string>
#include <vector>

#include "broker/net/peer_route.h"
#include "broker/security/listener_security.h"
#include "replication/metadata/image.h"

namespace weir::broker {

/// Chooses the protocol and the credentials with which this node connects to another one's address: those of its own
/// listener of the same kind. Lives on the event loop.
class PeerSecurity {
 public:
  /// `voters`: the initial ones. All references must outlive it.
  PeerSecurity(const config::BrokerConfig& config, const ListenPlan& plan,
               const std::vector<replication::Voter>& voters, bool dynamic_voters);

  /// Whether anything about this node is secured. If not, it connects in plaintext.
  bool matters() const;
  /// Loads the credentials, and has `security` watch them if it is given. Errors: invalid_config if this node has peers
  /// that it could not reach.
  Status load(ListenerSecurity* security);
  /// Voters usually get all traffic through their controller listeners. If only the listener for brokers has TLS, this
  /// is its address, through which records must go.
  std::optional<io::Endpoint> records_endpoint(const replication::BrokerImage& broker) const;
  /// `broker`: the registration of the node at `at`, unless that is its address as a voter.
  std::vector<PeerWay> ways_to(const io::Endpoint& at, const replication::BrokerImage* broker);

 private:
  const PeerWay& way_as(const std::string& listener);
  /// Under which the others reach this listener; empty if the settings do not say.
  std::string own_host(const std::string& listener) const;

  const config::BrokerConfig& config_;
  const ListenPlan& plan_;
  ListenerSecurity* security_ = nullptr;
  std::optional<io::Endpoint> as_voter_;
  std::vector<std::string> for_voters_;  // listeners, in the order in which they are tried
  std::map<std::string, PeerWay> ways_;
};

}  // namespace weir::broker
