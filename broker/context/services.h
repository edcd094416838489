#pragma once
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "base/auth/rights.h"
#include "base/config/config.h"
#include "base/io/runtime.h"
#include "base/metrics/recent_latency.h"
#include "base/service/routes.h"
#include "base/wire/messages/weir_node_view.h"
#include "broker/admission/produce_gate.h"
#include "broker/context/delayed_tasks.h"
#include "broker/context/request_work.h"
#include "broker/context/slices.h"
#include "replication/controller/quorum_node.h"
#include "replication/metadata/image.h"
#include "replication/partition/replica_manager.h"

namespace weir::service {
class NodeMemory;
class Partitions;
class ScanService;
}  // namespace weir::service

namespace weir::replication {
class Tiers;
}

namespace weir::broker {

class GroupCoordinator;
class TxnCoordinator;
class TxnParticipant;
class ShareCoordinator;
class ShareStateClient;
class ShareSessions;
class TopicCreator;
class ProducerIds;
class FetchHandler;
class Suspects;
class EventService;
class NodeAuthority;
class Authenticator;
class LoginWatch;
class Throttles;
class ClientTable;
class ConnectionQuotas;
class ListenerSecurity;

/// How long a client's request waits for the controller.
inline constexpr Duration kControllerTimeout{30'000'000'000};

/// Takes the response to a request.
template <class Response>
using Reply = std::function<void(Response)>;

/// Waits until this node's metadata image meets a condition. Lives on shard 0.
class MetadataWaiter {
 public:
  explicit MetadataWaiter(io::Runtime& runtime) : runtime_(runtime) {}
  using Predicate = std::function<bool(const replication::MetadataImage&)>;
  /// Calls `done` once: with true when `holds` accepts an image (at once if that is `now`), or false after `timeout`.
  void wait(const replication::ImagePtr& now, Predicate holds, Duration timeout, std::function<void(bool)> done);
  void on_image(const replication::MetadataImage& image);

 private:
  struct Wait {
    Predicate holds;
    std::function<void(bool)> done;
    std::unique_ptr<io::Timer> timer;
  };
  io::Runtime& runtime_;
  std::list<Wait> waits_;
};

/// An entry of the audit log that is not a request to a route.
struct AuditNote {
  auth::Identity who;
  const char* kind;  // "DENIED", "LOGIN", or "KAFKA" for a request that changes who may do what
  std::string what;
  ErrorCode outcome = ErrorCode::none;
  std::string input{};
};

/// The parts of the node that API handlers use. Everything lives on the shard's thread and outlives every request.
struct Services {
  io::Runtime& runtime;
  const config::BrokerConfig& config;
  log::LogSet& logs;
  replication::QuorumNode& quorum;
  replication::ReplicaManager& replicas;
  replication::Transport& peers;
  MetadataWaiter& metadata_waiter;
  TopicCreator& topics;
  ProducerIds& producer_ids;
  GroupCoordinator& groups;
  TxnCoordinator& transactions;
  TxnParticipant& txn_participant;
  ShareCoordinator& share_states;
  ShareStateClient& share_state_client;
  ShareSessions& share_sessions;
  FetchHandler& fetch;
  Suspects& suspects;
  NodeAuthority& authority;
  /// Listeners for which no host is configured: their clients are told the address that they connected to.
  std::vector<std::string> dialled_listeners{};
  /// Only these listeners accept the APIs that controllers use among themselves; empty: every listener does.
  std::vector<std::string> controller_listeners{};
  /// The listeners through which other nodes come.
  std::vector<std::string> peer_listeners{};
  ListenerSecurity* security = nullptr;    // the listeners' protocols and certificates
  Authenticator* authenticator = nullptr;  // null if no listener has SASL
  LoginWatch* login_watch = nullptr;       // what is wrong with logins
  Throttles* throttles = nullptr;          // the quotas of clients
  ClientTable* clients = nullptr;          // who they are, and what they were refused
  const ConnectionQuotas* connection_quotas = nullptr;
  service::NodeMemory* memory = nullptr;
  replication::Tiers* tiers = nullptr;
  std::function<void(AuditNote)> audit{};  // set by broker/diagnosis/status
  RequestWork request_work{runtime};
  Slices listings{runtime};
  DelayedTasks delayed{runtime};
  ProduceGate produce_gate{runtime};
  /// How many connections wait for memory to receive a request.
  std::function<size_t()> request_memory_waits{};
  /// The memory that requests, responses and the caches of records hold.
  std::function<int64_t()> cache_and_queue_bytes{};
  size_t pool_bytes_min = 2 << 20;  // a produce request that costs as much as so many plain bytes is checked in the
                                    // pool
  metrics::RecentLatency produce_latency{};  // from the arrival of a produce request to its response
  /// What this node knows about itself, for the dashboards of the other nodes; set by broker/diagnosis/status.
  std::function<wire::WeirNodeViewResponse(const wire::WeirNodeViewRequest&)> node_view{};
  /// Serves a request of a command or of another node; set by broker/local.
  std::function<void(service::Request, service::Respond)> call_route{};
  /// See service::Node::partitions(); set by broker/local.
  std::function<std::unique_ptr<service::Partitions>()> open_partitions{};
  /// See service::Node::fence_flink().
  std::function<bool(std::string_view client_id)> flink_may_write{};
  service::ScanService* scans = nullptr;  // set while the node runs jobs
  EventService* events = nullptr;         // set while the node serves clients

  const replication::MetadataImage& image() const { return *replicas.image(); }
  BrokerId node_id() const { return config.node_id; }
  bool takes_controller_apis(const std::string& listener) const;
};

}  // namespace weir::broker
