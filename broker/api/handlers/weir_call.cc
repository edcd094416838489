#include "broker/api/handlers.h"
#include "broker/security/rights/node_authority.h"

namespace weir::broker {
namespace {

/// Without an authorizer, a user who could take another's name could still forge the audit log and evade quotas.
Status may_act_for(const ApiRequest& request, const std::string& principal) {
  const NodeAuthority& authority = request.node.authority;
  if (authority.enforces())
    return request.rights().require(auth::Operation::cluster_action, auth::ResourceType::cluster, auth::kCluster);
  const bool gains_logins = withholds_logins(request) && authority.authorizer().is_privileged(principal);
  if (gains_logins ? may_be_node_with_logins(request)
                   : may_be_node(request) || request.connection->session.identity.principal == auth::kAnonymous)
    return {};
  return Error(ErrorCode::cluster_authorization_failed, "request", "only a node takes another's name");
}

}  // namespace

WEIR_API(WeirCall, weir_call) {
  auto respond = [reply = std::move(reply)](const service::Reply& r) {
    reply({static_cast<int16_t>(r.status), {r.body.begin(), r.body.end()}});
  };
  if (!request.node.call_route) return respond(service::error_reply(ErrorCode::broker_not_available));
  auth::Rights rights = request.rights();
  const bool passed_on = !body.principal.empty();
  if (passed_on) {
    const Status is_node = may_act_for(request, body.principal);
    if (!is_node) return respond(service::error_reply(is_node.error()));
    rights = {request.node.authority, {std::move(body.principal), std::move(body.host)}};
  }
  const std::string& principal = rights.who().principal;
  request.node.call_route({.method = std::move(body.method),
                           .path = std::move(body.path),
                           .query = std::move(body.query),
                           .body = std::string(body.body.begin(), body.body.end()),
                           .content_type = std::move(body.content_type),
                           .principal = principal != auth::kAnonymous ? principal
                                        : request.from_peer           ? "another node"
                                                                      : "a Kafka client",
                           .address = rights.of_node() ? request.connection->peer().host : rights.who().host,
                           .rights = rights,
                           .charged = passed_on},
                          std::move(respond));
}

WEIR_API(WeirActFor, weir_act_for) {
  if (const Status allowed = may_act_for(request, body.principal); !allowed) return reply({wire_code(allowed.code())});
  ClientSession& session = request.connection->session;
  session.acts_without_login |= session.identity.principal == auth::kAnonymous;
  session.identity = {std::move(body.principal), std::move(body.host)};
  session.client.reset();
  reply({});
}

}  // namespace weir::broker
