#include "broker/api/tally.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/service/flink_clients.h"
#include "base/text/ip_address.h"
#include "broker/diagnosis/refusals/client_table.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

// The errors of further topics in one response only add to the totals.
constexpr size_t kNamedErrorsMax = KnownClient::kErrorsMax;

void note_library(const ClientSession& session) {
  if (session.client && !session.software_name.empty())
    session.client->library = session.software_name + " " + session.software_version;
}

/// The actions of a dashboard are counted as the HTTP requests that they are.
bool is_own_traffic(const ApiRequest& request) {
  const ClientSession& session = request.connection->session;
  const bool claims_it = session.client_id == "weir-dashboard" ||
                         (session.client_id == replication::kPeerClientId && !session.authenticated);
  return claims_it && std::ranges::count(request.node.peer_listeners, request.connection->listener()) > 0;
}

KnownClient::Topic* add_topic_bytes(const Services& node, KnownClient& client, const std::string& name, const Uuid& id,
                                    bool written, size_t bytes) {
  KnownClient::Topic* topic = client.find_topic(name, id);
  if (!topic && client.topics.size() < KnownClient::kTopicsMax) {
    if (const auto* known = name.empty() ? node.image().topic(id) : node.image().topic(name))
      topic = client.add_topic(known->name, known->id);
  }
  client.add_bytes(topic, written, bytes, node.runtime.now());
  return topic;
}

/// Weir's own commands are short-lived by design.
void count_churn(const ApiRequest& request, Churn::Of of) {
  const KnownClient* client = request.connection->session.client.get();
  if (client && client->id != "weir" && !client->id.starts_with("weir-"))
    request.node.clients->churn.add(of, client->who, client->id, request.node.runtime.now());
}

/// The equal errors of one topic in a response.
struct TopicErrors {
  wire::ResponseError first;
  int64_t count = 0;
};

/// Errors that say nothing about a client's health, although the same error of another request would.
bool is_expected(const Services& node, const ClientSession& session, wire::ApiKey api, const ClientRefusal& refusal) {
  if (session.client_id == "weir-drill") return true;
  // The fence of a handover has a finding of its own.
  if (refusal.code == ErrorCode::not_enough_replicas && service::is_of_handover(session.client_id)) return true;
  // A command shows its error to the person who typed it, and looks for internal topics that it can do without.
  if (session.software_name == "weir" &&
      (!is_flow_api(api) ||
       (api == wire::ApiKey::Metadata && (refusal.topic.empty() || refusal.topic.starts_with("__")))))
    return true;
  // It describes a partition, which the client may not need.
  return api == wire::ApiKey::Metadata && refusal.is_retried() && node.image().topic(refusal.topic) != nullptr;
}

}  // namespace

void tally_request(const ApiRequest& request) {
  using wire::ApiKey;
  ClientSession& session = request.connection->session;
  if (request.from_peer) {
    session.is_own = true;
    return;
  }
  ClientTable& table = *request.node.clients;
  const MonoTime now = request.node.runtime.now();
  const auto& sent = request.header.client_id;
  const std::string_view id = sent ? std::string_view(*sent).substr(0, KnownClient::kIdMax) : "";
  if (!session.client || session.is_own || session.client_id != id) {
    const bool is_new_connection = !session.client;
    session.client_id = id;
    session.is_own = is_own_traffic(request);
    session.client = session.authenticated && !session.is_own ? table.client(id, session.identity, now) : nullptr;
    if (!session.client) return;
    session.client->logged_in = true;
    note_library(session);
    if (is_new_connection) count_churn(request, Churn::Of::connections);
  }
  session.client->last = now;
  session.client->requests.add(1, now);

  const auto api = static_cast<ApiKey>(request.header.api_key);
  if (session.reached_leader || api == ApiKey::Metadata || api == ApiKey::FindCoordinator ||
      api == ApiKey::InitProducerId || (!is_flow_api(api) && api != ApiKey::ListOffsets))
    return;
  session.reached_leader = true;
  if (table.reached_listeners.insert(request.connection->listener()).second)
    table.end_run({}, unreached_address(request.connection->listener(), ""));
}

