#include "broker/api/handlers/authorized_operations.h"
#include "broker/api/screen.h"
#include "replication/controller/refusals.h"

/// The guards of all rows whose resource is the cluster.
namespace weir::broker {
namespace {

/// Kafka's getErrorResponse(): some responses repeat the error for each partition of the request.
template <class Response, class Request>
Response cluster_denial(const Request& body, const Error& error) {
  using screen::fail_topics;
  const ErrorCode code = error.code;
  auto out = replication::refuse<Response>(body, code, error.detail);
  if constexpr (std::is_same_v<Request, wire::AlterReplicaLogDirsRequest>) {
    for (const auto& dir : body.dirs) fail_topics(out.results, dir.topics, code);
  } else if constexpr (std::is_same_v<Request, wire::ElectLeadersRequest>) {
    if (body.topic_partitions) fail_topics(out.replica_election_results, *body.topic_partitions, code);
  } else if constexpr (std::is_same_v<Request, wire::AlterPartitionReassignmentsRequest>) {
    fail_topics(out.responses, body.topics, code);
  } else if constexpr (std::is_same_v<Request, wire::ListPartitionReassignmentsRequest>) {
    for (size_t i = 0; body.topics && i < body.topics->size(); ++i) {
      out.topics.push_back({(*body.topics)[i].name, {}});
      for (const PartitionId index : (*body.topics)[i].partition_indexes) out.topics[i].partitions.push_back({index});
    }
  } else if constexpr (std::is_same_v<Request, wire::WriteTxnMarkersRequest>) {
    for (const auto& marker : body.markers) {
      out.markers.push_back({marker.producer_id, {}});
      fail_topics(out.markers.back().topics, marker.topics, code);
    }
  } else if constexpr (requires { body.group_id; }) {  // the state of share groups
    fail_topics(out.results, body.topics, code);
  } else if constexpr (std::is_same_v<Request, wire::DescribeUserScramCredentialsRequest>) {
    if (body.users) out.results.assign(body.users->size(), {.error_code = wire_code(code)});
  } else if constexpr (std::is_same_v<Request, wire::DescribeClientQuotasRequest>) {
    out.entries.reset();
  } else if constexpr (std::is_same_v<Request, wire::WeirScanRequest>) {
    out.scans.assign(body.scans.size(), {.error_code = wire_code(code)});
  } else if constexpr (std::is_same_v<Request, wire::WeirEventsRequest>) {
    out.error = error.detail;
  }
  return out;
}

template <class Request, class Response>
bool require_cluster(const Access& access, const Request& body, Reply<Response>& reply) {
  const Status allowed = access.require(auth::kCluster);
  return allowed || screen::respond(reply, cluster_denial<Response>(body, allowed.error()));
}

template <class Request, class Response>
bool guard_cluster(const Access& access, const Request& body, Reply<Response>& reply) {
  return require_cluster(access, body, reply);
}

/// Alter suffices, so that an administrator can abort a hanging transaction.
bool guard_cluster(const Access& access, const wire::WriteTxnMarkersRequest& body,
                   Reply<wire::WriteTxnMarkersResponse>& reply) {
  return screen::may_on_cluster(access.rights, auth::Operation::alter) || require_cluster(access, body, reply);
}

/// Everybody may see the brokers. The controllers need Alter (KIP-919).
bool guard_cluster(const Access& access, const wire::DescribeClusterRequest& body,
                   Reply<wire::DescribeClusterResponse>& reply) {
  constexpr int8_t kControllers = 2;
  screen::amend(reply, [rights = access.rights](wire::DescribeClusterResponse& response) {
    authorized_operations::narrow(response.cluster_authorized_operations, rights, auth::ResourceType::cluster,
                                  auth::kCluster);
  });
  return body.endpoint_type != kControllers ||
         !access.request.node.takes_controller_apis(access.request.connection->listener()) ||
         screen::pass(screen::require_on_cluster(access.rights, auth::Operation::alter), reply);
}

/// Commands need the node's own state and that of its partitions. The rest is for the dashboards of other nodes.
bool guard_cluster(const Access& access, const wire::WeirNodeViewRequest& body,
                   Reply<wire::WeirNodeViewResponse>& reply) {
  screen::amend(reply, [rights = access.rights](wire::WeirNodeViewResponse& view) {
    screen::hide_topics(rights, view.partitions);
    for (auto& partition : view.partitions) partition.readers.clear();
    view.groups.clear();
    view.transactions.clear();
    view.problems.clear();
    view.parts.clear();
    view.backlogs.clear();
  });
  return require_cluster(access, body, reply);
}

}  // namespace

#define GUARD_FOR_cluster(Name) \
  WEIR_GUARD(Name) { return guard_cluster(access, std::as_const(body), reply); }
#define GUARD_FOR_topic(Name)
#define GUARD_FOR_group(Name)
#define GUARD_FOR_transactional_id(Name)
#define GUARD_FOR_any(Name)
#define HANDLER(Name, snake, operation, resource, quota) GUARD_FOR_##resource(Name)
#include "broker/api/handlers.def"
#undef GUARD_FOR_cluster
#undef GUARD_FOR_topic
#undef GUARD_FOR_group
#undef GUARD_FOR_transactional_id
#undef GUARD_FOR_any

}  // namespace weir::broker
