#include "base/cluster/own_topics.h"
#include "broker/api/handlers.h"
#include "broker/coordinators/txn/txn_coordinator.h"
#include "broker/security/rights/node_authority.h"
#include "replication/metadata/security_records.h"

namespace weir::broker {
namespace {

/// Lists leave out what a user may not describe, so the command could not tell that its backup is incomplete.
Status may_back_up(const ApiRequest& request) {
  const auth::Rights rights = request.rights();
  if (withholds_logins(request) && !request.image().users->empty()) {
    return auth::Rights(request.node.authority, request.connection->session.identity)
        .deny(auth::Operation::cluster_action, auth::ResourceType::cluster, auth::kCluster);
  }
  if (rights.unlimited()) return {};
  TRY(rights.require(auth::Operation::describe, auth::ResourceType::topic, "*"));  // for subjects without a topic
  for (const auto& [name, topic] : request.image().topics)
    TRY(rights.require(auth::Operation::describe, auth::ResourceType::topic, name));
  return rights.require(auth::Operation::describe, auth::ResourceType::cluster, auth::kCluster);
}

}  // namespace

/// The users' keys need ClusterAction, like the metadata log. Without an authorizer they need a super user, if
/// clients log in.
WEIR_API(WeirBackup, weir_backup) {
  if (is_stranger(request))
    return reply(error_response<wire::WeirBackupResponse>(
        Error(ErrorCode::cluster_authorization_failed, "backup", kOwnTopicDenial)));
  if (body.step != wire::WeirBackupRequest::kUsers) return request.node.transactions.barrier().serve(body, reply);
  if (const Status allowed = may_back_up(request); !allowed)
    return reply(error_response<wire::WeirBackupResponse>(allowed.error()));
  wire::WeirBackupResponse response;
  for (const auto& [name, credentials] : *request.image().users)
    for (const auto& [mechanism, credential] : credentials)
      response.users.push_back(replication::credential_record(name, mechanism, credential));
  if (request.node.audit)
    request.node.audit({request.connection->session.identity, "KAFKA", "read the users' keys for a backup or restore"});
  reply(std::move(response));
}

}  // namespace weir::broker
