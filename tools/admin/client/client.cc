#include "tools/admin/client/client.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "base/text/split.h"
#include "base/util/clock.h"
#include "base/wire/messages/find_coordinator.h"
#include "base/wire/messages/list_offsets.h"

namespace weir::client {
namespace {

constexpr int kFirstAttemptMs = 8'000;

Error unknown_topic(const std::string& name) {
  return Error::reason(ErrorCode::unknown_topic_or_partition, "client", "there is no topic " + name);
}

}  // namespace

Result<std::vector<io::Endpoint>> parse_bootstrap(std::string_view text) {
  // Other errors quote the address, which would show the password.
  if (text.find('@') != std::string_view::npos)
    return Error(ErrorCode::invalid_argument, "client",
                 "a broker's address is HOST:PORT, without USER:PASSWORD@; put the login into the client properties");
  std::vector<io::Endpoint> out;
  for (std::string one : split_list(text)) {
    if (one.starts_with("PLAINTEXT://")) one.erase(0, one.find("://") + 3);
    // Kafka's tools ignore any prefix, but SSL:// must not end in a connection without TLS.
    if (one.find("://") != std::string::npos)
      return Error(ErrorCode::invalid_argument, "client",
                   "a broker's address is HOST:PORT, without NAME://; security.protocol in the client properties sets "
                   "the protocol");
    if (one.empty()) continue;
    bool has_port = one.find(':') != std::string::npos && one.back() != ']';
    TRY_ASSIGN(io::Endpoint endpoint, io::Endpoint::parse(has_port ? one : one + ":9092"));
    out.push_back(std::move(endpoint));
  }
  if (out.empty())
    return Error(ErrorCode::invalid_argument, "client", "no bootstrap server is given; expected HOST:PORT,…");
  return out;
}

Status answered(int16_t code, const std::string& what, const std::optional<std::string>& message) {
  if (code == 0) return {};
  if (!message || message->empty()) return Error(static_cast<ErrorCode>(code), "client", what);
  bool names_it = message->find(what) != std::string::npos;
  return Error::reason(static_cast<ErrorCode>(code), "client", names_it ? *message : what + ": " + *message);
}

void ClientOptions::set_timeout(int timeout_ms) {
  retry_ms = connection.request_timeout_ms = connection.connect_timeout_ms = timeout_ms;
  first_attempt_ms = std::min(kFirstAttemptMs, timeout_ms);
}

Patience::Patience(int limit_ms, int pause_ms_max, const std::atomic<bool>* stop)
    : deadline_ms_(mono_clock_ms() + limit_ms), pause_ms_max_(pause_ms_max), stop_(stop) {}

int64_t Patience::left_ms() const { return deadline_ms_ - mono_clock_ms(); }

bool Patience::pause() {
  const int64_t left = left_ms();
  if (left <= 0 || (stop_ && *stop_)) return false;
  std::this_thread::sleep_for(std::chrono::milliseconds(std::min<int64_t>(left, pause_ms_)));
  pause_ms_ = std::min(pause_ms_ * 2, pause_ms_max_);
  return true;
}

Client::Attempt::Attempt(Client& client, const Patience& patience)
    : client_(client), outer_limit_ms_(client.limit_ms_), began_ms_(mono_clock_ms()) {
  const ClientOptions& options = client.options_;
  if (options.first_attempt_ms == 0) return;
  const bool has_other_nodes = options.bootstrap.size() > 1 || client.brokers_.size() > 1;
  const int64_t wanted = std::min<int64_t>(has_other_nodes ? client.attempt_ms_ : INT32_MAX, patience.left_ms());
  client.limit_requests(
      static_cast<int>(std::min<int64_t>(std::max<int64_t>(wanted, options.first_attempt_ms), outer_limit_ms_)));
}

Client::Attempt::~Attempt() {
  if (client_.options_.first_attempt_ms == 0) return;
  if (mono_clock_ms() - began_ms_ >= client_.attempt_ms_)
    client_.attempt_ms_ = std::min(client_.attempt_ms_, INT32_MAX / 2) * 2;
  client_.limit_requests(outer_limit_ms_);
}

void Client::limit_requests(int ms) {
  limit_ms_ = ms;
  for (const auto& [address, connection] : connections_) connection->set_request_timeout(ms);
}

Result<Connection*> Client::at(const io::Endpoint& endpoint) {
  std::string key = endpoint.to_string();
  auto it = connections_.find(key);
  if (it != connections_.end() && !it->second->broken()) return it->second.get();
  connections_.erase(key);
  ConnectionOptions limited = options_.connection;
  limited.request_timeout_ms = limit_ms_;
  const bool is_cut_short = limit_ms_ < options_.connection.request_timeout_ms;
  if (is_cut_short) limited.connect_timeout_ms = std::min(limited.connect_timeout_ms, limit_ms_);
  const int64_t began_ms = mono_clock_ms();
  auto opened = Connection::open(endpoint, limited);
  if (!opened) {
    failed_ms_[key] = mono_clock_ms();
    // The node may only be slow, and there is time to try again.
    if (is_cut_short && mono_clock_ms() - began_ms >= limit_ms_) reached_ = true;
    return opened.error();
  }
  failed_ms_.erase(key);
  reached_ = true;
  return (connections_[key] = std::move(*opened)).get();
}

int Client::rank_of(const io::Endpoint& endpoint) const {
  const std::string key = endpoint.to_string();
  auto failed = failed_ms_.find(key);
  auto known = connections_.find(key);
  const bool open = known != connections_.end() && !known->second->broken();
  const bool failed_lately = failed != failed_ms_.end() && mono_clock_ms() - failed->second < 5000;
  if (!open && (known != connections_.end() || failed_lately)) return 4;
  if (key == distrusted_) return 3;
  if (failed_lately) return 2;  // it is open, and what it told was wrong: there may be several of its kind
  return open ? 0 : 1;
}

void Client::forget_leaders() {
  topics_.clear();
  coordinators_.clear();
  distrusted_ = metadata_from_;
  if (!distrusted_.empty()) failed_ms_[distrusted_] = mono_clock_ms();
}

Result<Connection*> Client::any() {
  std::vector<io::Endpoint> candidates = options_.bootstrap;
  for (const auto& [id, endpoint] : brokers_) {
    if (std::find(candidates.begin(), candidates.end(), endpoint) == candidates.end()) candidates.push_back(endpoint);
  }
  std::stable_sort(candidates.begin(), candidates.end(),
                   [this](const auto& a, const auto& b) { return rank_of(a) < rank_of(b); });
  std::string tried;
  std::optional<Error> explained;
  for (const io::Endpoint& endpoint : candidates) {
    auto connection = at(endpoint);
    if (connection) {
      metadata_from_ = endpoint.to_string();
      return connection;
    }
    // A login that one node refuses is not tried at the others.
    const bool says_all = connection.error().form == Error::Form::reason;
    if (candidates.size() == 1 || (says_all && !error_is_retriable(connection.code()))) return connection.error();
    if (says_all && !explained) explained = connection.error();
    tried += (tried.empty() ? "" : "; ") + connection.error().detail;
  }
  return explained.value_or(Error(ErrorCode::connection_failed, "client", tried));
}

Result<Connection*> Client::node(BrokerId id) {
  if (const auto known = options_.addresses.find(id); known != options_.addresses.end()) return at(known->second);
  if (!brokers_.contains(id)) TRY(metadata(std::vector<std::string>{}));
  auto it = brokers_.find(id);
  if (it == brokers_.end())
    return Error(ErrorCode::leader_not_available, "client", "node " + std::to_string(id) + " is not up");
  auto connection = at(it->second);
  if (!connection) brokers_.erase(id);
  return connection;
}

Result<Connection*> Client::coordinator(const std::string& key, KeyType type) {
  return retry([&]() -> Result<Connection*> {
    if (auto it = coordinators_.find({type, key}); it != coordinators_.end()) {
      auto known = node(it->second);
      if (known) return known;
      coordinators_.erase({type, key});
    }
    wire::FindCoordinatorRequest request;
    request.key = key;
    request.key_type = static_cast<int8_t>(type);
    // Version 3: one key, one response.
    TRY_ASSIGN(auto response, (call_any<wire::FindCoordinatorRequest, wire::FindCoordinatorResponse>(request, 3)));
    TRY(answered(response.error_code,
                 (type == KeyType::group ? "coordinator of group " : "coordinator of transaction ") + key,
                 response.error_message));
    brokers_[response.node_id] = {response.host, static_cast<uint16_t>(response.port)};
    TRY_ASSIGN(Connection * connection, node(response.node_id));
    coordinators_[{type, key}] = response.node_id;
    return connection;
  });
}

Result<wire::MetadataResponse> Client::metadata(const std::optional<std::vector<std::string>>& topics) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.reset();
  if (topics) {
    request.topics.emplace();
    for (const std::string& name : *topics) {
      wire::MetadataRequest::MetadataRequestTopic t;
      t.name = name;
      request.topics->push_back(std::move(t));
    }
  }
  TRY_ASSIGN(auto response,
             (retry([&] { return call_any<wire::MetadataRequest, wire::MetadataResponse>(request, 12); })));
  brokers_.clear();
  for (const auto& b : response.brokers) brokers_[b.node_id] = {b.host, static_cast<uint16_t>(b.port)};
  for (const auto& t : response.topics) {
    if (t.error_code == 0 && t.name) topics_[*t.name] = t;
  }
  return response;
}