void tally_refusal(Services& node, const Connection& connection, RefusalCause cause, const std::string& why) {
  const ClientSession& session = connection.session;
  const MonoTime now = node.runtime.now();
  const auto client = session.is_own ? nullptr : node.clients->client(session.client_id, session.identity, now);
  ClientRefusal refusal = connection_refusal(cause, connection.listener(), why);
  if (cause == RefusalCause::login_failed && !session.sasl)
    refusal.remedy = "The client needs a valid certificate that the node trusts.";
  node.clients->refused(client.get(), std::move(refusal), now);
}

void Tally::look_at(const ApiRequest& request, const wire::ProduceRequest& body) {
  KnownClient* client = request.connection->session.client.get();
  if (!client) return;
  for (const auto& topic : body.topic_data) {
    size_t bytes = 0;
    for (const auto& partition : topic.partition_data) bytes += partition.records ? chain_size(*partition.records) : 0;
    add_topic_bytes(*node_, *client, topic.name, topic.topic_id, true, bytes);
  }
}

void Tally::look_at(const ApiRequest&, const wire::FindCoordinatorRequest& body) {
  if (body.key_type == 0) group_ = body.coordinator_keys.size() == 1 ? body.coordinator_keys[0] : body.key;
}

void Tally::look_at(const ApiRequest& request, const wire::InitProducerIdRequest& body) {
  if (!body.transactional_id) count_churn(request, Churn::Of::producers);
}

/// A wrong advertised address causes no error here. Its sign is that clients keep asking for a topic that this node
/// leads, are sent to another address than the one they used, and nobody has ever come to write or read.
void Tally::look_at(const ApiRequest& request, const wire::MetadataRequest& body) {
  const Connection& connection = *request.connection;
  const KnownClient* asker = connection.session.client.get();
  only_looks_ = asker && !asker->groups.empty() && std::ranges::none_of(asker->topics, &KnownClient::Topic::writes);
  if (!connection.session.client || connection.session.software_name == "weir" || !body.topics ||
      body.topics->empty() || node_->clients->reached_listeners.contains(connection.listener()))
    return;
  const auto* topic = request.image().topic(body.topics->front().name.value_or(""));
  const auto told = endpoint_for(request, node_->node_id());
  if (!topic || !told ||
      std::ranges::count(topic->partitions, node_->node_id(), &replication::PartitionImage::leader) == 0)
    return;
  const io::Endpoint& used = connection.local();
  const bool same_host = told->host == used.host ||
                         (told->host == "localhost" && (used.host == "127.0.0.1" || used.host == "::1"));
  if (same_host && told->port == used.port) return;
  ClientRefusal sign = unreached_address(connection.listener(), told->to_string());
  // A name may stand for the very address that the client has used.
  if (told->port == used.port && told->host != "localhost" && canonical_ip(told->host).empty())
    sign.severity = service::Severity::info;
  node_->clients->suspect(std::move(sign), node_->runtime.now());
}

bool Tally::settles(Connection& connection, const wire::ProduceResponse& response) const {
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partition_responses)
      if (partition.error_code != 0) return false;
  }
  return !connection.session.client || !connection.session.client->awaits_success;
}

bool Tally::settles(Connection& connection, const wire::FetchResponse& response) const {
  KnownClient* client = connection.session.client.get();
  if (!client) return false;
  bool good = response.error_code == 0;
  for (const auto& topic : response.responses) {
    size_t bytes = 0;
    for (const auto& partition : topic.partitions) {
      good = good && partition.error_code == 0;
      bytes += partition.records ? chain_size(*partition.records) : 0;
    }
    KnownClient::Topic* known = add_topic_bytes(*node_, *client, topic.topic, topic.topic_id, false, bytes);
    if (!known || !service::is_of_handover(client->id)) continue;
    for (const auto& partition : topic.partitions)
      if (partition.error_code == 0) known->partitions.insert(partition.partition_index);
  }
  return good && !client->awaits_success;
}

