#include "replication/quorum/quorum_state.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "replication/faults.h"

namespace weir::replication {

namespace {
constexpr Duration kStartDelay{20'000'000};  // before the first round after a start, so that peers that start at the
                                             // same time are listening
constexpr Duration kRoundFirst{60'000'000};  // the first pre-vote round; later ones double up to the election timeout
constexpr Duration kCampaignsApart{5'000'000'000};
constexpr Duration kObserverMemory{300'000'000'000};
constexpr Duration kHolderStopped{10'000'000'000};  // a running node without a leader calls every few seconds
constexpr uint64_t kDistance = 1'000'000;
constexpr int kRoundsExplained = 12;       // pre-vote rounds without a result before the log says why: a few seconds
constexpr size_t kFetchesExplained = 100;  // likewise for fetches that fail
}  // namespace

QuorumState::QuorumState(LocalReplica self, VoterHistory voters, QuorumTiming timing, const QuorumLog& log,
                         Random& random)
    : local_(self),
      self_(self.id),
      history_(std::move(voters)),
      timing_(timing),
      log_(log),
      random_(random),
      silence_(timing.fetch_timeout * 3 / 10, timing.fetch_timeout) {
  CHECK(history_.latest().size() + local_.bootstrap_servers > 0, "a node knows where to look for the quorum");
}

void QuorumState::start(ElectionCell cell, Offset high_watermark, LogEnd had, MonoTime now, QuorumEffects& out) {
  cell_ = cell;
  had_ = had;
  // The log may be ahead of the cell, since a single voter appends before its cell is on disk. The leader is not
  // restored: it may have restarted as well.
  if (log_.last_epoch() > cell_.epoch) cell_ = {log_.last_epoch(), kNoBroker, kNoBroker, cell_.joining};
  cell_.leader = kNoBroker;
  vacated_epoch_ = cell_.epoch;
  high_watermark_ = std::min(high_watermark, log_.end_offset());
  role_ = QuorumRole::unattached;
  out.leader_changed = true;
  bootstrap_turn_ = random_.below(voters().size() + local_.bootstrap_servers);
  started_at_ = now;
  doubt_if_admitted(now);
  address_unchecked_ = local_.address_unchecked;
  if (!may_lead()) return;
  if (is_only_voter() && !incomplete() && !holds_back(now)) return become_prospective(now, out);
  wake_at_ = now + kStartDelay + draw(kStartDelay);
}

void QuorumState::on_address_checked(MonoTime now) {
  if (std::exchange(address_unchecked_, false) && role_ == QuorumRole::unattached && is_only_voter())
    wake_at_ = std::min(wake_at_, now);
}

// --- roles

void QuorumState::set_cell(ElectionCell cell, QuorumEffects& out) {
  cell.joining = cell_.joining;  // only admit() ends it
  CHECK(cell.epoch >= cell_.epoch, "epochs only grow", cell.epoch, cell_.epoch);
  CHECK(cell.epoch > cell_.epoch || cell_.voted_for == kNoBroker || cell.voted_for == cell_.voted_for,
        "a vote is never taken back", cell.epoch);
  if (cell == cell_) return;
  cell_ = cell;
  out.persist = true;
}

void QuorumState::admit(QuorumEffects& out) {
  if (!cell_.joining) return;
  cell_.joining = false;
  out.persist = true;
}

/// An epoch far above those in an absent voter's log. If one of those were used again, that voter would take another
/// leader's records for a continuation of its own; with a distant epoch it notices that they differ.
LeaderEpoch QuorumState::distant_epoch() {
  const uint64_t distance = cell_.epoch < kEpochHigh / 2 ? kAdmissionLeap + random_.below(kDistance) : 0;
  return cell_.epoch + 1 + static_cast<LeaderEpoch>(distance);
}

/// A node that is no voter could never make the others follow its leap, so it waits until one asks for its vote.
void QuorumState::readmit(MonoTime now, QuorumEffects& out) {
  admission_waits_ = true;
  if (may_lead()) take_admission(now, out);
}

void QuorumState::take_admission(MonoTime now, QuorumEffects& out) {
  if (!std::exchange(admission_waits_, false)) return;
  had_ = {};
  become_unattached(distant_epoch(), now, out);
  admit(out);
  doubt_if_admitted(now);
}

/// Until a leader has written a record after an admission, a majority does not prove that a log has all there is.
void QuorumState::doubt_if_admitted(MonoTime now) {
  if (!doubt_ && cell_.epoch - log_.last_epoch() >= kAdmissionLeap) doubt_last_write(now + timing_.silent_wait);
}

/// Requires that a majority without this node has committed a record that is newer than this log directory. Then no
/// leader of a later epoch was elected by a vote that is forgotten here, and the current leader's log holds every
/// record that was committed with an acknowledgment that is forgotten here.
void QuorumState::admit_if_caught_up(QuorumEffects& out) {
  if (!cell_.joining || role_ != QuorumRole::follower || leader_end_ == kNoOffset) return;
  if (leader_high_watermark_ <= leader_end_ || log_.end_offset() < leader_high_watermark_) return;
  if (log_.durable_offset() != log_.end_offset()) return;
  WEIR_INFO("quorum: caught up with leader {} at offset {}; this node may vote from now on", cell_.leader,
            log_.end_offset());
  admit(out);
}

void QuorumState::records_seen(BrokerId holder, LogEnd end) {
  if (!joining() || end == LogEnd{} || std::exchange(records_seen_, true)) return;
  WEIR_WARN(
      "quorum: this node's metadata log is new, but node {} has {} records of the cluster's metadata. An earlier "
      "directory of this node may have held more, so it does not vote until it has caught up with a leader. If no "
      "leader is elected, start the nodes that are missing; if their directories are lost for good, stop this node, "
      "run `weir quorum admit -c FILE` with its server.properties, and start it again",
      holder, end.offset);
}

void QuorumState::on_records_elsewhere(BrokerId holder, MonoTime now) {
  holder_called_at_ = now;
  if (!is_empty() || !is_voter() || std::exchange(records_seen_, true)) return;
  WEIR_WARN(
      "quorum: this node's metadata log is new, but node {} has the metadata of a cluster with this id, so no new "
      "cluster is founded. If no leader is elected, check that all nodes name the same controllers, and see "
      "docs/operate/lost-machines.md",
      holder);
}

/// An only static voter would wait for ever, because nobody else can be elected. So it waits only while a node with
/// records runs. Such a node keeps its records when it returns, and ends.
void QuorumState::forget_stopped_holders(MonoTime now) {
  if (!records_seen_ || !is_empty() || !is_only_voter() || history_.dynamic() || cell_.epoch > 0) return;
  if (now < timing_.leeway->deadline(holder_called_at_, kHolderStopped)) return;
  records_seen_ = false;
  WEIR_WARN("quorum: the nodes that have the cluster's metadata have been silent for {} s, so a new cluster is founded",
            kHolderStopped / 1s);
}

void QuorumState::leave_role(QuorumEffects& out) {
  if (leads()) out.lost_leadership = true;
  out.leader_changed = true;
  leader_high_watermark_ = leader_end_ = kNoOffset;
  leader_gone_ = heard_in_epoch_ = round_over_ = false;
  rounds_ = 0;
}

void QuorumState::become_unattached(LeaderEpoch epoch, MonoTime now, QuorumEffects& out) {
  leave_role(out);
  set_cell({epoch, epoch == cell_.epoch ? cell_.voted_for : kNoBroker, kNoBroker}, out);
  role_ = QuorumRole::unattached;
  wake_at_ = MonoTime::max();
  if (may_lead() && !stopping_) wait_for_peers(now, election_timeout());
}

void QuorumState::become_follower(LeaderEpoch epoch, BrokerId leader, MonoTime now, QuorumEffects& out) {
  CHECK(leader != self_ && leader != kNoBroker, "one follows another node", leader);
  CHECK(!leads() || epoch > cell_.epoch || faults().stale_leader_not_fenced, "an epoch has one leader", epoch, leader);
  leave_role(out);
  set_cell({epoch, epoch == cell_.epoch ? cell_.voted_for : kNoBroker, leader}, out);
  role_ = QuorumRole::follower;
  silence_.forgive(now);
  wait_for_peers(now, timing_.fetch_timeout);
}

/// The leader that this node had lost turns out to be alive.
void QuorumState::follow_again(MonoTime now, QuorumEffects& out) {
  become_follower(cell_.epoch, cell_.leader, now, out);
  wait_for_peers(now, election_timeout());
}

void QuorumState::become_prospective(MonoTime now, QuorumEffects& out) {
  CHECK(may_lead() && !stopping_, "only a voter campaigns", self_);
  if (role_ != QuorumRole::prospective) out.leader_changed = true;
  if (rounds_ == kRoundsExplained) explain_rounds();
  role_ = QuorumRole::prospective;
  round_over_ = false;
  reset_tally();
  if (may_stand(now)) return become_candidate(now, out);
  ask_all(true, out);
  Duration patience = std::min(timing_.election_timeout, kRoundFirst * (1 << std::min(rounds_++, 6)));
  wake_at_ = now + patience + draw(patience);
}

void QuorumState::become_candidate(MonoTime now, QuorumEffects& out) {
  round_over_ = false;
  if (cell_.epoch >= kEpochMax) {
    WEIR_ERROR("quorum: epoch {} is the last there is: no election can follow it", cell_.epoch);
    round_over_ = true;
    wake_at_ = now + election_timeout();
    return;
  }
  // Only its own campaigns count: a node that was away hears of the others late.
  if (cell_.epoch != vacated_epoch_) {
    const std::optional<MonoTime> before = std::exchange(campaigned_at_, now);
    out.hasty_election = before && now - *before < kCampaignsApart;
  }
  role_ = QuorumRole::candidate;
  // Voters may have been added to the only one that this node knows of.
  const bool others_absent = joining() && is_only_voter() && history_.dynamic();
  set_cell({others_absent ? distant_epoch() : cell_.epoch + 1, self_, kNoBroker}, out);
  out.leader_changed = true;
  reset_tally();
  if (tally_.won(voters())) return become_leader(now, out);
  ask_all(false, out);
  wait_for_peers(now, election_timeout());
  if (cell_.epoch == vacated_epoch_ + 1) wait_ = {};  // a split vote must not draw out a failover
}

void QuorumState::become_leader(MonoTime now, QuorumEffects& out) {
  CHECK(cell_.voted_for == self_, "a leader voted for itself", cell_.voted_for);
  admit(out);
  leave_role(out);
  role_ = QuorumRole::leader;
  doubt_.reset();
  set_cell({cell_.epoch, self_, self_}, out);
  progress_.reset(self_, voters(), log_.end_offset(), now, local_.directory_id);
  out.became_leader = true;
  for (const Voter& v : voters().all())
    if (v.id != self_) out.begin_epoch_to.push_back(v.id);
  wake_at_ = now + timing_.begin_epoch_retry;
}

void QuorumState::ask_all(bool pre_vote, QuorumEffects& out) {
  for (const Voter& v : voters().all())
    if (v.id != self_)
      out.votes.push_back({v.id, {.epoch = cell_.epoch, .candidate = self_, .log = log_end(), .pre_vote = pre_vote}});
}

// --- votes

bool QuorumState::may_grant(const VoteAsk& ask, MonoTime now) const {
  // Whether this node is a voter is for the candidate to know: the record that says so may not be here yet.
  if (ask.log < promised_end()) return false;
  if (doubt_ && !doubt_->allows(ask.log, ask.epoch + (ask.pre_vote ? 1 : 0), voters(), now)) return false;
  if (records_seen_ && ask.log == LogEnd{}) return false;
  if (joining() && (!founding() || ask.log != LogEnd{})) return false;
  switch (role_) {
    case QuorumRole::leader:
      return false;
    case QuorumRole::follower:
      // KIP-996: a voter in contact with a leader rejects pre-votes.
      return ask.pre_vote && (leader_gone_ || !heard_in_epoch_ || leader_silent(now));
    case QuorumRole::candidate:
      return ask.pre_vote;
    case QuorumRole::unattached:
    case QuorumRole::prospective:
      break;
  }
  // Once this epoch has a leader, another candidate for it is out of date.
  return ask.pre_vote ||
         (cell_.leader == kNoBroker && (cell_.voted_for == kNoBroker || cell_.voted_for == ask.candidate));
}

/// Whether the pre-votes make this node a candidate. An empty log needs those of all voters: nothing tells a new
/// cluster from one whose only copy is on the voter that is missing.
bool QuorumState::may_stand(MonoTime now) const {
  if (!tally_.won(voters())) return false;
  const bool founds_safely = tally_.granted().size() == voters().size() && !records_seen_;
  if (is_empty() && !founds_safely && !faults().empty_log_wins) return false;
  return !doubt_ || doubt_->allows(log_end(), cell_.epoch + 1, voters(), now);
}

VoteAnswer QuorumState::on_vote(const VoteAsk& ask, MonoTime now, QuorumEffects& out) {
  if (!may_ask(ask.epoch, cell_.epoch)) return {.refused = true, .epoch = cell_.epoch, .leader = leader()};
  take_admission(now, out);
  if (doubt_) doubt_->heard(ask, now);
  if (ask.epoch < cell_.epoch) return {.fenced = true, .epoch = cell_.epoch, .leader = leader()};
  if (ask.epoch > cell_.epoch) become_unattached(ask.epoch, now, out);
  records_seen(ask.candidate, ask.log);
  bool granted = may_grant(ask, now);
  if (granted && !ask.pre_vote) {
    admit(out);  // a joining voter gets here only to found the cluster
    set_cell({cell_.epoch, ask.candidate, kNoBroker}, out);
    if (role_ != QuorumRole::unattached) {
      leave_role(out);
      role_ = QuorumRole::unattached;
    }
    wake_at_ = MonoTime::max();
    if (!stopping_) wait_for_peers(now, election_timeout());
  } else if (granted && role_ == QuorumRole::prospective && (ask.log > log_end() || ask.candidate < self_)) {
    // Two candidates at once would split the vote: the one with the shorter log, or else the one with the larger id,
    // steps back for a moment.
    round_over_ = true;
    wake_at_ = std::max(wake_at_, now + kRoundFirst + draw(kRoundFirst));
  }
  return {.granted = granted, .epoch = cell_.epoch, .leader = leader()};
}

void QuorumState::on_vote_answer(BrokerId from, const VoteAsk& ask, const VoteAnswer& answer, MonoTime now,
                                 QuorumEffects& out) {
  on_leader_heard(answer.leader, answer.epoch, now, out);
  bool running = ask.pre_vote ? role_ == QuorumRole::prospective : role_ == QuorumRole::candidate;
  if (!running || round_over_ || ask.epoch != cell_.epoch || !voters().contains(from)) return;
  tally_.count(from, answer.granted);
  if (tally_.won(voters())) {
    if (!ask.pre_vote) return become_leader(now, out);
    if (may_stand(now)) return become_candidate(now, out);
    return;  // on_tick() decides at the end of the round
  }
  if (role_ == QuorumRole::prospective && cell_.leader != kNoBroker && !answer.granted) {
    // A node that has missed its own removal gets no BeginQuorumEpoch, and most of the voters it knows may be gone.
    const bool vouched = answer.leader == cell_.leader && answer.epoch == cell_.epoch;
    const bool in_contact = tally_.lost(voters()) || (vouched && !voters().contains(cell_.leader));
    if ((vouched && from == cell_.leader) || (in_contact && !leader_gone_)) return follow_again(now, out);
  }
  if (!tally_.lost(voters())) return;
  round_over_ = true;
  wake_at_ = std::min(wake_at_,
                      now + kStartDelay + draw(leader_gone_ ? 2 * kStartDelay : timing_.election_timeout / 4));
}

// --- leaders of others

void QuorumState::on_leader_heard(BrokerId leader, LeaderEpoch epoch, MonoTime now, QuorumEffects& out) {
  if (epoch < cell_.epoch || epoch > kEpochMax) return;
  bool another = leader >= 0 && leader != self_;
  if (epoch > cell_.epoch)
    return another ? become_follower(epoch, leader, now, out) : become_unattached(epoch, now, out);
  if (!another || cell_.leader == leader) return;
  if (cell_.leader == kNoBroker) return become_follower(epoch, leader, now, out);
  WEIR_ERROR("quorum: node {} is said to lead epoch {}, which {} leads", leader, epoch, cell_.leader);
}

ErrorCode QuorumState::on_begin_epoch(BrokerId leader, LeaderEpoch epoch, MonoTime now, QuorumEffects& out) {
  if (!may_ask(epoch, cell_.epoch)) return ErrorCode::invalid_request;
  if (epoch < cell_.epoch) {
    if (!faults().stale_leader_not_fenced) return ErrorCode::fenced_leader_epoch;
    cell_ = {epoch, kNoBroker, kNoBroker, cell_.joining};
    out.persist = true;
  }
  // This comes from the leader itself, so it is alive, whatever we assumed.
  if (epoch == cell_.epoch && leader == cell_.leader && role_ == QuorumRole::prospective)
    become_follower(epoch, leader, now, out);
  leader_gone_ = false;
  on_leader_heard(leader, epoch, now, out);
  return ErrorCode::none;
}

ErrorCode QuorumState::on_end_epoch(BrokerId leader, LeaderEpoch epoch, const std::vector<BrokerId>& successors,
                                    MonoTime now, QuorumEffects& out) {
  if (!may_ask(epoch, cell_.epoch)) return ErrorCode::invalid_request;
  if (epoch < cell_.epoch) return ErrorCode::fenced_leader_epoch;
  on_leader_heard(leader, epoch, now, out);
  if (role_ != QuorumRole::follower || cell_.leader != leader) return ErrorCode::none;
  leader_gone_ = true;
  vacated_epoch_ = cell_.epoch;
  wait_ = {};
  if (!may_lead() || stopping_) return ErrorCode::none;
  auto at = std::find(successors.begin(), successors.end(), self_) - successors.begin();
  wake_at_ = std::min(wake_at_, now + timing_.rank_delay * at);
  return ErrorCode::none;
}

void QuorumState::on_leader_gone(BrokerId leader, MonoTime now) {
  if (role_ != QuorumRole::follower || cell_.leader != leader) return;
  leader_gone_ = true;
  vacated_epoch_ = cell_.epoch;
  wait_ = {};
  if (!may_lead() || stopping_) return;
  wake_at_ = std::min(wake_at_, now + timing_.rank_delay * static_cast<int64_t>(voters().rank(self_, leader)) +
                                    draw(timing_.rank_delay / 8));
}

// --- fetches

ErrorCode QuorumState::check_fetch(BrokerId replica, LeaderEpoch epoch) const {
  if (epoch < cell_.epoch) return ErrorCode::fenced_leader_epoch;
  if (epoch > cell_.epoch) return ErrorCode::unknown_leader_epoch;
  if (!leads()) return ErrorCode::not_leader_or_follower;
  return replica == self_ || replica < kNoBroker ? ErrorCode::invalid_request : ErrorCode::none;
}

/// KIP-630 §Fetch: also if the replica's last record is not the one that was here before the log was cut.
std::optional<LogEnd> QuorumState::snapshot_for(const FetchAsk& ask) const {
  const LogEnd start = log_.start();
  if (start.offset == 0) return std::nullopt;
  const bool continues = ask.offset > start.offset ? ask.last_epoch >= start.epoch
                                                   : ask.offset == start.offset && ask.last_epoch == start.epoch;
  return continues ? std::nullopt : log_.snapshot();
}

ErrorCode QuorumState::on_snapshot_fetch(BrokerId replica, LeaderEpoch epoch, MonoTime now) {
  const ErrorCode error = check_fetch(replica, epoch);
  if (error == ErrorCode::none && replica != kNoBroker) progress_.contacted(replica, now);
  return error;
}

/// Whether the fetch comes from a second process with the id of a voter that is running.
bool QuorumState::displaces_voter(const FetchAsk& ask, MonoTime now) const {
  const Voter* voter = voters().find(ask.replica);
  if (!voter || voter->is(ask.replica, ask.directory_id)) return false;
  const LeaderProgress::Replica* running = progress_.find(*voter);
  return running && running->fetched && running->last_fetch >= recently(now);
}

FetchVerdict QuorumState::on_fetch(const FetchAsk& ask, MonoTime now, QuorumEffects& out) {
  if (ask.replica >= 0 && ask.offset > 0) on_records_elsewhere(ask.replica, now);
  if (ErrorCode error = check_fetch(ask.replica, ask.epoch); error != ErrorCode::none) return {.error = error};
  if (ask.offset < 0) return {.error = ErrorCode::invalid_request};
  const bool tracked = ask.replica != kNoBroker && !displaces_voter(ask, now);
  if (tracked) progress_.identify(ask.replica, ask.directory_id);
  if (auto snapshot = snapshot_for(ask)) {
    if (tracked) progress_.contacted(ask.replica, now);
    return {.snapshot = snapshot};
  }
  if (ask.offset > 0) {
    log::EpochEnd end = log_.epoch_end(ask.last_epoch);
    if (end.epoch != ask.last_epoch || end.end_offset < ask.offset) {
      if (end.epoch == kNoLeaderEpoch) end = {0, 0};
      return {.diverging = LogEnd{end.epoch, end.end_offset}};
    }
  }
  if (tracked) {
    progress_.fetched(ask.replica, ask.offset, log_.end_offset(), ask.joining, now);
    update_high_watermark(out);
  }
  const bool has_all = ask.offset == log_.end_offset() && high_watermark_ == log_.end_offset();
  return {.needs_record = ask.joining && tracked && has_all};
}

bool QuorumState::on_fetch_answer(BrokerId from, LeaderEpoch epoch, const FetchAnswer& answer, MonoTime now,
                                  QuorumEffects& out) {
  // An observer that is looking for the leader may have happened to ask it: then the response counts at once.
  on_leader_heard(answer.leader, answer.epoch, now, out);
  if (answer.error != ErrorCode::none) return false;
  if (role_ == QuorumRole::prospective && from < kNoBroker && epoch == cell_.epoch && cell_.leader != kNoBroker)
    follow_again(now, out);  // the bootstrap server is the leader
  if (epoch != cell_.epoch || role_ != QuorumRole::follower || cell_.leader != from) return false;
  heard_in_epoch_ = true;
  admission_waits_ = false;
  failed_fetches_ = 0;
  // Short hold-ups of this node show what to expect of the leader. A freeze does not.
  if (timing_.leeway->deadline(heard_from_leader_, 0s) > heard_from_leader_ + timing_.fetch_timeout)
    silence_.forgive(now);
  heard_from_leader_ = now;
  leader_gone_ = false;
  silence_.heard(now);
  wait_for_peers(now, silence_.limit());
  return true;
}

void QuorumState::on_answer_arriving(BrokerId from, LeaderEpoch epoch, MonoTime now) {
  if (epoch != cell_.epoch || role_ != QuorumRole::follower || cell_.leader != from || leader_gone_) return;
  heard_from_leader_ = now;
  silence_.forgive(now);
  wait_for_peers(now, silence_.limit());
}

/// A fetch that has failed was not merely queued, and a node that has stopped leading still replicates.
void QuorumState::on_traffic(BrokerId from, MonoTime now) {
  if (role_ != QuorumRole::follower || cell_.leader != from || leader_gone_ || failed_fetches_ > 0) return;
  if (!silence_.may_be_queued(now)) return;
  heard_from_leader_ = now;
  excuse_leader(now);
}

Offset QuorumState::truncation_point(LogEnd diverging) const {
  log::EpochEnd local = log_.epoch_end(diverging.epoch);
  if (local.epoch == kNoLeaderEpoch) return 0;
  return std::min({local.end_offset, diverging.offset, log_.end_offset()});
}

void QuorumState::on_end_reached() {
  if (role_ == QuorumRole::follower) doubt_.reset();
  if (role_ == QuorumRole::follower && seeks_end()) leader_end_ = log_.end_offset();
}

void QuorumState::on_leader_high_watermark(Offset high_watermark, QuorumEffects& out) {
  if (role_ == QuorumRole::follower) leader_high_watermark_ = std::max(high_watermark, leader_high_watermark_);
  records_seen_ |= high_watermark > 0;
  admit_if_caught_up(out);
  high_watermark = std::min(high_watermark, log_.end_offset());
  if (role_ != QuorumRole::follower || high_watermark <= high_watermark_) return;
  high_watermark_ = high_watermark;
  out.high_watermark_moved = true;
}

void QuorumState::on_snapshot_installed(Offset end, const std::optional<VoterSet>& voters, MonoTime now,
                                        QuorumEffects& out) {
  CHECK(!leads(), "a leader's log is the cluster's", end);
  CHECK(end > high_watermark_ && end == log_.end_offset(), "a snapshot continues the log", end, high_watermark_,
        log_.end_offset());
  high_watermark_ = end;
  out.high_watermark_moved = true;
  if (!voters && history_.end() == 0) return;
  history_.truncate(0);
  if (voters) history_.add(end - 1, *voters);
  out.voters_changed = true;
  if (role_ != QuorumRole::follower) become_unattached(cell_.epoch, now, out);  // a campaign asked other voters
}

void QuorumState::on_voters(Offset offset, VoterSet voters, MonoTime now, QuorumEffects& out) {
  history_.add(offset, std::move(voters));
  out.voters_changed = true;
  if (leads()) return update_high_watermark(out);
  if (role_ != QuorumRole::follower) become_unattached(cell_.epoch, now, out);
}

void QuorumState::on_truncated(QuorumEffects& out) {
  if (history_.end() <= log_.end_offset()) return;
  history_.truncate(log_.end_offset());
  out.voters_changed = true;
}

void QuorumState::update_high_watermark(QuorumEffects& out) {
  Offset next = progress_.high_watermark(voters(), log_.durable_offset(), high_watermark_);
  CHECK(next >= high_watermark_ && next <= log_.end_offset(), "the high watermark grows inside the log", next,
        high_watermark_, log_.end_offset());
  if (next == high_watermark_) return;
  high_watermark_ = next;
  out.high_watermark_moved = true;
}

void QuorumState::on_durable(MonoTime now, QuorumEffects& out) {
  if (leads()) update_high_watermark(out);
  admit_if_caught_up(out);
  if (role_ != QuorumRole::follower || leader_gone_) return;
  // The next fetch has waited for this, so the leader's silence begins only now.
  silence_.forgive(now);
  excuse_leader(now);
}

// --- time

void QuorumState::wait_for_peers(MonoTime since, Duration limit) {
  wake_at_ = since + limit;
  wait_ = {since, wake_at_, limit};
}

void QuorumState::excuse_leader(MonoTime now) {
  if (now + silence_.limit() > wake_at_) wait_for_peers(now, silence_.limit());
}

void QuorumState::on_tick(MonoTime now, QuorumEffects& out) {
  if (now < wake_at_) return;
  if (wake_at_ == wait_.due) {
    wake_at_ = wait_.due = timing_.leeway->deadline(wait_.since, wait_.limit);
    if (now < wake_at_) return;
  }
  switch (role_) {
    case QuorumRole::leader:
      return tick_leader(now, out);
    case QuorumRole::follower:
      if (!leader_gone_ && log_.durable_offset() != log_.end_offset() && !stopping_)
        return wait_for_peers(now, silence_.limit());  // no fetch is under way
      if (!may_lead()) return look_for_leader(now, out);
      if (stopping_)
        return become_unattached(cell_.epoch, now, out);  // or its disk failed: it still learns of leaders, but no
                                                          // longer campaigns
      if (incomplete()) return become_unattached(cell_.epoch, now, out);
      return become_prospective(now, out);
    case QuorumRole::unattached:
    case QuorumRole::prospective:
    case QuorumRole::candidate:
      break;
  }
  forget_stopped_holders(now);
  const bool campaigns = may_lead() && !stopping_;
  if (campaigns && holds_back(now)) {
    wake_at_ = now + kStartDelay;
    return;
  }
  if (campaigns && role_ == QuorumRole::prospective && !round_over_ && may_stand(now))
    return become_candidate(now, out);  // the wait for silent voters is over
  if (campaigns && !incomplete()) return become_prospective(now, out);
  wake_at_ = campaigns ? now + election_timeout() : MonoTime::max();
}

/// An observer whose leader is silent asks another node first.
void QuorumState::look_for_leader(MonoTime now, QuorumEffects& out) {
  const BrokerId silent = cell_.leader;
  become_unattached(cell_.epoch, now, out);
  bootstrap_turn_++;
  if (fetch_from() == silent) bootstrap_turn_++;
}

void QuorumState::tick_leader(MonoTime now, QuorumEffects& out) {
  if (!may_lead()) return resign(now, out);
  // Check quorum (KIP-595): a leader that a majority no longer fetches from has to resign.
  const Duration limit = timing_.fetch_timeout * 3 / 2;
  const std::optional<MonoTime> heard = progress_.majority_heard_at(voters(), now);
  if (!heard || now > timing_.leeway->deadline(*heard, limit)) {
    WEIR_WARN("quorum: no majority fetched for {} ms, epoch {} is given up", timing_.leeway->stretch(limit) / 1ms,
              cell_.epoch);
    return become_unattached(cell_.epoch, now, out);
  }
  bool all_fetch = true;
  for (const Voter& v : voters().all()) {
    if (v.id == self_) continue;
    const auto* r = progress_.find(v);
    if (r && r->fetched && now - r->last_fetch < timing_.fetch_timeout / 2) continue;
    all_fetch = false;
    out.begin_epoch_to.push_back(v.id);
  }
  progress_.forget_observers(voters(), now - kObserverMemory);
  wake_at_ = now + (all_fetch ? timing_.fetch_timeout / 4 : timing_.begin_epoch_retry);
}

void QuorumState::resign(MonoTime now, QuorumEffects& out) {
  out.ended_epoch = cell_.epoch;
  for (const Voter& v : voters().all())
    if (v.id != self_) out.end_epoch_to.push_back(v.id);
  out.successors = out.end_epoch_to;
  auto end_of = [&](BrokerId id) {
    const auto* r = progress_.find(*voters().find(id));
    return r && !r->joining ? r->durable_end : kNoOffset;
  };
  std::stable_sort(out.successors.begin(), out.successors.end(),
                   [&](BrokerId a, BrokerId b) { return end_of(a) > end_of(b); });
  become_unattached(cell_.epoch, now, out);
}

void QuorumState::on_stop(MonoTime now, QuorumEffects& out) {
  stopping_ = true;
  if (leads()) return resign(now, out);
  if (role_ != QuorumRole::follower) wake_at_ = MonoTime::max();
}

// --- queries

BrokerId QuorumState::fetch_from() const {
  if (role_ == QuorumRole::follower) return cell_.leader;
  // A voter finds the leader by asking for votes, unless all the voters that it knows were replaced.
  const VoterSet asked = may_lead() ? VoterSet() : voters().without(self_);
  if (leads() || asked.size() + local_.bootstrap_servers == 0) return kNoBroker;
  const size_t turn = bootstrap_turn_ % (asked.size() + local_.bootstrap_servers);
  return turn < asked.size() ? asked.all()[turn].id : bootstrap_server(turn - asked.size());
}

void QuorumState::fetch_failed() {
  if (role_ != QuorumRole::follower) bootstrap_turn_++;
  if (++failed_fetches_ == kFetchesExplained && !may_lead())
    WEIR_WARN(
        "quorum: this node is not a voter and reaches no leader. Start the controllers, and check their addresses. "
        "The first controllers of a new cluster are formatted with --standalone or --initial-controllers");
}

const char* QuorumState::role_name() const {
  switch (role_) {
    case QuorumRole::leader:
      return "leader";
    case QuorumRole::follower:
      return is_voter() ? "follower" : "observer";
    case QuorumRole::candidate:
      return "candidate";
    case QuorumRole::prospective:
      return "prospective";
    case QuorumRole::unattached:
      break;
  }
  return cell_.voted_for != kNoBroker ? "voted" : "unattached";
}

/// Logs whose votes are missing when one election after another fails.
void QuorumState::explain_rounds() const {
  std::string granted, rejected, silent;
  for (const Voter& v : voters().all()) {
    std::string& in = tally_.granted().contains(v.id) ? granted : tally_.rejected().contains(v.id) ? rejected : silent;
    in += (in.empty() ? "" : ",") + std::to_string(v.id);
  }
  WEIR_WARN("quorum: no leader yet: {} of {} votes are needed; granted by [{}], rejected by [{}], no answer from [{}]",
            voters().majority(), voters().size(), granted, rejected, silent);
  if (is_empty() && !silent.empty())
    WEIR_WARN(
        "quorum: this node's metadata log is empty, so it waits for all voters: [{}] may have the cluster's metadata. "
        "Start them. If this is a new cluster that must begin without them, leave them out of its list of voters. "
        "After a loss of machines, see docs/operate/lost-machines.md",
        silent);
}

void QuorumState::check_invariants() const {
  CHECK(!leads() || !cell_.joining, "a leader's log is the cluster's", self_);
  CHECK(!leads() || (cell_.leader == self_ && cell_.voted_for == self_), "a leader was voted for", cell_.leader,
        cell_.voted_for);
  CHECK(role_ != QuorumRole::follower || (cell_.leader != kNoBroker && cell_.leader != self_),
        "a follower has a leader", cell_.leader);
  CHECK(role_ != QuorumRole::candidate || cell_.voted_for == self_, "a candidate voted for itself", cell_.voted_for);
  CHECK(high_watermark_ <= log_.end_offset(), "the high watermark is inside the log", high_watermark_,
        log_.end_offset());
  CHECK(history_.end() <= log_.end_offset(), "voters come from the log", history_.end(), log_.end_offset());
  CHECK(stopping_ || !may_lead() || wake_at_ != MonoTime::max(), "a voter's timer runs", role_name());
}

}  // namespace weir::replication
