#pragma once
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "base/wire/messages/add_raft_voter.h"
#include "base/wire/messages/begin_quorum_epoch.h"
#include "base/wire/messages/describe_quorum.h"
#include "base/wire/messages/end_quorum_epoch.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/fetch_snapshot.h"
#include "base/wire/messages/remove_raft_voter.h"
#include "base/wire/messages/update_raft_voter.h"
#include "base/wire/messages/vote.h"
#include "base/wire/records/metadata_record.h"
#include "log/log_set.h"
#include "replication/quorum/quorum_options.h"
#include "replication/quorum/quorum_state.h"
#include "replication/quorum/snapshot_store.h"
#include "replication/quorum/voter_records.h"
#include "replication/quorum/voter_watch.h"
#include "replication/transport.h"

namespace weir::replication {

inline constexpr const char* kMetadataTopic = "__cluster_metadata";
/// ReplicaEpoch in fetches of a joining voter (ElectionCell::joining). The quorum does not use the field otherwise.
inline constexpr int64_t kJoiningReplicaEpoch = -2;

/// Told what the quorum decides, on the shard's thread and never from within a call into the driver.
class QuorumListener {
 public:
  virtual ~QuorumListener() = default;
  /// The records of one committed batch. Batches come in order, each one once since the start.
  virtual void on_committed(const MetadataRecords& records, LeaderEpoch epoch, Offset end_offset) = 0;
  /// Precedes on_committed() for a batch of the log, but not for one of a snapshot.
  virtual void on_logged(const wire::RecordBatchView&, const MetadataRecords&) {}
  /// A snapshot follows, delivered like committed batches: it replaces everything that came before.
  virtual void on_snapshot() = 0;
  /// Whether a leader's snapshot may belong to the same history as everything delivered so far.
  virtual bool may_continue_with(ConstBytes snapshot) = 0;
  /// For a snapshot: returns the records that rebuild everything delivered so far, some at each call, none at the end.
  virtual std::function<MetadataRecords()> snapshot_records() = 0;
  /// All committed records below `offset` have been delivered; there are no more for now.
  virtual void on_caught_up(Offset offset) = 0;
  /// The leader or the epoch changed; `leader` is -1 if unknown. If it is this node, `complete_at` is the offset after
  /// its leader change message: the records delivered up to there are the state to lead with.
  virtual void on_leader(BrokerId leader, LeaderEpoch epoch, Offset complete_at) = 0;
};

struct QuorumDriverOptions {
  BrokerId node_id = kNoBroker;
  std::string cluster_id;
  Uuid directory_id;
  Uuid incarnation_id;
  bool is_controller = true;  // process.roles: this node may become a voter
  /// Nodes that are not among the voters may have the metadata, so an empty log waits for their calls. Implied by
  /// `dynamic_voters`.
  bool listens_first = false;
  VoterSet voters;  // the initial ones (VoterHistory)
  bool dynamic_voters = false;
  std::vector<io::Endpoint> bootstrap_servers;
  std::optional<io::Endpoint> endpoint;  // of this node's controller listener, if its host is configured
  QuorumOptions timing;
  SnapshotOptions snapshots;
  bool readmit = false;  // vote although this log is empty or has lost records
  /// Whether this process certainly listens at an address. A voter asks who answers at any other address of its own
  /// before it campaigns. Optional: without it, it does not ask.
  std::function<bool(const io::Endpoint&)> is_own_listener;
  /// Called if this node can take no part as it is, after the reason was logged: the leader lacks records that are
  /// committed here, the node or its cluster is running already, or records here are damaged. Optional.
  std::function<void(const Error&)> on_foreign_metadata;
};

/// Carries out the effects of QuorumState: votes and fetches through the Transport, the election cell and records
/// through the LogSet, timers through the Runtime. Nothing is sent until the cells of earlier steps are on disk. One
/// fetch is in flight; it starts at the durable end, so that the leader may count it as an acknowledgment.
class QuorumDriver : private log::LogListener {
 public:
  QuorumDriver(io::Runtime& runtime, log::LogSet& logs, Transport& transport, QuorumListener& listener,
               QuorumDriverOptions options);
  ~QuorumDriver() override;

