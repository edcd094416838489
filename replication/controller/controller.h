#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "replication/controller/brokers.h"
#include "replication/controller/controller_state.h"
#include "replication/controller/copies.h"
#include "replication/controller/elections.h"
#include "replication/controller/isr_changes.h"
#include "replication/controller/partition_change.h"
#include "replication/controller/reassignment.h"
#include "replication/controller/security.h"
#include "replication/controller/tiers.h"
#include "replication/controller/topic_configs.h"
#include "replication/controller/topics.h"
#include "replication/decider/decider_runtime.h"
#include "replication/metadata/weir_version.h"
#include "replication/quorum/quorum_options.h"
#include "replication/transport.h"

namespace weir::replication {

/// The active controller: a decider on the metadata log, active only while this node leads the quorum and has replayed
/// everything written before. It also monitors the brokers, through sessions and through the connections to them: a
/// refused port reveals a dead process at once.
class Controller {
 public:
  struct Hooks {
    std::function<Result<Offset>(const MetadataRecords&)> append;
    std::function<Offset()> log_end;
    std::function<VoterProcesses()> voters;
    Uuid incarnation_id;  // of this process
  };
  Controller(io::Runtime& runtime, Transport& transport, BrokerId self, ControllerOptions options, Hooks hooks);
  ~Controller();

  /// Precondition: `committed` contains every record of the log. `former` is the previous leader, -1 if unknown: it was
  /// replaced because it was silent, so as a broker it gets less than a whole session.
  /// `after_loss`: see MetadataLoss.
  void activate(const MetadataImage& committed, BrokerId former, bool after_loss);
  /// Leadership is lost: pending requests fail with NOT_CONTROLLER, and uncommitted changes are dropped.
  void deactivate();
  bool active() const { return term_ != nullptr; }
  void committed(Offset offset);
  /// Called for every image on this node, whether active or not.
  void on_image(const MetadataImage& image);
  /// A connection to a broker broke.
  void on_disconnect(BrokerId broker);
  void on_traffic(BrokerId broker) { sessions_.on_traffic(broker, runtime_.now()); }
  /// Whether this controller is active and another broker waits for permission to stop.
  bool others_leave() const { return term_ && sessions_.any_leaving(term_->state.image(), self_); }

  void handle(const wire::BrokerRegistrationRequest& r, RequestContext, Reply<wire::BrokerRegistrationResponse> reply);
  void handle(const wire::BrokerHeartbeatRequest& r, RequestContext, Reply<wire::BrokerHeartbeatResponse> reply);
  void handle(const wire::UnregisterBrokerRequest& r, RequestContext, Reply<wire::UnregisterBrokerResponse> reply);
  void handle(const wire::CreateTopicsRequest& r, RequestContext, Reply<wire::CreateTopicsResponse> reply);
  void handle(const wire::DeleteTopicsRequest& r, RequestContext, Reply<wire::DeleteTopicsResponse> reply);
  void handle(const wire::CreatePartitionsRequest& r, RequestContext, Reply<wire::CreatePartitionsResponse> reply);
  void handle(const wire::AlterPartitionRequest& r, RequestContext, Reply<wire::AlterPartitionResponse> reply);
  void handle(const wire::AssignReplicasToDirsRequest& r, RequestContext,
              Reply<wire::AssignReplicasToDirsResponse> reply);
  void handle(const wire::AllocateProducerIdsRequest& r, RequestContext,
              Reply<wire::AllocateProducerIdsResponse> reply);
  void handle(const wire::IncrementalAlterConfigsRequest& r, RequestContext,
              Reply<wire::IncrementalAlterConfigsResponse> reply);
  void handle(const wire::AlterConfigsRequest& r, RequestContext, Reply<wire::AlterConfigsResponse> reply);
  void handle(const wire::WeirCopyTopicsRequest& r, RequestContext, Reply<wire::WeirCopyTopicsResponse> reply);
  void handle(const wire::WeirTiersRequest& r, RequestContext, Reply<wire::WeirTiersResponse> reply);
  void handle(const wire::ElectLeadersRequest& r, RequestContext, Reply<wire::ElectLeadersResponse> reply);
  void handle(const wire::AlterPartitionReassignmentsRequest& r, RequestContext,
              Reply<wire::AlterPartitionReassignmentsResponse> reply);
  void handle(const wire::ListPartitionReassignmentsRequest& r, RequestContext,
              Reply<wire::ListPartitionReassignmentsResponse> reply);
  void handle(const wire::UpdateFeaturesRequest& r, RequestContext, Reply<wire::UpdateFeaturesResponse> reply);
  void handle(const wire::CreateAclsRequest& r, RequestContext, Reply<wire::CreateAclsResponse> reply);
  void handle(const wire::DeleteAclsRequest& r, RequestContext, Reply<wire::DeleteAclsResponse> reply);
  void handle(const wire::AlterClientQuotasRequest& r, RequestContext, Reply<wire::AlterClientQuotasResponse> reply);
  void handle(const wire::AlterUserScramCredentialsRequest& r, RequestContext,
              Reply<wire::AlterUserScramCredentialsResponse> reply);

