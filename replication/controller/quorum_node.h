#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io/runtime.h"
#include "base/wire/messages/add_raft_voter.h"
#include "base/wire/messages/allocate_producer_ids.h"
#include "base/wire/messages/alter_client_quotas.h"
#include "base/wire/messages/alter_configs.h"
#include "base/wire/messages/alter_partition.h"
#include "base/wire/messages/alter_partition_reassignments.h"
#include "base/wire/messages/alter_user_scram_credentials.h"
#include "base/wire/messages/assign_replicas_to_dirs.h"
#include "base/wire/messages/begin_quorum_epoch.h"
#include "base/wire/messages/broker_heartbeat.h"
#include "base/wire/messages/broker_registration.h"
#include "base/wire/messages/create_acls.h"
#include "base/wire/messages/create_partitions.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_acls.h"
#include "base/wire/messages/delete_topics.h"
#include "base/wire/messages/describe_quorum.h"
#include "base/wire/messages/elect_leaders.h"
#include "base/wire/messages/end_quorum_epoch.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/fetch_snapshot.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "base/wire/messages/list_partition_reassignments.h"
#include "base/wire/messages/remove_raft_voter.h"
#include "base/wire/messages/unregister_broker.h"
#include "base/wire/messages/update_features.h"
#include "base/wire/messages/update_raft_voter.h"
#include "base/wire/messages/vote.h"
#include "base/wire/messages/weir_copy.h"
#include "base/wire/messages/weir_tiers.h"
#include "base/wire/record_batch.h"
#include "log/log_set.h"
#include "replication/controller/controller_options.h"
#include "replication/metadata/image.h"
#include "replication/metadata/metadata_records.h"
#include "replication/metadata/weir_version.h"
#include "replication/partition/replica_manager.h"
#include "replication/quorum/identity.h"
#include "replication/quorum/quorum_options.h"
#include "replication/quorum/voter_set.h"
#include "replication/transport.h"

namespace weir::replication {

inline constexpr const char* kKRaftVersion = "kraft.version";

struct QuorumNodeOptions {
  BrokerId node_id = kNoBroker;
  bool is_controller = true;  // process.roles
  bool is_broker = true;
  std::string cluster_id;
  Uuid directory_id;            // of the metadata log directory
  std::vector<Uuid> log_dirs;   // registered by the broker
  std::vector<Voter> voters;    // until the log records others; may be empty if there are bootstrap servers
  bool dynamic_voters = false;  // they come from `weir format`, and the first leader records them (KIP-853)
  std::vector<io::Endpoint> bootstrap_servers;      // controller.quorum.bootstrap.servers
  std::optional<io::Endpoint> controller_endpoint;  // QuorumDriverOptions::endpoint
  std::vector<ListenerImage> listeners;             // registered by the broker (advertised.listeners)
  std::string peer_listener;  // inter.broker.listener.name: which of a broker's listeners peers use; empty: the first
                              // one
  std::optional<std::string> rack;
  std::vector<wire::BrokerHeartbeatRequest::InternalTopic> internal_topics;  // as this broker is configured
  std::function<bool(const io::Endpoint&)> is_own_listener;                  // QuorumDriverOptions::is_own_listener
  Uuid incarnation_id;                                                       // zero: drawn at random
  Duration heartbeat_interval{400'000'000};                                  // broker.heartbeat.interval.ms (ours)
  QuorumOptions quorum;
  SnapshotOptions snapshots;
  ControllerOptions controller;
  bool listens_first = false;                             // see QuorumDriverOptions
  bool readmit_voter = false;                             // QuorumDriverOptions::readmit
  std::function<void(const Error&)> on_foreign_metadata;  // QuorumDriverOptions::on_foreign_metadata
};

/// The state of the metadata quorum, for the dashboard and metrics.
struct QuorumView {
  const char* role = "unattached";  // unattached, voted, prospective, candidate, leader, follower, observer
  BrokerId leader = kNoBroker;
  LeaderEpoch epoch = 0;
  BrokerId voted_for = kNoBroker;  // in `epoch`
  Offset high_watermark = 0, log_end = 0, durable = 0;
  std::vector<QuorumReplicaView> replicas;  // on the leader all, with progress; elsewhere only the voters' ids
  std::vector<VoterProblem> voter_problems;
  bool controller_active = false;  // leads, and its state is complete
  BrokerEpoch broker_epoch = -1;   // this broker's registration
  bool broker_fenced = true;
};

/// This node's part in managing the cluster's metadata: quorum member (voter or observer), controller while it leads,
/// broker registration and heartbeats, and requests to the active controller. Lives on shard 0. Owns
/// `__cluster_metadata` in `logs`; nothing else writes to it.
///
/// `handle` serves a request that reached this node as controller or quorum member, and responds with
/// NOT_CONTROLLER or NOT_LEADER_OR_FOLLOWER if it is not that. `call` sends the same controller requests
/// to the active controller, which may be this node; client requests go through it. A request forwarded
/// by a peer has the client id kPeerClientId in its header: pass it to `handle`, never to `call`, so
/// that it cannot travel in circles.
class QuorumNode : public IsrChanger {
 public:
  static std::unique_ptr<QuorumNode> make(io::Runtime& runtime, log::LogSet& logs, Transport& transport,
                                          QuorumNodeOptions options);
  ~QuorumNode() override = default;