  /// Opens or creates the metadata log. Errors: the log's; others, with the next step, if the
  /// log directory cannot be used as it is.
  Status start();
  /// Resigns with EndQuorumEpoch. Calls `done` when the others have responded, or after a short timeout.
  void stop(std::function<void()> done);

  void handle(const wire::VoteRequest& request, Reply<wire::VoteResponse> reply);
  void handle(const wire::BeginQuorumEpochRequest& request, Reply<wire::BeginQuorumEpochResponse> reply);
  void handle(const wire::EndQuorumEpochRequest& request, Reply<wire::EndQuorumEpochResponse> reply);
  void handle(const wire::FetchRequest& request, int16_t version, Reply<wire::FetchResponse> reply);
  void handle(const wire::FetchSnapshotRequest& request, Reply<wire::FetchSnapshotResponse> reply);
  void handle(const wire::DescribeQuorumRequest& request, Reply<wire::DescribeQuorumResponse> reply);
  /// Errors of these: see voter_changes.h.
  void handle(const wire::AddRaftVoterRequest& request, Reply<wire::AddRaftVoterResponse> reply);
  void handle(const wire::RemoveRaftVoterRequest& request, Reply<wire::RemoveRaftVoterResponse> reply);
  void handle(const wire::UpdateRaftVoterRequest& request, Reply<wire::UpdateRaftVoterResponse> reply);
  /// Raises kraft.version to 1: records the static voters in the log. `done` may be called from within.
  void upgrade(bool validate_only, std::function<void(Status)> done);

  /// Leader only: appends the records as one batch. Errors: not_controller; the log's. Returns the log end after them.
  Result<Offset> append(const MetadataRecords& records);
  /// A connection to `node` broke. If it is the leader, its port is probed; if that refuses connections, this node
  /// campaigns without waiting for a timeout.
  void on_disconnect(BrokerId node);
  /// See QuorumNode::on_traffic().
  void on_traffic(BrokerId node) { state_->on_traffic(node, runtime_.now()); }

  /// Whether this node has led since its start, or has found that a leader continues its log. Until then, a leader may
  /// belong to another history, and must not get this node's requests. The listener's on_leader() follows a change.
  bool trusts_leaders() const { return trusts_leaders_; }
  const QuorumState& state() const { return *state_; }
  Offset log_end() const { return log_ ? log_->log_end_offset() : 0; }
  Offset durable() const { return log_ ? log_->durable_offset() : 0; }
  std::vector<QuorumReplicaView> replicas() const;
  std::vector<VoterProblem> voter_problems() const { return watch_.problems(); }
  VoterProcesses voter_processes() const { return watch_.processes(); }
  const VoterWatch& voter_watch() const { return watch_; }
  NodeIdentity identity() const;
  /// Logs `why`, takes no further part, and calls on_foreign_metadata.
  void end_node(const Error& why);
  /// The controller listener of a voter or of the leader, which the driver sets on the Transport; null for other nodes.
  const io::Endpoint* endpoint_of(BrokerId node) const;

 private:
  static constexpr Duration kFetchBackoff{30'000'000};

  class LogView;
  struct Parked {
    FetchAsk ask;
    Offset known_high_watermark = 0;
    int32_t max_bytes = 0;
    MonoTime deadline;
    Reply<wire::FetchResponse> reply;
  };

  /// A snapshot on its way from the leader.
  struct Download {
    LogEnd id;
    BrokerId from = kNoBroker;
    LeaderEpoch epoch = 0;
    uint64_t bytes = 0;
    BufferChain pieces;
    bool whole = false;
  };
  struct AwaitedChange {
    Offset end;  // of its VotersRecord
    std::function<void(Status)> done;
  };
  using DecideVoters = std::function<Result<VoterSet>()>;
  struct LoadedSnapshot {
    LogEnd id;
    Buffer file;
  };

  struct LastBatch {
    LogEnd end;
    Offset base = 0;
    uint32_t crc = 0;
  };