 private:
  /// One term as active controller.
  struct Term : DeciderLog<wire::MetadataRecord> {
    Term(const MetadataImage& committed, const Hooks& hooks) : state(committed), hooks(hooks), runtime(state, *this) {}
    Result<Offset> append(const MetadataRecords& records) override { return hooks.append(records); }
    ControllerState state;
    const Hooks& hooks;
    DeciderRuntime<ControllerState, wire::MetadataRecord> runtime;
  };

  struct Fencing {
    BrokerEpoch epoch = -1;  // in which the broker was last unfenced
    std::optional<MonoTime> at;
  };

  /// Tells the leeway of processes that are back soon after they were fenced. Every node does, as each judges others.
  void watch_fencings(const MetadataImage& image);
  ControllerContext context() const;
  template <class Response, class Request, class Decide>
  void run(const Request& request, Reply<Response> reply, Decide decide);
  void enlist(const wire::BrokerRegistrationRequest& r, const Uuid& at_address,
              Reply<wire::BrokerRegistrationResponse> reply);
  /// Whether the broker's session lasts, and belongs to another process than `claimant`.
  bool held_against(BrokerId broker, const Uuid& claimant);
  void fence(BrokerId broker, const char* why);
  void change(const MetadataRecords& records, std::string what);
  void log_at_commit(std::string what);
  void probe(BrokerId broker);
  /// Sends a direct request: its answer shows that the broker is alive, whatever delays its heartbeats. The connection
  /// stays open, so that we notice when it breaks.
  void ask(BrokerId broker);
  void check_sessions();
  void arm_sessions();
  /// Gives leadership back to preferred replicas, and finishes planned moves.
  void rebalance();
  /// Arms the timer of rebalance(), which runs every second while there are planned moves.
  void arm_rebalance();
  /// Runs after a broker has joined, and after an election. An operator's reassignment is not overruled before.
  void grow_topics();
  /// Call this when settings may have changed: eligible leader replicas keep a partition from committing.
  void clear_elrs();
  /// Raises weir.version as far as all nodes allow, and keeps trying until it is this program's level.
  void raise_version();
  /// Whether the broker understands the cluster's weir.version. A refusal is logged once for each process.
  bool check_version(const wire::BrokerRegistrationRequest& r);

  io::Runtime& runtime_;
  Transport& transport_;
  const BrokerId self_;
  const ControllerOptions options_;
  const Hooks hooks_;
  std::shared_ptr<Term> term_;
  BrokerSessions sessions_;
  LogComparison log_comparison_;
  std::set<BrokerId> probing_;
  std::map<BrokerId, MonoTime> unfenced_at_;  // as seen by this node
  std::map<BrokerId, MonoTime> gave_up_at_;   // IsrChanger::kGivenUpFor
  std::map<BrokerId, Fencing> fencings_;
  io::Timer session_timer_;
  io::Timer rebalance_timer_;
  io::Timer growth_timer_;
  io::Timer version_timer_{[this] { raise_version(); }};
  std::set<Uuid> too_old_;  // the processes whose refusal is logged
  Lifetime lifetime_;
};

}  // namespace weir::replication