  /// Opens or creates the metadata log and starts the timers. Errors: the log's; malformed (QuorumDriver::start).
  virtual Status start() = 0;
  /// Shuts down the broker in a controlled way (its leaderships move), then the quorum member (EndQuorumEpoch makes the
  /// next election immediate). `done` is called once, shortly after `timeout` at the latest.
  virtual void stop(Duration timeout, std::function<void()> done) = 0;

  /// Listeners receive each new image in order, beginning at once with the current one if it is not empty. They must
  /// outlive this object.
  virtual void add_listener(MetadataListener& listener) = 0;
  /// `heard` gets each committed batch after the last snapshot, with the metadata before it. An image may skip states;
  /// these calls are the same on every node.
  using BatchListener = std::function<void(const wire::RecordBatchView&, const MetadataRecords&, const MetadataImage&)>;
  virtual void on_batch(BatchListener heard) = 0;
  /// The newest committed image; never null (empty before the first).
  virtual const ImagePtr& image() const = 0;
  /// Whether this node leads the quorum and its controller is active.
  virtual bool is_leader() const = 0;
  virtual QuorumView view() const = 0;
  virtual QuorumStanding standing() const = 0;
  virtual NodeIdentity identity() const = 0;
  /// As far as this node's log tells.
  virtual VoterSet voters() const = 0;
  /// The committed level of the feature: 0 with static voters, otherwise 1.
  virtual int16_t kraft_version() const = 0;
  virtual ClusterVersion cluster_version() const = 0;
  /// `heard` is called each time this broker is registered, with its epoch.
  virtual void on_broker_epoch(std::function<void(BrokerEpoch)> heard) = 0;
  /// `heard` is called when this broker is first unfenced after a registration. Without the broker role, it is called
  /// once the node has caught up with a leader.
  virtual void on_ready(std::function<void()> heard) = 0;

  /// Reports whether this broker's log directory takes records. While it does not, other replicas lead if they can.
  virtual void report_storage(bool can_write) = 0;
  /// Replication traffic from `node` has arrived, so it runs, even if its signs of life wait in the link's queue.
  virtual void on_traffic(BrokerId node) = 0;

  // --- quorum
  virtual void handle(const wire::VoteRequest&, RequestContext, Reply<wire::VoteResponse>) = 0;
  virtual void handle(const wire::BeginQuorumEpochRequest&, RequestContext, Reply<wire::BeginQuorumEpochResponse>) = 0;
  virtual void handle(const wire::EndQuorumEpochRequest&, RequestContext, Reply<wire::EndQuorumEpochResponse>) = 0;
  /// A Fetch whose only topic is __cluster_metadata (by name or kMetadataTopicId). Long-polls.
  virtual void handle(const wire::FetchRequest&, RequestContext, Reply<wire::FetchResponse>) = 0;
  virtual void handle(const wire::FetchSnapshotRequest&, RequestContext, Reply<wire::FetchSnapshotResponse>) = 0;
  virtual void handle(const wire::DescribeQuorumRequest&, RequestContext, Reply<wire::DescribeQuorumResponse>) = 0;
  virtual void handle(const wire::AddRaftVoterRequest&, RequestContext, Reply<wire::AddRaftVoterResponse>) = 0;
  virtual void handle(const wire::RemoveRaftVoterRequest&, RequestContext, Reply<wire::RemoveRaftVoterResponse>) = 0;
  virtual void handle(const wire::UpdateRaftVoterRequest&, RequestContext, Reply<wire::UpdateRaftVoterResponse>) = 0;