  /// The high watermark of a leader with uncommitted records, and since when it has been there.
  struct Stall {
    Offset at = kNoOffset;
    MonoTime since;
    bool told = false;
  };
  /// Responses in a row that name a leader of an epoch before that of this node's committed records.
  struct OlderLeader {
    MonoTime first, last;
  };

  void on_durable(Offset durable) override;
  void on_log_start_durable() override;
  void on_storage_failed(const Error& error) override;
  void on_damaged(const Error& error) override;
  void take_no_part();
  void note_refusal(BrokerId from, ErrorCode why);

  bool is_addressed(BrokerId voter, const Uuid& directory_id) const;
  bool may_be_voter(BrokerId sender, const Uuid& named_directory) const;

  void carry_out(QuorumEffects& out);
  void log_leeway();
  void persist_cell();
  void persist_committed();
  void leave(std::function<void()> send);
  void send_vote(const QuorumEffects::Vote& vote);
  wire::BeginQuorumEpochRequest begin_epoch_request(const Voter& to) const;
  void send_begin_epoch(BrokerId to);
  void send_end_epoch(BrokerId to, const QuorumEffects& out);
  void begin_leading(QuorumEffects& out);
  void tell_leader();
  void arm();
  void tick();
  void watch_commits();

  void fetch();
  void fetched(BrokerId from, LeaderEpoch epoch, Offset offset, Result<wire::FetchResponse> answer);
  void apply_fetch(const wire::FetchResponse::PartitionData& p, Offset offset, QuorumEffects& out);
  void probe_leader();
  void serve_fetch(Parked parked, bool may_wait);
  void answer_fetch(Parked& p, ErrorCode error, const FetchVerdict& verdict);
  void wake_parked();
  void schedule_wake();
  wire::FetchResponse fetch_response(ErrorCode error) const;

  // quorum_history.cc
  bool must_compare() const;
  bool know_last_batch();
  void compare_last_batch(const wire::FetchResponse::PartitionData& p, QuorumEffects& out);
  void trust_leader();
  void truncate_log(Offset to, QuorumEffects& out);
  void refuse_to_forget(Offset agreed) { refuse_to_forget(agreed, state_->leader(), state_->cell().epoch); }
  void refuse_to_forget(Offset agreed, BrokerId leader, LeaderEpoch epoch);
  void watch_leader_epoch(const FetchAnswer& answer);

  // quorum_identity.cc
  void check_own_address(const io::Endpoint& at);
  bool leads_alone() const;
  bool is_rival(BrokerId candidate) const;
  Status check_no_rival() const;
  /// Whether the operator has let this node leave the other voters.
  Result<bool> check_static_voters();
  void look_for_rivals();
  void on_rival(BrokerId leader);
  void check_voters_agree();

  // quorum_snapshots.cc
  Status load_snapshot(bool new_log);
  Status continue_from(const LogEnd& id);
  void deliver_snapshot();
  void take_snapshot_if_due();
  void take_snapshot();
  void snapshot_taken(const LogEnd& id, const Status& written);
  void replace_if_damaged(const LogEnd& id);
  void begin_download(const LogEnd& id);
  void fetch_piece(BrokerId to, uint64_t number);
  /// Tells the leader that this node runs, whatever its next fetch waits for: its disk, or a response.
  void show_life();
  void arm_life_timer() { runtime_.arm_in(life_timer_, options_.timing.fetch_timeout / 4); }
  void piece_fetched(BrokerId from, LeaderEpoch epoch, Result<wire::FetchSnapshotResponse> answer);
  bool take_piece(const wire::FetchSnapshotResponse::PartitionSnapshot& piece);
  void install();
  void installed(const LoadedSnapshot& snapshot, const Status& written);

