#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/cluster/version_levels.h"
#include "base/config/config.h"
#include "base/io/runtime_link.h"
#include "base/service/partition_ends.h"
#include "base/service/partitions.h"
#include "base/service/routes.h"
#include "base/service/scan_service.h"
#include "base/service/state_log.h"

namespace weir::service {

class NodeMemory;

struct Topic {
  Uuid id;
  size_t partitions = 0;
};

struct BrokerCount {
  size_t registered = 0, up = 0;
};

/// Everything that a service may ask of its node; broker/local implements it. Used on the event loop. It outlives the
/// services and all that it creates for them.
class Node {
 public:
  Node(io::Runtime& loop, const config::BrokerConfig& settings, auth::Authority& decides, NodeMemory& bytes, bool safe)
      : runtime(loop), config(settings), authority(decides), memory(bytes), safe_mode(safe) {}
  virtual ~Node() { loop_link->close(); }

  io::Runtime& runtime;  // the event loop
  const std::shared_ptr<io::RuntimeLink> loop_link = std::make_shared<io::RuntimeLink>(runtime);
  const config::BrokerConfig& config;
  auth::Authority& authority;
  NodeMemory& memory;  // any thread may use it
  /// Services follow their state and take changes to it, but compile, run, evaluate and send nothing.
  const bool safe_mode;
  PartitionEnds* ends = nullptr;  // null on a node that shows no status
  BrokerId node_id() const { return config.node_id; }
  /// What the owner of a job or rule may do. What has no owner belongs to the cluster, and may do everything.
  auth::Rights rights_of(const std::optional<auth::Identity>& owner) const {
    return owner ? auth::Rights(authority, *owner) : auth::Rights();
  }
  /// The owner of what a request creates: none if the node sent it, or an anonymous user whom nothing limits.
  static std::optional<auth::Identity> owner_for(const auth::Rights& rights) {
    const bool nobody = rights.of_node() || (rights.who().principal == auth::kAnonymous && rights.unlimited());
    return nobody ? std::nullopt : std::optional(rights.who());
  }

  /// What all nodes understand. A service stores nothing that needs a higher level.
  virtual WeirVersion weir_version() const = 0;
  virtual std::optional<Topic> topic(const std::string& name) const = 0;
  /// The largest batch that the topic's settings allow.
  virtual size_t batch_bytes_max(const std::string& topic) const = 0;
  virtual std::set<std::string> topic_names() const = 0;
  virtual BrokerCount brokers() const = 0;
  virtual bool is_compacted(const std::string& topic) const = 0;
  virtual std::string cluster_id() const = 0;
  /// kNoBroker if there is no such partition, or it has no leader.
  virtual BrokerId leader(const TopicPartition& tp) const = 0;
  /// Calls `changed` at the end of each turn in which topic(), leader() or somebody's rights may have changed.
  [[nodiscard]] virtual Subscription on_metadata(std::function<void()> changed) = 0;
  /// Creates the topic unless it exists, and calls `done` once all its partitions have leaders. A new one gets
  /// the cluster's default number of partitions, or `partitions_min` if that is more.
  virtual void ensure_topic(const std::string& name, std::function<void(ErrorCode)> done,
                            int32_t partitions_min = 1) = 0;
  virtual void next_producer_id(std::function<void(Result<ProducerId>)> done) = 0;

  virtual std::unique_ptr<Partitions> partitions(PartitionsOptions options = {}) = 0;
  /// The log is shrunk when it reaches `shrink_bytes`, or twice the size that it had after the last time.
  virtual std::unique_ptr<StateLog> state_log(std::string topic, StateLog::Follower& follower,
                                              uint64_t shrink_bytes) = 0;
  /// The same for any partition, but only its leader replays it: from the beginning, after each election.
  virtual std::unique_ptr<StateLog> leaders_log(TopicPartition tp, StateLog::Follower& follower,
                                                uint64_t shrink_bytes) = 0;

  /// Sends a request to a route of a node, which may be this one (Route::for_commands), with the request's rights.
  /// Errors: those of the connection, which a node of a release without this API closes.
  virtual void call(BrokerId node, Request request, Duration timeout, std::function<void(Result<Reply>)> done) = 0;
  /// Sends a request to the ScanService of another node.
  virtual void scan(BrokerId node, wire::WeirScanRequest request, Duration timeout,
                    std::function<void(Result<wire::WeirScanResponse>)> done) = 0;
  /// Null: the requests of other nodes are refused.
  virtual void serve_scans(ScanService* scans) = 0;
  /// `may_write` decides on each write of a client whose id begins with kFlinkClientPrefix. Null: all are refused.
  virtual void fence_flink(std::function<bool(std::string_view client_id)> may_write) = 0;
};

}  // namespace weir::service