  // --- controller
  virtual void handle(const wire::BrokerRegistrationRequest&, RequestContext,
                      Reply<wire::BrokerRegistrationResponse>) = 0;
  virtual void handle(const wire::BrokerHeartbeatRequest&, RequestContext, Reply<wire::BrokerHeartbeatResponse>) = 0;
  virtual void handle(const wire::UnregisterBrokerRequest&, RequestContext, Reply<wire::UnregisterBrokerResponse>) = 0;
  virtual void handle(const wire::CreateTopicsRequest&, RequestContext, Reply<wire::CreateTopicsResponse>) = 0;
  virtual void handle(const wire::DeleteTopicsRequest&, RequestContext, Reply<wire::DeleteTopicsResponse>) = 0;
  virtual void handle(const wire::CreatePartitionsRequest&, RequestContext, Reply<wire::CreatePartitionsResponse>) = 0;
  virtual void handle(const wire::AlterPartitionRequest&, RequestContext, Reply<wire::AlterPartitionResponse>) = 0;
  virtual void handle(const wire::AssignReplicasToDirsRequest&, RequestContext,
                      Reply<wire::AssignReplicasToDirsResponse>) = 0;
  virtual void handle(const wire::AllocateProducerIdsRequest&, RequestContext,
                      Reply<wire::AllocateProducerIdsResponse>) = 0;
  virtual void handle(const wire::IncrementalAlterConfigsRequest&, RequestContext,
                      Reply<wire::IncrementalAlterConfigsResponse>) = 0;
  virtual void handle(const wire::AlterConfigsRequest&, RequestContext, Reply<wire::AlterConfigsResponse>) = 0;
  virtual void handle(const wire::WeirCopyTopicsRequest&, RequestContext, Reply<wire::WeirCopyTopicsResponse>) = 0;
  virtual void handle(const wire::WeirTiersRequest&, RequestContext, Reply<wire::WeirTiersResponse>) = 0;
  virtual void handle(const wire::ElectLeadersRequest&, RequestContext, Reply<wire::ElectLeadersResponse>) = 0;
  virtual void handle(const wire::AlterPartitionReassignmentsRequest&, RequestContext,
                      Reply<wire::AlterPartitionReassignmentsResponse>) = 0;
  virtual void handle(const wire::ListPartitionReassignmentsRequest&, RequestContext,
                      Reply<wire::ListPartitionReassignmentsResponse>) = 0;
  virtual void handle(const wire::UpdateFeaturesRequest&, RequestContext, Reply<wire::UpdateFeaturesResponse>) = 0;
  virtual void handle(const wire::CreateAclsRequest&, RequestContext, Reply<wire::CreateAclsResponse>) = 0;
  virtual void handle(const wire::DeleteAclsRequest&, RequestContext, Reply<wire::DeleteAclsResponse>) = 0;
  virtual void handle(const wire::AlterClientQuotasRequest&, RequestContext,
                      Reply<wire::AlterClientQuotasResponse>) = 0;
  virtual void handle(const wire::AlterUserScramCredentialsRequest&, RequestContext,
                      Reply<wire::AlterUserScramCredentialsResponse>) = 0;

  // --- to the active controller, wherever it is; retried across leader changes until `timeout`. Errors:
  // request_timed_out, limit_reached.
  template <class Response>
  using CallDone = std::function<void(Result<Response>)>;
  virtual void call(const wire::CreateTopicsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::CreateTopicsResponse>) = 0;
  virtual void call(const wire::DeleteTopicsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::DeleteTopicsResponse>) = 0;
  virtual void call(const wire::CreatePartitionsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::CreatePartitionsResponse>) = 0;
  virtual void call(const wire::IncrementalAlterConfigsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::IncrementalAlterConfigsResponse>) = 0;
  virtual void call(const wire::AlterConfigsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::AlterConfigsResponse>) = 0;
  virtual void call(const wire::WeirCopyTopicsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::WeirCopyTopicsResponse>) = 0;
  virtual void call(const wire::ElectLeadersRequest&, int16_t version, Duration timeout,
                    CallDone<wire::ElectLeadersResponse>) = 0;
  virtual void call(const wire::AlterPartitionReassignmentsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::AlterPartitionReassignmentsResponse>) = 0;
  virtual void call(const wire::ListPartitionReassignmentsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::ListPartitionReassignmentsResponse>) = 0;
  virtual void call(const wire::UpdateFeaturesRequest&, int16_t version, Duration timeout,
                    CallDone<wire::UpdateFeaturesResponse>) = 0;
  virtual void call(const wire::UnregisterBrokerRequest&, int16_t version, Duration timeout,
                    CallDone<wire::UnregisterBrokerResponse>) = 0;
  virtual void call(const wire::DescribeQuorumRequest&, int16_t version, Duration timeout,
                    CallDone<wire::DescribeQuorumResponse>) = 0;
  virtual void call(const wire::AddRaftVoterRequest&, int16_t version, Duration timeout,
                    CallDone<wire::AddRaftVoterResponse>) = 0;
  virtual void call(const wire::RemoveRaftVoterRequest&, int16_t version, Duration timeout,
                    CallDone<wire::RemoveRaftVoterResponse>) = 0;
  virtual void call(const wire::CreateAclsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::CreateAclsResponse>) = 0;
  virtual void call(const wire::DeleteAclsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::DeleteAclsResponse>) = 0;
  virtual void call(const wire::AlterClientQuotasRequest&, int16_t version, Duration timeout,
                    CallDone<wire::AlterClientQuotasResponse>) = 0;
  virtual void call(const wire::AlterUserScramCredentialsRequest&, int16_t version, Duration timeout,
                    CallDone<wire::AlterUserScramCredentialsResponse>) = 0;
  /// These fill in this broker's id and epoch.
  virtual void allocate_producer_ids(Duration timeout, CallDone<wire::AllocateProducerIdsResponse>) = 0;
  virtual void change_tiers(wire::WeirTiersRequest, Duration timeout, CallDone<wire::WeirTiersResponse>) = 0;
};

}  // namespace weir::replication