Result<const TopicMetadata*> Client::topic(const std::string& name, bool create) {
  if (auto it = topics_.find(name); it != topics_.end()) return &it->second;
  Patience patience(options_.retry_ms, options_.retry_pause_ms_max, options_.stop);
  for (;;) {
    wire::MetadataRequest request;
    request.allow_auto_topic_creation = create;
    request.topics->emplace_back().name = name;
    TRY_ASSIGN(auto response,
               (retry([&] { return call_any<wire::MetadataRequest, wire::MetadataResponse>(request, 12); })));
    for (const auto& b : response.brokers) brokers_[b.node_id] = {b.host, static_cast<uint16_t>(b.port)};
    if (response.topics.size() != 1) return unknown_topic(name);
    auto& t = response.topics[0];
    auto code = static_cast<ErrorCode>(t.error_code);
    bool missing = code == ErrorCode::unknown_topic_or_partition;
    if (missing && !create) return unknown_topic(name);
    bool led = std::all_of(t.partitions.begin(), t.partitions.end(), [](const auto& p) { return p.leader_id >= 0; });
    if (code == ErrorCode::none && (led || !create)) return &(topics_[name] = std::move(t));
    if (code != ErrorCode::none && !error_is_retriable(code)) return answered(t.error_code, "topic " + name).error();
    if (!patience.pause()) {
      if (code == ErrorCode::none) return &(topics_[name] = std::move(t));
      return answered(t.error_code, "topic " + name).error();
    }
  }
}

