#include <algorithm>

#include "broker/api/handlers.h"
#include "broker/context/topic_creator.h"

namespace weir::broker {
namespace {

using Coordinator = wire::FindCoordinatorResponse::Coordinator;

/// The internal topic for a request's key type; null for an unknown type.
const char* topic_of(int8_t key_type, int16_t version) {
  constexpr int8_t kGroup = 0, kTransaction = 1, kShare = 2;
  if (key_type == kGroup) return kOffsetsTopic;
  if (key_type == kTransaction) return kTransactionsTopic;
  return key_type == kShare && version >= 6 ? kShareStateTopic : nullptr;
}

Coordinator find(const ApiRequest& request, const char* topic, const std::string& key) {
  if (topic == kShareStateTopic && std::ranges::count(key, ':') < 2) topic = nullptr;  // see ShareKey::to_string()
  const BrokerId leader = topic ? coordinator_of(request.image(), topic, key) : kNoBroker;
  if (const auto endpoint = endpoint_for(request, leader))
    return {key, leader, endpoint->host, endpoint->port, 0, std::nullopt};
  const ErrorCode code = topic ? ErrorCode::coordinator_not_available : ErrorCode::invalid_request;
  const Status enough = topic ? request.node.topics.check_brokers(topic) : Status();
  return {key, kNoBroker, "", -1, wire_code(code), enough ? std::string(error_phrase(code)) : enough.error().detail};
}

}  // namespace

WEIR_API(FindCoordinator, find_coordinator) {
  const char* topic = topic_of(body.key_type, request.version());
  auto answer = [request, topic, body = std::move(body), reply = std::move(reply)](ErrorCode) {
    if (request.version() < 4) {
      const Coordinator c = find(request, topic, body.key);
      return reply({.error_code = c.error_code,
                    .error_message = c.error_message,
                    .node_id = c.node_id,
                    .host = c.host,
                    .port = c.port});
    }
    wire::FindCoordinatorResponse response{.node_id = kNoBroker, .port = -1};
    for (const std::string& key : body.coordinator_keys) {
      Coordinator& c = response.coordinators.emplace_back(find(request, topic, key));
      if (!c.error_message) c.error_message = "";
    }
    reply(std::move(response));
  };
  // The first lookup creates the topic and waits for its leaders, so that the response is usable at once.
  if (topic && !request.image().topic(topic))
    request.node.topics.ensure(topic, std::move(answer));
  else
    answer(ErrorCode::none);
}

}  // namespace weir::broker
