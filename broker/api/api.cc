#include "broker/api/api.h"

#include <strings.h>

#include <algorithm>

#include "base/cluster/own_topics.h"
#include "broker/security/rights/node_authority.h"
#include "broker/setup/listen_plan.h"

namespace weir::broker {
namespace {

/// A mere broker lets nodes come through every listener. But they use the named one, or else the first.
bool is_listener_for_nodes(const ApiRequest& request) {
  const config::BrokerConfig& config = request.node.config;
  const std::string &listener = request.connection->listener(), &named = config.inter_broker_listener_name;
  return may_be_node(request) &&
         (named.empty() || std::ranges::contains(config.process_roles, "controller") ||
          ::strcasecmp(listener.c_str(), named.c_str()) == 0 || listener == request.node.peer_listeners.front());
}

bool has_other_nodes(const Services& node) {
  if (node.image().brokers.size() > 1) return true;
  const replication::VoterSet voters = node.quorum.voters();
  return voters.size() > 1 || !voters.contains(node.config.node_id);
}

}  // namespace

auth::Rights ApiRequest::rights() const {
  return from_peer ? auth::Rights() : auth::Rights(node.authority, connection->session.identity);
}

bool ApiRequest::unlimited() const { return from_peer || node.authority.allows_all(connection->session.identity); }

bool may_be_node(const ApiRequest& request) {
  const Authorizer& authorizer = request.node.authority.authorizer();
  const ClientSession& session = request.connection->session;
  if (session.sasl && authorizer.names_nodes() && !authorizer.is_super_user(session.identity.principal)) return false;
  return std::ranges::count(request.node.peer_listeners, request.connection->listener()) > 0;
}

bool may_be_node_with_logins(const ApiRequest& request) {
  const ClientSession& session = request.connection->session;
  return may_be_node(request) &&
         (!session.sasl || request.node.authority.authorizer().may_be_privileged(session.identity.principal));
}

bool withholds_logins(const ApiRequest& request) {
  return !(request.from_peer && may_be_node_with_logins(request)) &&
         request.node.authority.authorizer().withholds_logins_from(request.connection->session.identity);
}

bool is_stranger(const ApiRequest& request) {
  const Authorizer& authorizer = request.node.authority.authorizer();
  const Connection& from = *request.connection;
  const bool has_login = from.session.identity.principal != auth::kAnonymous && !from.session.acts_without_login;
  if (authorizer.enforces() || has_login || authorizer.is_super_user(auth::kAnonymous)) return false;
  if (is_loopback_host(from.peer().host) || from.peer().host == from.local().host) return false;
  // Without logins, only its listener tells a node from others. A backup needs what a node has, and comes the same way.
  const bool claims_trust = request.from_peer || request.header.client_id == kBackupClientId;
  return !claims_trust || !is_listener_for_nodes(request) || !has_other_nodes(request.node);
}

void with_topic(const ApiRequest& request, const char* topic, std::function<void()> serve) {
  constexpr Duration kImageLag = std::chrono::milliseconds(500);
  request.node.metadata_waiter.wait(
      request.node.replicas.image(),
      [topic](const replication::MetadataImage& image) { return image.topic(topic) != nullptr; }, kImageLag,
      [serve = std::move(serve)](bool) { serve(); });
}

std::optional<io::Endpoint> endpoint_for(const ApiRequest& request, BrokerId id) {
  const replication::BrokerImage* broker = request.image().broker(id);
  if (!broker || broker->fenced || broker->listeners.empty()) return std::nullopt;
  const replication::ListenerImage* found = nullptr;
  for (const auto& l : broker->listeners) {
    if (::strcasecmp(l.name.c_str(), request.connection->listener().c_str()) == 0) found = &l;
  }
  if (!found) found = &broker->listeners.front();
  io::Endpoint e = found->endpoint;
  const auto& dialled = request.node.dialled_listeners;
  const bool host_unknown = std::find(dialled.begin(), dialled.end(), found->name) != dialled.end();
  if (id == request.node.node_id() && host_unknown) e.host = request.connection->local().host;
  return e;
}

}  // namespace weir::broker