  // quorum_voters.cc
  void write_voters_cell(ConstBytes bytes);
  Status note_voters(const RecordedVoters& recorded);
  Status adopt_voters(const wire::RecordBatchView& committed);
  /// Appends as leader or follower. `recorded`: the VotersRecords in `batches`. Returns the log end.
  Result<Offset> append_batches(Buffer batches, const RecordedVoters& recorded, QuorumEffects& out);
  Result<VoterHistory> load_voters() const;
  bool had_other_voters() const;
  /// Appends the control batch, and `voters` at its end unless that is null. Returns the log end.
  Result<Offset> append_control(wire::RecordBatchBuilder batch, const VoterSet* voters, QuorumEffects& out);
  void set_endpoints();
  void note_leader_endpoint(BrokerId node, const std::string& host, int32_t port);
  void keep_leader_endpoint(BrokerId asked);
  /// Whether this voter is configured with another endpoint than the log has.
  bool has_moved() const;
  std::string peer_name(BrokerId peer) const;
  void tell_voters();
  void update_own_record();
  void change_voters(const DecideVoters& decide, bool await_commit, std::function<void(Status)> done);
  void change_voters_if_reachable(const Voter& voter, DecideVoters decide, bool await_commit,
                                  std::function<void(Status)> done);
  void finish_changes();

  void deliver();
  void delivered(Result<log::ReadResult> read);

  io::Runtime& runtime_;
  log::LogSet& logs_;
  Transport& transport_;
  QuorumListener& listener_;
  const QuorumDriverOptions options_;
  log::PartitionLog* log_ = nullptr;
  SnapshotStore snapshots_;
  std::unique_ptr<QuorumLog> log_view_;
  std::unique_ptr<QuorumState> state_;
  io::Timer timer_;
  io::Timer fetch_backoff_;
  io::Timer life_timer_{[this] { show_life(); }};
  io::Timer park_timer_;
  io::Timer stop_timer_;
  VoterWatch watch_;

  int cells_in_flight_ = 0;
  bool doubt_on_disk_ = false;
  Offset committed_on_disk_ = 0;
  bool committed_in_flight_ = false;
  std::vector<std::function<void()>> held_;
  bool fetch_in_flight_ = false;
  BrokerId fetch_to_ = kNoBroker;
  LeaderEpoch fetch_epoch_ = 0;
  uint64_t fetch_number_ = 0;  // responses to older fetches are ignored
  /// The epoch in which this log was found to be a part of the leader's. Forgotten when contact is lost, as the process
  /// that responds next may have another log.
  LeaderEpoch compared_in_ = kNoLeaderEpoch;
  LastBatch last_batch_;
  bool reading_last_batch_ = false;
  bool trusts_leaders_ = false;
  bool probing_ = false;
  bool reading_ = false;  // a read for deliver()
  bool wake_scheduled_ = false;
  bool tell_scheduled_ = false;
  bool storage_failed_ = false;
  std::set<std::pair<BrokerId, ErrorCode>> refusals_said_;
  Offset told_ = 0;                 // committed records below have been delivered to the listener
  LeaderEpoch told_epoch_ = 0;      // of the last of them
  WallMillis told_timestamp_ = -1;  // of the last of them
  uint64_t bytes_since_snapshot_ = 0;
  MonoTime snapshot_check_next_{INT64_MIN / 2};
  MonoTime snapshot_at_;  // when the last one was begun, or this node started
  std::optional<Download> download_;
  std::optional<LoadedSnapshot> loaded_;  // to be delivered before what is in the log
  Offset complete_at_ = kNoOffset;        // leader: the offset after its leader change message
  std::list<Parked> parked_;
  Voter reported_leader_;              // where another node has last said that the leader is
  std::optional<Voter> moved_leader_;  // its other address, to be tried if that one fails
  std::list<AwaitedChange> awaited_changes_;
  bool rival_told_ = false;      // that this node has formed a second cluster
  bool checking_voter_ = false;  // its endpoint
  Offset voters_told_ = 0;       // VoterHistory::end() at the last log line about them
  MonoTime next_move_;           // when this voter may ask again for its endpoint to be recorded
  MonoTime next_own_check_{INT64_MIN / 2};
  MonoTime next_rival_check_{INT64_MIN / 2};
  std::optional<MonoTime> founded_at_;  // if this process wrote the first record of the log
  std::optional<OlderLeader> older_leader_;
  Stall stall_;
  int logged_factor_ = 1;
  std::function<void()> stopped_;
  int end_epochs_ = 0;  // EndQuorumEpoch requests without a response yet
  Lifetime lifetime_;
};

}  // namespace weir::replication
