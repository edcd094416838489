#pragma once
#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/util/topic_partition.h"
#include "base/wire/messages/metadata.h"
#include "tools/admin/client/connection.h"

namespace weir::client {

using TopicMetadata = wire::MetadataResponse::MetadataResponseTopic;

struct ClientOptions {
  std::vector<io::Endpoint> bootstrap;
  ConnectionOptions connection;
  /// Where these brokers are reached, whatever they advertise.
  std::map<BrokerId, io::Endpoint> addresses{};
  /// How long an operation is retried while its error may be temporary (a leader is moving, a node is starting).
  int retry_ms = 30'000;
  /// Upper limit of the growing pause between two attempts.
  int retry_pause_ms_max = 500;
  /// If another thread sets it, there are no more retries.
  const std::atomic<bool>* stop = nullptr;
  /// Not 0 if the user has chosen the time limits. An attempt that can be repeated at another node then gives up after
  /// this time, and each further one waits twice as long, so that a frozen node does not use up all the time.
  int first_attempt_ms = 0;

  /// Makes `timeout_ms` the limit of every request.
  void set_timeout(int timeout_ms);
  /// The time for a step that usually gets only `usual_ms`, unless the user has chosen the limits.
  int time_for(int usual_ms) const { return first_attempt_ms > 0 ? retry_ms : usual_ms; }
};

/// Parses "HOST:PORT,HOST:PORT"; the port defaults to 9092. Errors: invalid_argument.
Result<std::vector<io::Endpoint>> parse_bootstrap(std::string_view text);

/// Turns the error code of a response into a Status about `what`; 0 is ok. `message` is the broker's own.
Status answered(int16_t code, const std::string& what, const std::optional<std::string>& message = std::nullopt);

/// A time limit for retries with growing pauses. Also ends when `stop` is set.
class Patience {
 public:
  explicit Patience(int limit_ms, int pause_ms_max = 500, const std::atomic<bool>* stop = nullptr);
  /// Returns false if there is no time left; otherwise pauses and returns true.
  bool pause();
  int64_t left_ms() const;

 private:
  int64_t deadline_ms_;
  int pause_ms_ = 10, pause_ms_max_;
  const std::atomic<bool>* stop_;
};

/// A client of one cluster for command-line tools: connections to its brokers, opened on demand, and the leaders of its
/// partitions. Calls block. Not thread-safe.
class Client {
 public:
  explicit Client(ClientOptions options)
      : options_(std::move(options)),
        limit_ms_(options_.connection.request_timeout_ms),
        attempt_ms_(options_.first_attempt_ms) {}

  /// While it exists, the client's requests belong to an attempt that can be repeated; see `first_attempt_ms`.
  class Attempt {
   public:
    Attempt(Client& client, const Patience& patience);
    Attempt(const Attempt&) = delete;
    Attempt& operator=(const Attempt&) = delete;
    ~Attempt();

   private:
    Client& client_;
    int outer_limit_ms_;
    int64_t began_ms_;
  };

  /// A working connection to a bootstrap server or a known broker. Prefers an open one, and avoids the node that
  /// forget_leaders() distrusts while there are others. Errors: connection_failed, naming each address that was
  /// tried or saying what is wrong with one; those of a login.
  Result<Connection*> any();
  /// Errors: leader_not_available when the cluster does not list the node, connection_failed.
  Result<Connection*> node(BrokerId id);
  enum class KeyType : int8_t { group, transaction };
  /// The coordinator of a consumer group or a transactional id; waits until the cluster has one.
  Result<Connection*> coordinator(const std::string& key, KeyType type = KeyType::group);

  /// Sends one request. It is not repeated if the response is lost; NOT_CONTROLLER and the like are left to the caller.
  template <class Request, class Response>
  Result<Response> call_any(const Request& request, int16_t version_max = Request::kMaxVersion) {
    TRY_ASSIGN(Connection * c, any());
    return c->template call<Request, Response>(request, version_max);
  }
  template <class Request, class Response>
  Result<Response> call_node(BrokerId id, const Request& request, int16_t version_max = Request::kMaxVersion) {
    TRY_ASSIGN(Connection * c, node(id));
    return c->template call<Request, Response>(request, version_max);
  }
  template <class Request, class Response>
  Result<Response> call_coordinator(const std::string& group, const Request& request,
                                    int16_t version_max = Request::kMaxVersion) {
    TRY_ASSIGN(Connection * c, coordinator(group));
    return c->template call<Request, Response>(request, version_max);
  }
  /// Retries `attempt` (which returns a Result) while its error may be temporary, each time with fresh metadata.
  template <class F>
  auto retry(F attempt) -> decltype(attempt()) {
    Patience patience(options_.retry_ms, options_.retry_pause_ms_max, options_.stop);
    for (;;) {
      const Attempt limited(*this, patience);
      auto result = attempt();
      if (result || !may_pass(result.error()) || !patience.pause()) return result;
      forget_leaders();
    }
  }

  /// Fetches metadata from the cluster; nullopt: of all topics. Caches brokers and topics.
  Result<wire::MetadataResponse> metadata(const std::optional<std::vector<std::string>>& topics);
  /// A topic's metadata, from the cache if possible. With `create`, a missing topic is created with the cluster's
  /// defaults (Kafka's auto.create.topics.enable), and this waits until it is ready. Errors:
  /// unknown_topic_or_partition.
  Result<const TopicMetadata*> topic(const std::string& name, bool create = false);
  /// Errors: unknown_topic_or_partition, leader_not_available.
  Result<BrokerId> leader(const TopicPartition& tp);
  /// Offsets of each partition for a timestamp; -1: the end, -2: the start (ListOffsets). A result of -1 means that
  /// there is no record at or after the timestamp. With `committed`, the end is the last stable offset.
  Result<std::map<TopicPartition, Offset>> list_offsets(const std::vector<TopicPartition>& partitions,
                                                        int64_t timestamp, bool committed = false);
  /// All partitions of a topic, in order.
  Result<std::vector<TopicPartition>> partitions_of(const std::string& topic);

  /// Call this after an error that stale metadata explains. Leaders and coordinators are looked up again, at another
  /// node if there is one, because a node that is cut off from the others keeps returning old metadata.
  void forget_leaders();
  const ClientOptions& options() const { return options_; }
  const std::map<BrokerId, io::Endpoint>& brokers() const { return brokers_; }

 private:
  bool may_pass(const Error& error) const {
    return error_is_retriable(error.code) && (reached_ || error.code != ErrorCode::connection_failed);
  }
  Result<Connection*> at(const io::Endpoint& endpoint);
  void limit_requests(int ms);
  /// The order in which any() tries servers; lower is better.
  int rank_of(const io::Endpoint& endpoint) const;

  ClientOptions options_;
  int limit_ms_, attempt_ms_;  // of a request now, and in the next attempt
  std::map<std::string, std::unique_ptr<Connection>> connections_;
  std::map<BrokerId, io::Endpoint> brokers_;
  std::map<std::string, TopicMetadata> topics_;
  std::map<std::pair<KeyType, std::string>, BrokerId> coordinators_;
  std::map<std::string, int64_t> failed_ms_;  // by address: time of the last failure to connect
  std::string metadata_from_, distrusted_;    // addresses
  bool reached_ = false;
};

}  // namespace weir::client
