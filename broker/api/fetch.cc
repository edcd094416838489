#include "base/cluster/own_topics.h"
#include "broker/api/screen.h"
#include "broker/fetch/fetch_handler.h"
#include "broker/security/rights/node_authority.h"
#include "broker/setup/listen_plan.h"

namespace weir::broker {
namespace {

bool is_metadata_fetch(const wire::FetchRequest& body, int16_t version) {
  if (body.topics.size() != 1) return false;
  return version >= 13 ? body.topics[0].topic_id == kMetadataTopicId : body.topics[0].topic == "__cluster_metadata";
}

wire::FetchResponse refusal(const wire::FetchRequest& body, ErrorCode code) {
  wire::FetchResponse response;
  response.error_code = wire_code(code);
  screen::fail_topics(response.responses, body.topics, code);
  return response;
}

/// Asks the authorizer once for a run of partitions of one topic, unless the ACLs change.
std::function<bool(const std::string&)> read_check(auth::Rights rights) {
  return
      [rights = std::move(rights), allowed = std::string(), version = uint64_t{0}](const std::string& topic) mutable {
        if (topic == allowed && version == rights.version()) return true;
        if (!rights.require(auth::Operation::read, auth::ResourceType::topic, topic)) return false;
        allowed = topic;
        version = rights.version();
        return true;
      };
}

}  // namespace

bool may_read_metadata_log(const ApiRequest& request) {
  const Services& node = request.node;
  const bool through_controller_listener = node.takes_controller_apis(request.connection->listener());
  if (request.from_peer && through_controller_listener) return true;
  if (node.authority.enforces()) return through_controller_listener;  // the guard has demanded ClusterAction
  const auto plan = plan_listeners(node.config);
  return node.authenticator == nullptr && plan && !plan->authenticates_clients(node.config) &&
         (plan->is_controller(request.connection->listener()) || !is_stranger(request));
}

/// A session remembers partitions, so the handler checks a consumer's Read on each as it looks at it.
WEIR_GUARD(Fetch) {
  const bool metadata = is_metadata_fetch(body, access.request.version());
  if (!metadata && replica_of(body, access.request.version()) < 0) return true;
  if (screen::require_on_cluster(access.rights, auth::Operation::cluster_action)) return true;
  wire::FetchResponse refused;
  if (metadata && access.request.version() >= 13)
    refused.error_code = wire_code(ErrorCode::cluster_authorization_failed);
  else if (metadata)
    refused = refusal(body, ErrorCode::cluster_authorization_failed);
  else if (body.session_epoch > 0)
    refused.error_code = wire_code(ErrorCode::fetch_session_id_not_found);
  else
    screen::fail_topics(refused.responses, body.topics, ErrorCode::topic_authorization_failed);
  return screen::respond(reply, std::move(refused));
}

WEIR_API(Fetch, fetch) {
  const bool follower = replica_of(body, request.version()) >= 0;
  // The metadata log belongs to the quorum.
  if (is_metadata_fetch(body, request.version())) {
    // A follower's fetch offset advances the quorum's high watermark and keeps its leader in office, so clients must
    // not be able to fake one.
    if ((follower && !request.node.takes_controller_apis(request.connection->listener())) ||
        !may_read_metadata_log(request))
      return reply(refusal(body, ErrorCode::cluster_authorization_failed));
    return request.node.quorum.handle(body, {request.version()}, std::move(reply));
  }
  if (const BrokerId replica = replica_of(body, request.version());
      body.latency_us > 0 && request.image().broker(replica))
    request.node.produce_gate.set_latency(replica, body.latency_us * 1us);
  FetchContext context;
  context.listener = request.connection->listener();
  context.memory = &request.connection->answer_memory();
  context.principal = request.connection->session.identity.principal;
  if (ClientSession& session = request.connection->session; !follower && !session.is_own) {
    if (!session.consumer)
      session.consumer = std::make_shared<const replication::ClientKey>(replication::client_key(session.client_id));
    context.consumer = session.consumer;
  }
  if ((!follower && !request.unlimited()) || withholds_logins(request)) {
    context.may_read = read_check({request.node.authority, request.connection->session.identity});
    context.rights_version = request.node.authority.version();
  }
  if (is_stranger(request)) context.may_read = std::not_fn(is_secret_topic);
  context.waits_for_store = !request.from_peer;
  context.reader = request.connection->session.input.watch();
  request.connection->session.fetch = request.node.fetch.handle(std::move(context), std::move(body), request.version(),
                                                                std::move(reply));
}

}  // namespace weir::broker