bool Tally::settles(Connection& connection, const wire::ShareFetchResponse& response) const {
  if (!connection.session.client) return false;
  for (const auto& topic : response.responses) {
    size_t bytes = 0;
    for (const auto& partition : topic.partitions) bytes += partition.records ? chain_size(*partition.records) : 0;
    add_topic_bytes(*node_, *connection.session.client, {}, topic.topic_id, false, bytes);
  }
  return false;
}

bool Tally::settles(Connection& connection, const wire::ApiVersionsResponse&) const {
  note_library(connection.session);
  return false;
}

bool Tally::settles(Connection&, const wire::WeirCallResponse& response) const {
  if (response.status >= 400)
    node_->clients->refused(nullptr, {"WeirCall", std::to_string(response.status)}, node_->runtime.now());
  return true;
}

void Tally::add_outcomes(Connection& connection, const wire::Layout& layout, const void* response) const {
  KnownClient* client = connection.session.client.get();
  const bool awaits_success = client && client->awaits_success;
  std::vector<TopicErrors> errors;
  std::map<ErrorCode, int64_t> unnamed;
  std::vector<std::string_view> served;  // topics
  std::string_view group = group_;
  const auto collect = [&](wire::ResponseError outcome) {
    if (!outcome.group.empty()) group = outcome.group;
    if (outcome.code == ErrorCode::none && !awaits_success) return;
    outcome.group = group;
    if (const auto* topic = outcome.topic.empty() ? node_->image().topic(outcome.topic_id) : nullptr)
      outcome.topic = topic->name;
    if (outcome.code == ErrorCode::none) {
      if (served.empty() || served.back() != outcome.topic) served.push_back(outcome.topic);
      return;
    }
    for (TopicErrors& known : errors) {
      if (known.first.code == outcome.code && known.first.topic == outcome.topic) {
        ++known.count;
        return;
      }
    }
    if (errors.size() < kNamedErrorsMax)
      errors.push_back({outcome, 1});
    else
      ++unnamed[outcome.code];
  };
  wire::visit_response_errors(layout, response, version_, std::cref(collect));

  const wire::ApiRow& row = *wire::find_api(api_);
  const auto api = static_cast<wire::ApiKey>(api_);
  const MonoTime now = node_->runtime.now();
  if (client && !group_.empty() && is_flow_api(api) && api != wire::ApiKey::FindCoordinator) client->add_group(group_);
  const auto succeeded = [&](const ClientRefusal& earlier) {
    if (earlier.group != group) return false;
    // The response of a fetch session leaves out the partitions that have no news.
    if (earlier.topic.empty() || (earlier.kind == ClientRefusal::Kind::reads && earlier.is_retried()))
      if (errors.empty()) return true;
    return !earlier.topic.empty() && std::ranges::count(served, earlier.topic) > 0 &&
           std::ranges::none_of(errors, [&](const TopicErrors& e) { return e.first.topic == earlier.topic; });
  };
  if (awaits_success) client->on_success(row.name, std::cref(succeeded), now);
  for (const auto& [outcome, count] : errors) {
    ClientRefusal refusal = kafka_refusal(row, outcome.code);
    refusal.topic = outcome.topic;
    refusal.group = outcome.group;
    refusal.transactional_id = transactional_id_;
    refusal.detail = outcome.message;
    // Whoever only waits for a topic loses nothing, whereas a producer's records expire.
    if (only_looks_ && outcome.code == ErrorCode::unknown_topic_or_partition)
      refusal.severity = service::Severity::info;
    const bool listed = !is_expected(*node_, connection.session, api, refusal);
    node_->clients->refused(listed ? client : nullptr, std::move(refusal), now, count);
  }
  for (const auto& [code, count] : unnamed) node_->clients->refused(nullptr, kafka_refusal(row, code), now, count);
}

}  // namespace weir::broker