Result<BrokerId> Client::leader(const TopicPartition& tp) {
  TRY_ASSIGN(const TopicMetadata* t, topic(tp.topic));
  const auto index = static_cast<size_t>(tp.partition);
  const bool in_order = index < t->partitions.size() && t->partitions[index].partition_index == tp.partition;
  for (const auto& p : std::span(t->partitions).subspan(in_order ? index : 0)) {
    if (p.partition_index != tp.partition) continue;
    if (p.leader_id < 0) return Error(ErrorCode::leader_not_available, "client", tp.to_string());
    return p.leader_id;
  }
  return Error(ErrorCode::invalid_partitions, "client",
               tp.topic + " has " + std::to_string(t->partitions.size()) + " partitions, there is no number " +
                   std::to_string(tp.partition));
}

Result<std::vector<TopicPartition>> Client::partitions_of(const std::string& name) {
  TRY_ASSIGN(const TopicMetadata* t, topic(name));
  std::vector<TopicPartition> out;
  for (const auto& p : t->partitions) out.push_back({name, p.partition_index});
  std::sort(out.begin(), out.end());
  return out;
}

Result<std::map<TopicPartition, Offset>> Client::list_offsets(const std::vector<TopicPartition>& partitions,
                                                              int64_t timestamp, bool committed) {
  return retry([&]() -> Result<std::map<TopicPartition, Offset>> {
    std::map<BrokerId, wire::ListOffsetsRequest> by_leader;
    for (const TopicPartition& tp : partitions) {
      TRY_ASSIGN(BrokerId id, leader(tp));
      wire::ListOffsetsRequest& request = by_leader[id];
      request.replica_id = -1;
      request.isolation_level = committed ? 1 : 0;
      if (request.topics.empty() || request.topics.back().name != tp.topic)
        request.topics.emplace_back().name = tp.topic;
      auto& p = request.topics.back().partitions.emplace_back();
      p.partition_index = tp.partition;
      p.timestamp = timestamp;
    }
    std::map<TopicPartition, Offset> out;
    for (const auto& [id, request] : by_leader) {
      TRY_ASSIGN(auto response, (call_node<wire::ListOffsetsRequest, wire::ListOffsetsResponse>(id, request, 7)));
      for (const auto& t : response.topics) {
        for (const auto& p : t.partitions) {
          TopicPartition tp{t.name, p.partition_index};
          TRY(answered(p.error_code, tp.to_string()));
          out[tp] = p.offset;
        }
      }
    }
    return out;
  });
}

}  // namespace weir::client
