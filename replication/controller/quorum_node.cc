#include "replication/controller/quorum_node.h"

#include <strings.h>

#include <algorithm>
#include <list>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "base/util/lifetime.h"
#include "replication/controller/broker_lifecycle.h"
#include "replication/controller/controller.h"
#include "replication/controller/controller_channel.h"
#include "replication/controller/deleted_ends.h"
#include "replication/controller/log_reports.h"
#include "replication/controller/metadata_loss.h"
#include "replication/faults.h"
#include "replication/metadata/image_records.h"
#include "replication/metadata/publisher.h"
#include "replication/quorum/quorum_driver.h"
#include "replication/quorum/snapshot_file.h"

namespace weir::replication {

namespace {

constexpr int16_t kAlterPartitionVersion = 3;
constexpr Duration kAlterPartitionTimeout{2'000'000'000};
constexpr Duration kGiveUpTimeout{10'000'000'000};
constexpr Duration kLastOut{20'000'000};
constexpr Duration kReadyCheck{20'000'000};
constexpr ptrdiff_t kIsrChangesMax = 2000;  // in one request
constexpr size_t kSnapshotBatch = 1000;     // records: a fraction of a millisecond

wire::UpdateFeaturesResponse kraft_version_refusal(int16_t level, const Error& why) {
  wire::UpdateFeaturesResponse r;
  const ErrorCode refusal = why.code == ErrorCode::request_timed_out ? why.code : ErrorCode::invalid_update_version;
  r.error_code = static_cast<int16_t>(is_misdirected(why.code) ? ErrorCode::not_controller : refusal);
  r.error_message = "kraft.version cannot be set to " + std::to_string(level) + ": " + why.detail;
  return r;
}

QuorumNodeOptions with_incarnation(QuorumNodeOptions options, Random& random, const log::LogSet& logs) {
  if (options.incarnation_id.is_zero())
    options.incarnation_id = draw_incarnation(random, logs.starts(), options.controller.level_max);
  return options;
}

class Node final : public QuorumNode, private QuorumListener {
 public:
  Node(io::Runtime& runtime, log::LogSet& logs, Transport& transport, QuorumNodeOptions options)
      : runtime_(runtime),
        transport_(transport),
        options_(with_incarnation(std::move(options), runtime.random(), logs)),
        publisher_(options_.cluster_id),
        driver_(runtime, logs, transport, *this,
                {.node_id = options_.node_id,
                 .cluster_id = options_.cluster_id,
                 .directory_id = options_.directory_id,
                 .incarnation_id = options_.incarnation_id,
                 .is_controller = options_.is_controller,
                 .listens_first = options_.listens_first,
                 .voters = VoterSet(options_.voters),
                 .dynamic_voters = options_.dynamic_voters,
                 .bootstrap_servers = options_.bootstrap_servers,
                 .endpoint = options_.controller_endpoint,
                 .timing = options_.quorum,
                 .snapshots = options_.snapshots,
                 .readmit = options_.readmit_voter,
                 .is_own_listener = options_.is_own_listener,
                 .on_foreign_metadata = options_.on_foreign_metadata}),
        controller_(runtime, transport, options_.node_id, options_.controller,
                    {.append = [this](const MetadataRecords& records) { return append(records); },
                     .log_end = [this] { return driver_.log_end(); },
                     .voters = [this] { return driver_.voter_processes(); },
                     .incarnation_id = options_.incarnation_id}),
        channel_(runtime, transport, options_.node_id,
                 [this] { return started_ && driver_.trusts_leaders() ? driver_.state().leader() : kNoBroker; }),
        log_reports_(logs, options_.node_id),
        deleted_ends_(logs, options_.node_id),
        lifecycle_(runtime, lifecycle_options(), lifecycle_channel()),
        stop_timer_([this] { leave_quorum(); }),
        last_out_timer_([this] { last_out(); }),
        ready_timer_([this] { check_ready(); }),
        level_timer_([this] { watch_older_voters(); }) {}

  ~Node() override { lifetime_.end(); }

  Status start() override {
    transport_.on_disconnect(lifetime_.guard([this](BrokerId node) {
      if (!started_) return;
      driver_.on_disconnect(node);
      controller_.on_disconnect(node);
    }));
    TRY(driver_.start());
    started_ = true;
    log_end_at_start_ = driver_.log_end();
    if (options_.is_broker)
      lifecycle_.start();
    else
      runtime_.arm_in(ready_timer_, kReadyCheck);
    return {};
  }

  void stop(Duration timeout, std::function<void()> done) override {
    CHECK(!stopped_, "a node stops once", options_.node_id);
    stopped_ = std::move(done);
    runtime_.arm_in(stop_timer_, timeout);
    runtime_.disarm(ready_timer_);
    runtime_.disarm(level_timer_);
    if (!options_.is_broker) return leave_quorum();
    lifecycle_.shut_down([this] { last_out(); });
  }

  void add_listener(MetadataListener& listener) override { publisher_.add_listener(listener); }
  void on_batch(BatchListener heard) override { on_batch_ = std::move(heard); }
  const ImagePtr& image() const override { return publisher_.image(); }
  bool is_leader() const override { return controller_.active() && driver_.state().leads(); }
  void on_broker_epoch(std::function<void(BrokerEpoch)> heard) override { lifecycle_.on_epoch(std::move(heard)); }
  void on_ready(std::function<void()> heard) override {
    on_ready_ = heard;
    lifecycle_.on_unfenced(std::move(heard));
  }

  void report_storage(bool can_write) override { lifecycle_.set_can_write(can_write); }
  void on_traffic(BrokerId node) override {
    if (!started_) return;
    driver_.on_traffic(node);
    controller_.on_traffic(node);
  }

  QuorumView view() const override {
    QuorumView v;
    if (!started_) return v;
    const QuorumState& s = driver_.state();
    v.role = s.role_name();
    v.leader = s.leader();
    v.epoch = s.cell().epoch;
    v.voted_for = s.cell().voted_for;
    v.high_watermark = s.high_watermark();
    v.log_end = driver_.log_end();
    v.durable = driver_.durable();
    v.replicas = driver_.replicas();
    v.voter_problems = driver_.voter_problems();
    v.controller_active = is_leader();
    v.broker_epoch = lifecycle_.epoch();
    v.broker_fenced = lifecycle_.fenced();
    return v;
  }

  QuorumStanding standing() const override {
    if (!started_) return {};
    const QuorumState& s = driver_.state();
    QuorumStanding out{.caught_up = is_current() && !(s.is_voter() && (s.incomplete() || s.in_doubt())),
                       .displaced = s.voters().contains(options_.node_id) && !s.is_voter(),
                       .log_end_at_start = log_end_at_start_};
    driver_.voter_watch().add_to(out);
    return out;
  }

  NodeIdentity identity() const override { return driver_.identity(); }
  VoterSet voters() const override { return started_ ? driver_.state().voters() : VoterSet(); }
  int16_t kraft_version() const override {
    return started_ && driver_.state().history().recorded_below(driver_.state().high_watermark());
  }
  ClusterVersion cluster_version() const override {
    return {*image(), started_ ? driver_.voter_processes() : VoterProcesses()};
  }

  // --- quorum
#define WEIR_HANDLE(Api)                                                                                \
  void handle(const wire::Api##Request& r, RequestContext, Reply<wire::Api##Response> reply) override { \
    if (!started_) return reply(refuse<wire::Api##Response>(r, ErrorCode::broker_not_available));       \
    driver_.handle(r, std::move(reply));                                                                \
  }
  WEIR_HANDLE(BeginQuorumEpoch)
  WEIR_HANDLE(EndQuorumEpoch)
  WEIR_HANDLE(FetchSnapshot)
  WEIR_HANDLE(DescribeQuorum)
  WEIR_HANDLE(AddRaftVoter)
  WEIR_HANDLE(RemoveRaftVoter)
  WEIR_HANDLE(UpdateRaftVoter)
#undef WEIR_HANDLE
  /// As the controller, a node that does not understand the cluster's level would admit itself.
  void handle(const wire::VoteRequest& r, RequestContext, Reply<wire::VoteResponse> reply) override {
    if (!started_) return reply(refuse<wire::VoteResponse>(r, ErrorCode::broker_not_available));
    if (!r.topics.empty() && !r.topics[0].partitions.empty() &&
        is_too_old(*image(), driver_.voter_processes(), r.topics[0].partitions[0].replica_id))
      return reply(refuse<wire::VoteResponse>(r, ErrorCode::unsupported_version));
    driver_.handle(r, std::move(reply));
  }
  void handle(const wire::FetchRequest& r, RequestContext x, Reply<wire::FetchResponse> reply) override {
    if (!started_) return reply(refuse<wire::FetchResponse>(r, ErrorCode::broker_not_available));
    driver_.handle(r, x.api_version, std::move(reply));
  }

  // --- controller
#define WEIR_HANDLE(Api)                                                                                  \
  void handle(const wire::Api##Request& r, RequestContext x, Reply<wire::Api##Response> reply) override { \
    controller_.handle(r, x, std::move(reply));                                                           \
  }
  WEIR_HANDLE(BrokerRegistration)
  WEIR_HANDLE(BrokerHeartbeat)
  WEIR_HANDLE(UnregisterBroker)
  WEIR_HANDLE(CreateTopics)
  WEIR_HANDLE(DeleteTopics)
  WEIR_HANDLE(CreatePartitions)
  WEIR_HANDLE(AlterPartition)
  WEIR_HANDLE(AssignReplicasToDirs)
  WEIR_HANDLE(AllocateProducerIds)
  WEIR_HANDLE(IncrementalAlterConfigs)
  WEIR_HANDLE(AlterConfigs)
  WEIR_HANDLE(WeirCopyTopics)
  WEIR_HANDLE(WeirTiers)
  WEIR_HANDLE(ElectLeaders)
  WEIR_HANDLE(AlterPartitionReassignments)
  WEIR_HANDLE(ListPartitionReassignments)
  WEIR_HANDLE(CreateAcls)
  WEIR_HANDLE(DeleteAcls)
  WEIR_HANDLE(AlterClientQuotas)
  WEIR_HANDLE(AlterUserScramCredentials)
#undef WEIR_HANDLE
  /// kraft.version belongs to the quorum, all other features to the controller. The quorum's part is checked first and
  /// done last, so that a refusal of either changes nothing.
  void handle(const wire::UpdateFeaturesRequest& r, RequestContext x,
              Reply<wire::UpdateFeaturesResponse> reply) override {
    const auto is_kraft = [](const auto& update) { return update.feature == kKRaftVersion; };
    const auto kraft = std::ranges::find_if(r.feature_updates, is_kraft);
    if (kraft == r.feature_updates.end() || !is_leader()) return controller_.handle(r, x, std::move(reply));
    const int16_t level = kraft->max_version_level;
    Status allowed;
    set_kraft_version(level, true, [&](Status checked) { allowed = std::move(checked); });
    if (!allowed) return reply(kraft_version_refusal(level, allowed.error()));
    wire::UpdateFeaturesRequest others = r;
    std::erase_if(others.feature_updates, is_kraft);
    controller_.handle(
        others, x,
        Reply<wire::UpdateFeaturesResponse>([this, x, level, validate_only = r.validate_only,
                                             reply = std::move(reply)](wire::UpdateFeaturesResponse response) {
          if (response.error_code != 0) return reply(std::move(response));
          if (x.api_version <= 1) response.results.push_back({kKRaftVersion, 0, std::nullopt});
          set_kraft_version(level, validate_only, [level, response, reply](const Status& set) {
            reply(set ? response : kraft_version_refusal(level, set.error()));
          });
        }));
  }

  // --- to the active controller
#define WEIR_CALL(Api)                                                                                          \
  void call(const wire::Api##Request& r, int16_t version, Duration timeout, CallDone<wire::Api##Response> done) \
      override {                                                                                                \
    send<wire::Api##Response>(r, version, timeout, std::move(done));                                            \
  }
  WEIR_CALL(CreateTopics)
  WEIR_CALL(DeleteTopics)
  WEIR_CALL(CreatePartitions)
  WEIR_CALL(IncrementalAlterConfigs)
  WEIR_CALL(AlterConfigs)
  WEIR_CALL(WeirCopyTopics)
  WEIR_CALL(ElectLeaders)
  WEIR_CALL(AlterPartitionReassignments)
  WEIR_CALL(ListPartitionReassignments)
  WEIR_CALL(UpdateFeatures)
  WEIR_CALL(UnregisterBroker)
  WEIR_CALL(DescribeQuorum)
  WEIR_CALL(AddRaftVoter)
  WEIR_CALL(RemoveRaftVoter)
  WEIR_CALL(CreateAcls)
  WEIR_CALL(DeleteAcls)
  WEIR_CALL(AlterClientQuotas)
  WEIR_CALL(AlterUserScramCredentials)
#undef WEIR_CALL

  void allocate_producer_ids(Duration timeout, CallDone<wire::AllocateProducerIdsResponse> done) override {
    wire::AllocateProducerIdsRequest r;
    r.broker_id = options_.node_id;
    r.broker_epoch = lifecycle_.epoch();
    send<wire::AllocateProducerIdsResponse>(r, 0, timeout, std::move(done));
  }

  void change_tiers(wire::WeirTiersRequest r, Duration timeout, CallDone<wire::WeirTiersResponse> done) override {
    r.broker_id = options_.node_id;
    r.broker_epoch = lifecycle_.epoch();
    send<wire::WeirTiersResponse>(r, 0, timeout, std::move(done));
  }

  // --- ISR changes: those that arrive while a request is in flight go into the next one
  void change_isr(Change change, std::function<void(Outcome)> done) override {
    isr_changes_.push_back({std::move(change), std::move(done)});
    if (std::exchange(isr_flush_scheduled_, true)) return;
    runtime_.defer(lifetime_.guard([this] {
      isr_flush_scheduled_ = false;
      flush_isr_changes();
    }));
  }

  void give_up(const TopicPartition& tp, const Uuid& topic_id, std::function<void(ErrorCode)> done) override {
    wire::AssignReplicasToDirsRequest r;
    r.broker_id = options_.node_id;
    r.broker_epoch = lifecycle_.epoch();
    r.directories.push_back({kLostDirectory, {{topic_id, {{tp.partition}}}}});
    send<wire::AssignReplicasToDirsResponse>(r, 0, kGiveUpTimeout,
                                             [done = std::move(done)](Result<wire::AssignReplicasToDirsResponse> a) {
                                               if (!a) return done(a.code());
                                               int16_t code = a->error_code;
                                               for (const auto& directory : a->directories)
                                                 for (const auto& topic : directory.topics)
                                                   for (const auto& p : topic.partitions)
                                                     if (code == 0) code = p.error_code;
                                               done(static_cast<ErrorCode>(code));
                                             });
  }

 private:
  struct IsrChange {
    Change change;
    std::function<void(Outcome)> done;
  };

  /// With `validate_only`, `done` is called from within.
  void set_kraft_version(int16_t level, bool validate_only, std::function<void(Status)> done) {
    if (level == kraft_version()) return done({});
    if (level == 1) return driver_.upgrade(validate_only, std::move(done));
    done(Error(ErrorCode::invalid_update_version, "quorum", "it can only be raised from 0 to 1"));
  }

  BrokerLifecycle::Options lifecycle_options() {
    wire::BrokerRegistrationRequest r;
    r.broker_id = options_.node_id;
    r.cluster_id = options_.cluster_id;
    r.incarnation_id = options_.incarnation_id;
    for (const ListenerImage& l : options_.listeners)
      r.listeners.push_back({l.name, l.endpoint.host, l.endpoint.port, 0});
    for (const FeatureRange& f : supported_features()) r.features.push_back({f.name, f.min, f.max});
    r.rack = options_.rack;
    r.log_dirs = options_.log_dirs;
    log_reports_.add_losses(r, options_.directory_id);
    return {std::move(r),
            options_.heartbeat_interval,
            options_.controller.broker_session_timeout,
            options_.internal_topics,
            [this] { driver_.end_node(duplicate_node(options_.node_id)); },
            [this] {
              report_returned_logs();
              return log_reports_.extents(*image());
            },
            [this] { return deleted_ends_.to_report(*image()); }};
  }
  void report_returned_logs() {
    const auto request = log_reports_.returned_logs(*image(), lifecycle_.epoch());
    if (!request) return;
    send<wire::AssignReplicasToDirsResponse>(*request, 0, kGiveUpTimeout,
                                             [this](const Result<wire::AssignReplicasToDirsResponse>& response) {
                                               if (!response || response->error_code != 0)
                                                 log_reports_.repeat_returned_logs();
                                             });
  }
  BrokerLifecycle::Channel lifecycle_channel() {
    return {
        [this](const wire::BrokerRegistrationRequest& r, Duration timeout,
               CallDone<wire::BrokerRegistrationResponse> done) {
          send<wire::BrokerRegistrationResponse>(
              r, wire::BrokerRegistrationRequest::kMaxVersion, timeout,
              [this, done = std::move(done)](Result<wire::BrokerRegistrationResponse> response) {
                if (response && response->error_code == 0) log_reports_.on_registered();
                done(std::move(response));
              });
        },
        [this](const wire::BrokerHeartbeatRequest& r, Duration timeout, CallDone<wire::BrokerHeartbeatResponse> done) {
          send<wire::BrokerHeartbeatResponse>(r, wire::BrokerHeartbeatRequest::kMaxVersion, timeout, std::move(done));
        }};
  }

  template <class Response, class Request>
  void send(const Request& r, int16_t version, Duration timeout, CallDone<Response> done) {
    channel_.call<Response>(
        r, version, timeout,
        [this, version](const Request& q, Reply<Response> reply) {
          handle(q, RequestContext{version}, std::move(reply));
        },
        std::move(done));
  }

  Result<Offset> append(const MetadataRecords& records) {
    // Leadership may be lost, or won again, before the controller is told: its state then belongs to an earlier term.
    if (driver_.state().cell().epoch != term_epoch_) return Error(ErrorCode::not_controller, "the term is over");
    return driver_.append(records);
  }

  // QuorumListener
  void on_logged(const wire::RecordBatchView& batch, const MetadataRecords& records) override {
    if (on_batch_) on_batch_(batch, records, publisher_.replayed());
  }
  void on_committed(const MetadataRecords& records, LeaderEpoch epoch, Offset end_offset) override {
    loss_.on_committed(records, epoch);
    publisher_.replay(records);
    applied_ = end_offset;
    applied_epoch_ = epoch;
    if (const Status known = check_own_level(); !known) driver_.end_node(known.error());
  }
  /// Metadata of a level that this node does not accept must not reach its replicas, its controller or a snapshot.
  Status check_own_level() const {
    return check_level("the cluster", finalized_level(publisher_.replayed()), options_.controller.level_max);
  }

  void on_snapshot() override {
    publisher_.start_over();
    loss_.on_snapshot();
  }
  bool may_continue_with(ConstBytes snapshot) override {
    ImageBuilder theirs(options_.cluster_id);
    const Status read = read_snapshot(snapshot, [&](const MetadataRecords& records) {
      for (const auto& record : records) theirs.replay(record);
    });
    return !read || may_continue(*image(), theirs.state());  // its delivery reports one that cannot be read
  }
  std::function<MetadataRecords()> snapshot_records() override {
    ImagePtr kept = image();
    if (faults().snapshot_without_acls) {
      auto without = std::make_shared<MetadataImage>(*kept);
      without->acls = std::make_shared<const auth::AclTable>();
      kept = std::move(without);
    }
    auto records = std::make_shared<ImageRecords>(std::move(kept));
    return [records] { return records->next(kSnapshotBatch); };
  }

  void on_caught_up(Offset offset) override {
    if (!check_own_level()) return;
    publish();
    if (controller_.active())
      controller_.committed(offset);
    else
      try_activate();
    if (awaits_oldest_level(*image()))
      watch_older_voters();
    else if (options_.is_broker)
      lifecycle_.on_metadata(offset);  // The controller unfences a broker only after this.
  }

  void watch_older_voters() {
    if (!awaits_oldest_level(*image())) return;
    if (const Status alone = check_no_voter_is_older(driver_.voter_processes()); !alone)
      return driver_.end_node(alone.error());
    if (!std::exchange(told_of_old_level_, true))
      WEIR_INFO("node: the cluster was stored below weir.version {}; it serves once most controllers run this release",
                kOldestLevel);
    runtime_.arm_in(level_timer_, kReadyCheck);
  }

  void on_leader(BrokerId leader, LeaderEpoch epoch, Offset complete_at) override {
    if (controller_.active() && (leader != options_.node_id || epoch != term_epoch_)) controller_.deactivate();
    complete_at_ = leader == options_.node_id ? complete_at : kNoOffset;
    if (leader != kNoBroker && leader != options_.node_id) former_leader_ = leader;
    publisher_.set_controller(leader, epoch);
    publish();
    try_activate();
    if (leader != kNoBroker) channel_.leader_changed();
  }

  void try_activate() {
    if (complete_at_ == kNoOffset || applied_ < complete_at_ || !driver_.state().leads() || controller_.active())
      return;
    term_epoch_ = driver_.state().cell().epoch;
    complete_at_ = kNoOffset;
    controller_.activate(*publisher_.image(), former_leader_, loss_.pending(term_epoch_));
    channel_.leader_changed();
  }

  /// Whether this node has the metadata of the current leader's term, and may vote.
  bool is_current() const {
    const QuorumState& quorum = driver_.state();
    return quorum.leader() != kNoBroker && driver_.trusts_leaders() && !quorum.joining() &&
           applied_epoch_ == quorum.cell().epoch && applied_ >= quorum.high_watermark();
  }

  /// For a node without the broker role.
  void check_ready() {
    if (!is_current() || awaits_oldest_level(*image())) return runtime_.arm_in(ready_timer_, kReadyCheck);
    if (on_ready_) on_ready_();
  }

  void publish() {
    if (!check_own_level()) return;
    publisher_.publish(applied_);
    controller_.on_image(*image());
    for (const auto& [id, b] : image()->brokers) {
      // Voters are reached through their controller listeners.
      if (id == options_.node_id || driver_.endpoint_of(id) || b->listeners.empty()) continue;
      auto l = std::find_if(b->listeners.begin(), b->listeners.end(), [&](const ListenerImage& x) {
        return ::strcasecmp(x.name.c_str(), options_.peer_listener.c_str()) == 0;
      });
      transport_.set_endpoint(id, (l == b->listeners.end() ? b->listeners.begin() : l)->endpoint);
    }
  }

  void flush_isr_changes() {
    if (isr_in_flight_ || isr_changes_.empty()) return;
    isr_in_flight_ = true;
    const auto end = isr_changes_.begin() + std::min(kIsrChangesMax, std::ssize(isr_changes_));
    auto batch = std::make_shared<std::vector<IsrChange>>(std::move_iterator(isr_changes_.begin()),
                                                          std::move_iterator(end));
    isr_changes_.erase(isr_changes_.begin(), end);
    wire::AlterPartitionRequest r;
    r.broker_id = options_.node_id;
    r.broker_epoch = lifecycle_.epoch();
    std::map<Uuid, size_t> at;
    for (const IsrChange& c : *batch) {
      auto [it, fresh] = at.try_emplace(c.change.topic_id, r.topics.size());
      if (fresh) r.topics.push_back({c.change.topic_id, {}});
      wire::AlterPartitionRequest::PartitionData p;
      p.partition_index = c.change.tp.partition;
      p.leader_epoch = c.change.leader_epoch;
      p.partition_epoch = c.change.partition_epoch;
      for (const auto& [id, epoch] : c.change.new_isr) p.new_isr_with_epochs.push_back({id, epoch});
      r.topics[it->second].partitions.push_back(std::move(p));
    }
    send<wire::AlterPartitionResponse>(r, kAlterPartitionVersion, runtime_.leeway().stretch(kAlterPartitionTimeout),
                                       [this, batch](Result<wire::AlterPartitionResponse> a) {
                                         isr_in_flight_ = false;
                                         finish_isr_changes(*batch, a);
                                         flush_isr_changes();
                                       });
  }

  void finish_isr_changes(const std::vector<IsrChange>& batch, const Result<wire::AlterPartitionResponse>& a) const {
    if (!a || a->error_code != 0) {
      for (const IsrChange& c : batch) c.done({.error = a ? static_cast<ErrorCode>(a->error_code) : a.code()});
      return;
    }
    std::map<std::pair<Uuid, PartitionId>, const wire::AlterPartitionResponse::PartitionData*> answers;
    for (const auto& t : a->topics)
      for (const auto& p : t.partitions) answers.try_emplace({t.topic_id, p.partition_index}, &p);
    for (const auto& [change, done] : batch) {
      const auto found = answers.find({change.topic_id, change.tp.partition});
      done(found == answers.end() ? Outcome{.error = ErrorCode::unknown_server_error}
                                  : isr_outcome(change, *found->second));
    }
  }

  Outcome isr_outcome(const Change& c, const wire::AlterPartitionResponse::PartitionData& p) const {
    Outcome o{.error = static_cast<ErrorCode>(p.error_code)};
    if (const PartitionImage* now = image()->partition(c.tp))
      o.image = *now;  // for the replicas; the rest comes from the controller
    o.image.isr = p.isr;
    o.image.leader = p.leader_id;
    o.image.leader_epoch = p.leader_epoch;
    o.image.partition_epoch = p.partition_epoch;
    return o;
  }

  /// When all nodes shut down at once, the controller stays until the others may stop: without a majority they would
  /// never get permission.
  void last_out() {
    if (leaving_) return;
    if (!controller_.others_leave()) return leave_quorum();
    runtime_.arm_in(last_out_timer_, kLastOut);
  }

  void leave_quorum() {
    if (std::exchange(leaving_, true)) return;
    runtime_.disarm(stop_timer_);
    runtime_.disarm(last_out_timer_);
    driver_.stop([this] {
      if (auto done = std::exchange(stopped_, nullptr)) done();
    });
  }

  io::Runtime& runtime_;
  Transport& transport_;
  QuorumNodeOptions options_;
  Publisher publisher_;
  BatchListener on_batch_;
  QuorumDriver driver_;
  Controller controller_;
  ControllerChannel channel_;
  LogReports log_reports_;
  DeletedEnds deleted_ends_;
  BrokerLifecycle lifecycle_;
  io::Timer stop_timer_;
  io::Timer last_out_timer_;
  io::Timer ready_timer_;
  io::Timer level_timer_;
  std::function<void()> on_ready_;
  Offset applied_ = 0, log_end_at_start_ = 0;
  LeaderEpoch applied_epoch_ = kNoLeaderEpoch;
  Offset complete_at_ = kNoOffset;
  LeaderEpoch term_epoch_ = -1;
  BrokerId former_leader_ = kNoBroker;
  MetadataLoss loss_;
  std::vector<IsrChange> isr_changes_;
  bool isr_in_flight_ = false;
  bool isr_flush_scheduled_ = false;
  bool started_ = false;
  bool leaving_ = false;
  bool told_of_old_level_ = false;
  std::function<void()> stopped_;
  Lifetime lifetime_;
};

}  // namespace

std::unique_ptr<QuorumNode> QuorumNode::make(io::Runtime& runtime, log::LogSet& logs, Transport& transport,
                                             QuorumNodeOptions options) {
  return std::make_unique<Node>(runtime, logs, transport, std::move(options));
}

}  // namespace weir::replication
