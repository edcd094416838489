#include <algorithm>
#include <unordered_set>

#include "broker/api/handlers.h"
#include "broker/api/handlers/key_reload.h"
#include "broker/api/handlers/letter_owner.h"
#include "replication/controller/refusals.h"
#include "replication/metadata/history.h"

/// Requests that only the active controller can decide. A client may send them to any broker, which forwards them; from
/// another node they are served here or refused, so that no request is forwarded in circles.
namespace weir::broker {
namespace {

/// Kafka's brokers have one limit for all that they forward. Only `weir --timeout` asks for a longer one, up to an
/// hour.
template <class Request>
Duration forwarding_time(const ApiRequest& request, const Request& body) {
  if constexpr (requires { body.timeout_ms; }) {
    if (request.connection && request.connection->session.software_name == "weir")
      return std::clamp<Duration>(std::chrono::milliseconds(body.timeout_ms), kControllerTimeout,
                                  std::chrono::hours(1));
  }
  return kControllerTimeout;
}

template <class Request, class Response>
void forward(const ApiRequest& request, Request body, Reply<Response> reply) {
  if (request.from_peer) return request.node.quorum.handle(body, {request.version()}, std::move(reply));
  request.node.quorum.call(
      body, request.version(), forwarding_time(request, body),
      [body, reply = std::move(reply)](Result<Response> response) {
        reply(response ? std::move(*response) : replication::refuse<Response>(body, wire_error(response.code())));
      });
}

template <class Request, class Response>
void serve(const ApiRequest& request, const Request& body, Reply<Response> reply) {
  request.node.quorum.handle(body, {request.version()}, std::move(reply));
}

/// Sends the response once this node's own metadata shows the topics, so that the client's next request finds them.
void when_visible(const ApiRequest& request, wire::CreateTopicsResponse response,
                  Reply<wire::CreateTopicsResponse> reply) {
  std::vector<std::string> made;
  for (const auto& t : response.topics) {
    if (t.error_code == 0) made.push_back(t.name);
  }
  auto shared = std::make_shared<wire::CreateTopicsResponse>(std::move(response));
  request.node.metadata_waiter.wait(
      request.node.replicas.image(),
      [made](const replication::MetadataImage& image) {
        return std::all_of(made.begin(), made.end(),
                           [&](const std::string& name) { return image.topic(name) != nullptr; });
      },
      std::chrono::seconds(2), [shared, reply = std::move(reply)](bool) { reply(std::move(*shared)); });
}

}  // namespace

WEIR_API(CreateTopics, create_topics) {
  if (request.from_peer || body.validate_only) return forward(request, std::move(body), std::move(reply));
  forward<wire::CreateTopicsRequest, wire::CreateTopicsResponse>(
      request, std::move(body), [request, reply = std::move(reply)](wire::CreateTopicsResponse response) mutable {
        when_visible(request, std::move(response), std::move(reply));
      });
}
WEIR_API(DeleteTopics, delete_topics) {
  request.connection->session.deleted_topics = true;
  forward(request, std::move(body), std::move(reply));
}
WEIR_API(CreatePartitions, create_partitions) { forward(request, std::move(body), std::move(reply)); }
WEIR_API(IncrementalAlterConfigs, incremental_alter_configs) {
  if (asks_for_key_reload(body)) return reload_keys(request, body, std::move(reply));
  note_letter_owner(request, body);
  forward(request, std::move(body), std::move(reply));
}
WEIR_API(AlterConfigs, alter_configs) {
  note_letter_owner(request, body);
  forward(request, std::move(body), std::move(reply));
}
WEIR_API(WeirCopyTopics, weir_copy_topics) {
  if (!body.only_wait) return forward(request, std::move(body), std::move(reply));
  if (body.wants_histories)
    return reply({.has_histories = true, .histories = replication::all_histories(request.image())});
  request.node.metadata_waiter.wait(
      request.node.replicas.image(),
      [body = std::move(body)](const replication::MetadataImage& image) { return replication::shows(image, body); }, 2s,
      [reply = std::move(reply)](bool shown) {
        reply({wire_code(shown ? ErrorCode::none : ErrorCode::request_timed_out)});
      });
}
WEIR_API(ElectLeaders, elect_leaders) {
  // Each entry may become a metadata record, so a partition counts once.
  std::unordered_set<TopicPartition> seen;
  if (body.topic_partitions) {
    for (auto& topic : *body.topic_partitions)
      std::erase_if(topic.partitions, [&](PartitionId p) { return !seen.insert({topic.topic, p}).second; });
  }
  forward(request, std::move(body), std::move(reply));
}
WEIR_API(AlterPartitionReassignments, alter_partition_reassignments) {
  forward(request, std::move(body), std::move(reply));
}
WEIR_API(ListPartitionReassignments, list_partition_reassignments) {
  forward(request, std::move(body), std::move(reply));
}
WEIR_API(UpdateFeatures, update_features) { forward(request, std::move(body), std::move(reply)); }
WEIR_API(UnregisterBroker, unregister_broker) { forward(request, std::move(body), std::move(reply)); }
WEIR_API(DescribeQuorum, describe_quorum) { forward(request, std::move(body), std::move(reply)); }
WEIR_API(AddRaftVoter, add_raft_voter) { forward(request, std::move(body), std::move(reply)); }
WEIR_API(RemoveRaftVoter, remove_raft_voter) { forward(request, std::move(body), std::move(reply)); }

WEIR_API(UpdateRaftVoter, update_raft_voter) { serve(request, body, std::move(reply)); }
WEIR_API(Vote, vote) { serve(request, body, std::move(reply)); }
WEIR_API(BeginQuorumEpoch, begin_quorum_epoch) { serve(request, body, std::move(reply)); }
WEIR_API(EndQuorumEpoch, end_quorum_epoch) { serve(request, body, std::move(reply)); }
WEIR_API(FetchSnapshot, fetch_snapshot) {
  if (!may_read_metadata_log(request)) return reply({.error_code = wire_code(ErrorCode::cluster_authorization_failed)});
  serve(request, body, std::move(reply));
}
WEIR_API(AlterPartition, alter_partition) { serve(request, body, std::move(reply)); }
WEIR_API(AssignReplicasToDirs, assign_replicas_to_dirs) { serve(request, body, std::move(reply)); }
WEIR_API(BrokerRegistration, broker_registration) { serve(request, body, std::move(reply)); }
WEIR_API(BrokerHeartbeat, broker_heartbeat) { serve(request, body, std::move(reply)); }
WEIR_API(WeirTiers, weir_tiers) { serve(request, body, std::move(reply)); }
WEIR_API(AllocateProducerIds, allocate_producer_ids) { serve(request, body, std::move(reply)); }

}  // namespace weir::broker
