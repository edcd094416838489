#pragma once
#include <algorithm>
#include <optional>
#include <vector>

#include "base/io/leeway.h"
#include "base/util/error.h"
#include "base/util/rng.h"
#include "base/util/types.h"
#include "log/partition_log.h"
#include "replication/faults.h"
#include "replication/quorum/election.h"
#include "replication/quorum/leader_progress.h"
#include "replication/quorum/vote_doubt.h"
#include "replication/quorum/voter_history.h"
#include "replication/silence.h"

namespace weir::replication {

/// The parts of the metadata log that QuorumState reads.
class QuorumLog {
 public:
  virtual ~QuorumLog() = default;
  virtual Offset end_offset() const = 0;
  virtual Offset durable_offset() const = 0;
  virtual LeaderEpoch last_epoch() const = 0;  // 0 when the log is empty
  /// See PartitionLog::epoch_end.
  virtual log::EpochEnd epoch_end(LeaderEpoch epoch) const = 0;
  /// Where the log begins, and the epoch of the last record that was cut from it (-1: none, or unknown).
  virtual LogEnd start() const { return {kNoLeaderEpoch, 0}; }
  /// The newest snapshot. A log that does not begin at 0 has one.
  virtual std::optional<LogEnd> snapshot() const { return std::nullopt; }
};

/// The node that a QuorumState belongs to.
struct LocalReplica {
  BrokerId id = kNoBroker;
  Uuid directory_id{};
  size_t bootstrap_servers = 0;    // how many controller.quorum.bootstrap.servers it has
  bool address_unchecked = false;  // it does not campaign before on_address_checked()
};
/// Stands for the unknown node id of a bootstrap server.
inline BrokerId bootstrap_server(size_t index) { return kNoBroker - 1 - static_cast<BrokerId>(index); }

struct FetchAsk {
  BrokerId replica = kNoBroker;
  LeaderEpoch epoch = 0;
  Offset offset = 0;           // the replica's durable end
  LeaderEpoch last_epoch = 0;  // of its last record
  bool joining = false;        // ElectionCell::joining
  Uuid directory_id{};
};
struct FetchVerdict {
  ErrorCode error = ErrorCode::none;  // none, an epoch error (KIP-320), not_leader_or_follower or invalid_request
  std::optional<LogEnd> diverging;
  /// The replica needs records that were cut from the log: it continues from this snapshot (KIP-630).
  std::optional<LogEnd> snapshot;
  /// A joining replica has the whole log, and everything in it is committed: it may vote once a newer record is
  /// committed.
  bool needs_record = false;
};
struct FetchAnswer {
  ErrorCode error = ErrorCode::none;
  BrokerId leader = kNoBroker;
  LeaderEpoch epoch = 0;
  std::optional<LogEnd> diverging;
};

/// What a step asks the driver to do. The driver makes the cell durable first: no request or response of this or a
/// later step is sent before that.
struct QuorumEffects {
  struct Vote {
    BrokerId to;
    VoteAsk ask;
  };
  bool persist = false;  // write cell()
  std::vector<Vote> votes;
  std::vector<BrokerId> begin_epoch_to;  // BeginQuorumEpoch of cell()
  std::vector<BrokerId> end_epoch_to;    // EndQuorumEpoch of `ended_epoch`, with `successors`
  LeaderEpoch ended_epoch = 0;
  std::vector<BrokerId> successors;  // longest log first
  bool became_leader = false;        // begin_epoch on the log and append the leader change message
  bool lost_leadership = false;
  bool leader_changed = false;  // cell().leader or epoch changed: fetch from the new leader
  bool high_watermark_moved = false;
  bool voters_changed = false;
  bool hasty_election = false;  // timeouts have made this node a candidate twice in quick succession
};

enum class QuorumRole : uint8_t { unattached, prospective, candidate, leader, follower };

struct QuorumTiming {
  Duration fetch_timeout{2'000'000'000};  // upper limit; shorter if the leader usually responds sooner (SilenceLimit)
  Duration election_timeout{500'000'000};
  Duration begin_epoch_retry{200'000'000};
  Duration rank_delay{25'000'000};  // between the campaigns of voters that see the same leader die
  /// How long a voter that may lack records waits for nodes that are silent, but may only be starting.
  Duration silent_wait{3'000'000'000};
  /// How long a voter listens before it founds a cluster: a running node that knows its address calls within this time.
  Duration founding_pause{0};
  const io::Leeway* leeway = &io::Leeway::none();
};

/// The rules of the metadata quorum: Raft as in KRaft, where followers fetch (KIP-595, KIP-853, KIP-996). Pure: events,
/// time and random numbers go in, effects come out. All that a node must not forget is in cell(). Used by one thread.
class QuorumState {
 public:
  QuorumState(LocalReplica self, VoterHistory voters, QuorumTiming timing, const QuorumLog& log, Random& random);

  /// `cell` is as read from disk, with an epoch below kEpochMax (the driver refuses others); `high_watermark` is the
  /// checkpointed one. `had` is where the log ended before the disk lost part of it, if it did. A single voter that
  /// lacks nothing is the leader when this returns.
  void start(ElectionCell cell, Offset high_watermark, LogEnd had, MonoTime now, QuorumEffects& out);

  /// See VoteDoubt. The doubt ends when this node leads, or has caught up with a leader.
  void doubt_last_write(MonoTime until) { doubt_.emplace(self_, until, timing_.silent_wait); }
  bool in_doubt() const { return doubt_.has_value(); }

  VoteAnswer on_vote(const VoteAsk& ask, MonoTime now, QuorumEffects& out);
  void on_vote_answer(BrokerId from, const VoteAsk& ask, const VoteAnswer& answer, MonoTime now, QuorumEffects& out);
  /// Errors: fenced_leader_epoch, invalid_request.
  ErrorCode on_begin_epoch(BrokerId leader, LeaderEpoch epoch, MonoTime now, QuorumEffects& out);
  ErrorCode on_end_epoch(BrokerId leader, LeaderEpoch epoch, const std::vector<BrokerId>& successors, MonoTime now,
                         QuorumEffects& out);
  /// Another node reported the leader of `epoch` (-1: it does not know).
  void on_leader_heard(BrokerId leader, LeaderEpoch epoch, MonoTime now, QuorumEffects& out);

  /// A request of `holder` shows that a cluster with this id has records, so an empty log founds none.
  void on_records_elsewhere(BrokerId holder, MonoTime now);

  FetchVerdict on_fetch(const FetchAsk& ask, MonoTime now, QuorumEffects& out);
  /// A replica asks for a part of a snapshot. Errors: those of FetchVerdict.
  ErrorCode on_snapshot_fetch(BrokerId replica, LeaderEpoch epoch, MonoTime now);
  /// A response to a fetch that was sent to `from` in `epoch`. Returns true if it comes from the current leader and has
  /// no error: then append its records, or truncate by `diverging`.
  bool on_fetch_answer(BrokerId from, LeaderEpoch epoch, const FetchAnswer& answer, MonoTime now, QuorumEffects& out);
  /// A part of such a response has arrived.
  void on_answer_arriving(BrokerId from, LeaderEpoch epoch, MonoTime now);
  /// Replication traffic from that node has arrived. It can only postpone wake_at().
  void on_traffic(BrokerId from, MonoTime now);
  /// Where a follower truncates its log if the leader reports `diverging` (KIP-595 §Fetch). At most the log end.
  Offset truncation_point(LogEnd diverging) const;
  /// This log had reached the end of the leader's log when the leader responded.
  void on_end_reached();
  /// The leader's high watermark, after its records were appended here.
  void on_leader_high_watermark(Offset high_watermark, QuorumEffects& out);

  /// This node's log now begins at `end`, behind a snapshot of another one. Only what is committed is in a snapshot.
  /// `voters`: those of the snapshot, if it has any.
  void on_snapshot_installed(Offset end, const std::optional<VoterSet>& voters, MonoTime now, QuorumEffects& out);
  /// The log has a VotersRecord at `offset`, after all that are known. It counts at once.
  void on_voters(Offset offset, VoterSet voters, MonoTime now, QuorumEffects& out);
  /// A follower has truncated its log.
  void on_truncated(QuorumEffects& out);
  /// The log was cut below `start`.
  void on_log_start(Offset start) { history_.forget_below(start); }

  /// No other process with this node's id answers at its address.
  void on_address_checked(MonoTime now);
  /// The durable offset of this node's log moved.
  void on_durable(MonoTime now, QuorumEffects& out);
  /// The leader's process is certainly gone (its port refuses connections): campaign without waiting for a timeout.
  void on_leader_gone(BrokerId leader, MonoTime now);
  void on_tick(MonoTime now, QuorumEffects& out);
  /// Resigns if this node leads, and never campaigns again.
  void on_stop(MonoTime now, QuorumEffects& out);

  const ElectionCell& cell() const { return cell_; }
  QuorumRole role() const { return role_; }
  bool leads() const { return role_ == QuorumRole::leader; }
  const LocalReplica& self() const { return local_; }
  bool is_voter() const { return voters().contains(self_, local_.directory_id); }
  bool is_only_voter() const { return is_voter() && voters().size() == 1; }
  /// A voter campaigns and leads until its removal is committed, though its own vote no longer counts: its log may be
  /// the only one that the others can elect (Raft dissertation, §4.2.2).
  bool may_lead() const {
    // All changes but the last are committed, even if the high watermark known here says less.
    const Offset committed = std::max(high_watermark_, history_.end() - 1);
    return is_voter() || history_.below(committed).contains(self_, local_.directory_id);
  }
  /// This node's fetches acknowledge nothing yet.
  bool joining() const { return cell_.joining && !faults().loss_forgotten; }
  /// A joining voter that does not know yet where the leader's log ends.
  bool seeks_end() const { return joining() && leader_end_ == kNoOffset; }
  /// Explicit re-admission of a voter with an empty log: the operator vouches that the records it lacks are lost.
  void readmit(MonoTime now, QuorumEffects& out);
  const VoterSet& voters() const { return history_.latest(); }
  const VoterHistory& history() const { return history_; }
  /// A replica that has not fetched since then is presumably not running.
  MonoTime recently(MonoTime now) const { return now - timing_.fetch_timeout; }
  const LeaderProgress& progress() const { return progress_; }
  const Tally& tally() const { return tally_; }
  Offset high_watermark() const { return high_watermark_; }
  /// The leader as known here; -1 if unknown, and while this node campaigns.
  BrokerId leader() const { return role_ == QuorumRole::follower || leads() ? cell_.leader : kNoBroker; }
  /// The same, but only if the leader has responded to this node.
  BrokerId leader_in_contact() const { return leads() || heard_in_epoch_ ? leader() : kNoBroker; }
  /// This node lacks records that it may have acknowledged, so it does not campaign.
  bool incomplete() const { return log_end() < promised_end() || (joining() && !founding()); }
  /// The node to fetch from; -1: none. Without a leader, a node asks its bootstrap servers in turn, and an observer the
  /// voters, too.
  BrokerId fetch_from() const;
  void fetch_failed();  // without a leader: turns to the next node
  MonoTime wake_at() const { return wake_at_; }
  const char* role_name() const;
  void check_invariants() const;

 private:
  /// A wait that gets leeway. It is over when wake_at_ is set to anything but `due`.
  struct PeerWait {
    MonoTime since, due = MonoTime::max();
    Duration limit{0};
  };

  void wait_for_peers(MonoTime since, Duration limit);
  /// A follower counts its leader's silence from now on, unless it waits longer anyway.
  void excuse_leader(MonoTime now);
  void become_unattached(LeaderEpoch epoch, MonoTime now, QuorumEffects& out);
  void become_follower(LeaderEpoch epoch, BrokerId leader, MonoTime now, QuorumEffects& out);
  void become_prospective(MonoTime now, QuorumEffects& out);
  void become_candidate(MonoTime now, QuorumEffects& out);
  void become_leader(MonoTime now, QuorumEffects& out);
  void follow_again(MonoTime now, QuorumEffects& out);
  void look_for_leader(MonoTime now, QuorumEffects& out);
  void resign(MonoTime now, QuorumEffects& out);
  void reset_tally() { tally_.reset(is_voter() ? self_ : kNoBroker); }
  void leave_role(QuorumEffects& out);
  void set_cell(ElectionCell cell, QuorumEffects& out);
  void ask_all(bool pre_vote, QuorumEffects& out);
  void tick_leader(MonoTime now, QuorumEffects& out);
  void update_high_watermark(QuorumEffects& out);
  ErrorCode check_fetch(BrokerId replica, LeaderEpoch epoch) const;
  std::optional<LogEnd> snapshot_for(const FetchAsk& ask) const;
  bool displaces_voter(const FetchAsk& ask, MonoTime now) const;
  bool may_grant(const VoteAsk& ask, MonoTime now) const;
  bool may_stand(MonoTime now) const;
  void take_admission(MonoTime now, QuorumEffects& out);
  void doubt_if_admitted(MonoTime now);
  void admit(QuorumEffects& out);
  void admit_if_caught_up(QuorumEffects& out);
  void records_seen(BrokerId holder, LogEnd end);
  void forget_stopped_holders(MonoTime now);
  LeaderEpoch distant_epoch();
  void explain_rounds() const;
  /// The log end that a candidate needs to get this node's vote. Raft relies on voters to keep what they acknowledged:
  /// one that lost records votes as if it still had them, and does not campaign until it has them again.
  LogEnd promised_end() const { return faults().loss_forgotten ? log_end() : std::max(log_end(), had_); }
  /// A joining voter with an empty log that knows of no node with records. An only voter that has heard of an epoch
  /// knows that its cluster has grown.
  bool founding() const {
    return cell_.joining && is_empty() && !records_seen_ && !(is_only_voter() && cell_.epoch > 0);
  }
  /// So an only voter asks each of its bootstrap servers once before it founds a cluster.
  bool looks_for_cluster(MonoTime now) const {
    const bool unasked = is_only_voter() && failed_fetches_ < local_.bootstrap_servers &&
                         now < started_at_ + timing_.silent_wait;
    return is_empty() && (unasked || now < started_at_ + timing_.founding_pause);
  }
  bool holds_back(MonoTime now) const { return address_unchecked_ || looks_for_cluster(now); }
  /// The leader has been silent for so long that another voter may consider it gone.
  bool leader_silent(MonoTime now) const {
    return now >= timing_.leeway->deadline(heard_from_leader_, silence_.limit() / 2);
  }
  LogEnd log_end() const { return {log_.last_epoch(), log_.end_offset()}; }
  bool is_empty() const { return log_end() == LogEnd{}; }
  Duration election_timeout() { return timing_.election_timeout + draw(timing_.election_timeout); }
  Duration draw(Duration below) {
    return Duration{static_cast<int64_t>(random_.below(static_cast<uint64_t>(below.count())))};
  }

  const LocalReplica local_;
  const BrokerId self_;
  VoterHistory history_;
  const QuorumTiming timing_;
  const QuorumLog& log_;
  Random& random_;

  ElectionCell cell_;
  LogEnd had_;
  std::optional<VoteDoubt> doubt_;
  QuorumRole role_ = QuorumRole::unattached;
  Tally tally_;
  LeaderProgress progress_;
  Offset high_watermark_ = 0;
  MonoTime wake_at_ = MonoTime::max();
  PeerWait wait_;
  LeaderEpoch vacated_epoch_ = 0;             // the last one that a start, a death or a resignation has ended
  std::optional<MonoTime> campaigned_at_;     // when this node last stood to end any other epoch
  MonoTime heard_from_leader_;                // follower: last good fetch answer
  SilenceLimit silence_;                      // of leaders
  Offset leader_high_watermark_ = kNoOffset;  // follower: the highest reported in this role
  Offset leader_end_ = kNoOffset;             // joining follower: where the leader's log ended when we first reached it
  bool records_seen_ = false;                 // empty or joining: another node has records
  MonoTime holder_called_at_;                 // when such a node last sent a request
  MonoTime started_at_;
  bool admission_waits_ = false;  // see readmit()
  bool address_unchecked_ = false;
  bool heard_in_epoch_ = false;  // follower: the leader has responded in this epoch
  bool leader_gone_ = false;     // follower, prospective: the leader's process is known to be gone
  bool round_over_ = false;      // candidate, prospective: round over; the timer starts the next one
  bool stopping_ = false;
  int rounds_ = 0;             // pre-vote rounds since the last leader; later ones take longer
  size_t bootstrap_turn_ = 0;  // which node is asked for the leader
  size_t failed_fetches_ = 0;  // in a row
};

}  // namespace weir::replication
