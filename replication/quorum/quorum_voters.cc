#include <fmt/format.h>

#include "base/text/diag.h"
#include "replication/call.h"
#include "replication/quorum/quorum_driver.h"
#include "replication/quorum/voter_changes.h"

// The part of QuorumDriver that stores the voter set, finds the voters, and changes the set (KIP-853).
namespace weir::replication {
namespace {

constexpr const char* kVotersCell = "quorum-voters";
constexpr BrokerId kProposedVoter = INT32_MIN;  // the Transport's name for an endpoint that is being checked
constexpr Duration kMoveInterval{5'000'000'000};

std::string voters_text(const VoterSet& voters) {
  std::string text;
  for (const Voter& v : voters.all())
    text += fmt::format("{}{}@{}", text.empty() ? "" : ",", v.id, v.endpoint.to_string());
  return text;
}

template <class Response>
std::function<void(Status)> respond_to_change(Reply<Response> reply) {
  return [reply = std::move(reply)](const Status& changed) {
    Response r;
    r.error_code = static_cast<int16_t>(changed.code());
    if constexpr (requires { r.error_message; })
      r.error_message = changed ? std::nullopt : std::optional(changed.error().detail);
    reply(std::move(r));
  };
}

template <class Request>
Status check_voter_key(const Request& request, const std::string& cluster_id) {
  if (request.cluster_id && *request.cluster_id != cluster_id)
    return Error(ErrorCode::inconsistent_cluster_id, "quorum", "the request is for another cluster than " + cluster_id);
  if (request.voter_id < 0 || request.voter_directory_id.is_zero())
    return Error(ErrorCode::invalid_request, "quorum", "a voter needs a node id and a directory id");
  return {};
}

/// Peers use the first listener.
template <class Request>
Result<Voter> requested_voter(const Request& request, const std::string& cluster_id) {
  constexpr size_t kHostMax = 255;
  TRY(check_voter_key(request, cluster_id));
  const auto* at = request.listeners.empty() ? nullptr : &request.listeners[0];
  if (!at || at->port == 0 || at->host.size() > kHostMax || !is_dialable(at->host))
    return Error(ErrorCode::invalid_request, "quorum",
                 "a voter needs a host and a port at which the others reach it; see its advertised.listeners");
  return Voter{request.voter_id, request.voter_directory_id, {at->host, at->port}};
}

}  // namespace

// --- the voter sets of this node's log

void QuorumDriver::write_voters_cell(ConstBytes bytes) {
  logs_.write_cell(kVotersCell, bytes, lifetime_.guard([this](const Status& written) {
    if (!written) on_storage_failed(written.error());
  }));
}

/// A start needs the voters before it may read the log, so a cell has a copy of each VotersRecord. It goes into the
/// journal first, so it may also name records that the log has never had, or no longer has.
Status QuorumDriver::note_voters(const RecordedVoters& recorded) {
  if (recorded.empty()) return {};
  TRY_ASSIGN(RecordedVoters noted, read_voter_records(logs_.read_cell(kVotersCell)));
  std::erase_if(noted, [&](const auto& set) { return set.first.offset < log_->durable_log_start_offset(); });
  for (const auto& [at, voters] : recorded) noted[at] = voters;
  write_voters_cell(write_voter_records(noted));
  return {};
}

Result<Offset> QuorumDriver::append_batches(Buffer batches, const RecordedVoters& recorded, QuorumEffects& out) {
  const std::vector<uint8_t> before = recorded.empty() ? std::vector<uint8_t>() : logs_.read_cell(kVotersCell);
  TRY(note_voters(recorded));
  const auto appended = state_->leads() ? log_->append_as_leader(std::move(batches), state_->cell().epoch,
                                                                 log::PartitionLog::Origin::raft)
                                        : log_->append_as_follower(std::move(batches));
  if (!appended) {
    if (!recorded.empty()) write_voters_cell(before);  // another record may get that epoch and offset
    return appended.error();
  }
  for (const auto& [at, voters] : recorded)
    if (at.offset >= std::max(appended->base_offset, state_->history().end()) && at.offset < appended->end_offset)
      state_->on_voters(at.offset, voters, runtime_.now(), out);
  return appended->end_offset;
}

/// Versions without dynamic voters have fetched these records without noting them.
Status QuorumDriver::adopt_voters(const wire::RecordBatchView& committed) {
  if (!committed.is_control() || committed.end_offset() <= state_->history().end()) return {};
  TRY_ASSIGN(const RecordedVoters recorded, read_voter_records(committed.bytes()));
  if (recorded.empty() || recorded.begin()->first.offset < state_->history().end()) return {};
  TRY(note_voters(recorded));
  QuorumEffects out;
  for (const auto& [at, voters] : recorded) state_->on_voters(at.offset, voters, runtime_.now(), out);
  carry_out(out);
  return {};
}

Result<VoterHistory> QuorumDriver::load_voters() const {
  VoterHistory history(options_.voters, options_.dynamic_voters);
  const Offset from = loaded_ ? loaded_->id.offset : 0;
  if (loaded_) {
    TRY_ASSIGN(const std::optional<VoterSet> voters, snapshot_voters(loaded_->file));
    if (voters) history.add(from - 1, *voters);
  }
  TRY_ASSIGN(const RecordedVoters noted, read_voter_records(logs_.read_cell(kVotersCell)));
  for (const auto& [at, voters] : noted)
    if (at.offset >= from && at.offset < log_->log_end_offset() && log_->epoch_of(at.offset) == at.epoch)
      history.add(at.offset, voters);
  return history;
}

/// A log that lost records may end at a time when this node was the only voter. The cell knows better.
bool QuorumDriver::had_other_voters() const {
  const auto noted = read_voter_records(logs_.read_cell(kVotersCell));
  return noted && !noted->empty() && noted->rbegin()->second.without(options_.node_id).size() > 0;
}

Result<Offset> QuorumDriver::append_control(wire::RecordBatchBuilder batch, const VoterSet* voters,
                                            QuorumEffects& out) {
  const LeaderEpoch epoch = state_->cell().epoch;
  RecordedVoters recorded;
  if (voters) {
    if (state_->history().end() == 0) append_kraft_version(batch, runtime_.wall_now());
    recorded[{epoch, log_->log_end_offset() + batch.count()}] = *voters;
    append_voters(batch, runtime_.wall_now(), *voters);
  }
  schedule_wake();
  return append_batches(batch.build(), recorded, out);
}

// --- where the others are

const io::Endpoint* QuorumDriver::endpoint_of(BrokerId node) const {
  if (const io::Endpoint* found = watch_.found_at(node)) return found;
  const Voter* voter = state_->voters().find(node);
  const bool leader = node != kNoBroker && node == state_->cell().leader;
  // A log that is behind may lack the leader, or have its former address. Static addresses may differ between nodes.
  if (leader && reported_leader_.id == node && (!voter || state_->history().dynamic()))
    return &reported_leader_.endpoint;
  if (leader && !voter) voter = state_->history().find(node);
  return voter ? &voter->endpoint : nullptr;
}

void QuorumDriver::set_endpoints() {
  auto set = [&](BrokerId node) {
    if (const io::Endpoint* at = endpoint_of(node); at && node != options_.node_id) transport_.set_endpoint(node, *at);
  };
  for (const Voter& v : state_->voters().all()) set(v.id);
  set(state_->cell().leader);
}

void QuorumDriver::note_leader_endpoint(BrokerId node, const std::string& host, int32_t port) {
  if (port <= 0 || port > UINT16_MAX) return;
  const Voter reported{node, {}, {host, static_cast<uint16_t>(port)}};
  // The leader with this node's id is either this node before its restart, or another process.
  if (node == options_.node_id && !trusts_leaders_) check_own_address(reported.endpoint);
  if (node != state_->cell().leader || node == options_.node_id) return;
  if (std::exchange(reported_leader_, reported) != reported) set_endpoints();
}

/// An address that has just worked is better than a reported one, which may be out of date or only valid elsewhere.
void QuorumDriver::keep_leader_endpoint(BrokerId asked) {
  const io::Endpoint* at = asked < kNoBroker
                               ? &options_.bootstrap_servers[static_cast<size_t>(bootstrap_server(0) - asked)]
                               : endpoint_of(asked);
  if (at) note_leader_endpoint(state_->cell().leader, at->host, at->port);
}

bool QuorumDriver::has_moved() const {
  return options_.endpoint && state_->history().end() > 0 && state_->is_voter() &&
         state_->voters().find(options_.node_id)->endpoint != *options_.endpoint;
}

std::string QuorumDriver::peer_name(BrokerId peer) const {
  for (size_t i = 0; i < options_.bootstrap_servers.size(); ++i)
    if (peer == bootstrap_server(i)) return "the controller at " + options_.bootstrap_servers[i].to_string();
  return fmt::format("node {}", peer);
}

/// Called when this node's log is up to date. A controller that does not vote looks healthy otherwise.
void QuorumDriver::tell_voters() {
  if (state_->history().end() == 0 || state_->high_watermark() < state_->history().end()) return;
  if (std::exchange(voters_told_, state_->history().end()) == state_->history().end()) return;
  WEIR_INFO("quorum: the voters are {}", voters_text(state_->voters()));
  if (state_->is_voter()) return;
  if (state_->voters().contains(options_.node_id))
    WEIR_ERROR(
        "quorum: this node does not vote, because voter {0} had another log directory. Run `weir quorum remove {0}`, "
        "and then `weir quorum add -c FILE` with this node's server.properties",
        options_.node_id);
  else if (options_.is_controller)
    WEIR_WARN(
        "quorum: this controller does not vote; `weir quorum add -c FILE` with its server.properties changes that");
}

/// Has this voter's endpoint recorded if its configuration has changed, and its directory if it was down when the
/// voters were first recorded. Only another node can check them, so a leader waits until it follows, unless it is
/// alone.
void QuorumDriver::update_own_record() {
  if (state_->history().end() == 0 || !state_->is_voter() || runtime_.now() < next_move_) return;
  const Voter& recorded = *state_->voters().find(options_.node_id);
  const Voter self{options_.node_id, options_.directory_id, options_.endpoint.value_or(recorded.endpoint)};
  if (self == recorded) return;
  if (state_->is_only_voter() && state_->leads())
    change_voters([this, self] { return move_voter(*state_, self); }, false, [](const Status&) {});
  if (state_->leads()) return;
  next_move_ = runtime_.now() + kMoveInterval;
  wire::UpdateRaftVoterRequest r;
  r.cluster_id = options_.cluster_id;
  r.current_leader_epoch = state_->cell().epoch;
  r.voter_id = self.id;
  r.voter_directory_id = self.directory_id;
  r.listeners.push_back({kVoterListener, self.endpoint.host, self.endpoint.port});
  r.kraft_version_feature = {0, 1};
  call<wire::UpdateRaftVoterResponse>(
      transport_, state_->leader(), Lane::quorum, r, 0, options_.timing.request_timeout,
      [at = self.endpoint](const Result<wire::UpdateRaftVoterResponse>& answer) {
        if (!answer || answer->error_code != 0)
          WEIR_WARN("quorum: the leader has not accepted this voter's new address {} yet; can it reach it?",
                    at.to_string());
      });
}

// --- changes

void QuorumDriver::change_voters(const DecideVoters& decide, bool await_commit, std::function<void(Status)> done) {
  const Result<VoterSet> voters = decide();
  if (!voters) return done(voters.error());
  if (*voters == state_->voters() && state_->history().end() > 0) return done({});
  QuorumEffects out;
  const Result<Offset> end = append_control(
      wire::RecordBatchBuilder({.leader_epoch = state_->cell().epoch, .control = true}), &*voters, out);
  if (!end) return done(Error(ErrorCode::kafka_storage_error, "quorum", end.error().message()));
  if (await_commit) awaited_changes_.push_back({*end, std::move(done)});
  carry_out(out);
  if (!await_commit) done({});
}

/// Followers fetch, so a wrong endpoint would go unnoticed until the next election. BeginQuorumEpoch names the cluster,
/// the node and its directory, and only a controller's listener takes it.
void QuorumDriver::change_voters_if_reachable(const Voter& voter, DecideVoters decide, bool await_commit,
                                              std::function<void(Status)> done) {
  if (const Result<VoterSet> allowed = decide(); !allowed) return done(allowed.error());
  if (std::exchange(checking_voter_, true))
    return done(Error(ErrorCode::request_timed_out, "quorum", "another change of voters is under way; try again"));
  auto checked = lifetime_.guard([this, voter, decide = std::move(decide), await_commit,
                                  done = std::move(done)](const Result<wire::BeginQuorumEpochResponse>& answer) {
    checking_voter_ = false;
    const bool whole = answer && answer->topics.size() == 1 && answer->topics[0].partitions.size() == 1;
    if (!state_->leads() || (whole && answer->topics[0].partitions[0].error_code == 0))
      return change_voters(decide, await_commit, done);
    const std::string at = voter.endpoint.to_string();
    done(Error(ErrorCode::request_timed_out, "quorum",
               answer ? fmt::format("{} is not the controller {} with the directory {}", at, voter.id,
                                    voter.directory_id.to_string())
                      : fmt::format("the leader reaches no controller listener at {}", at)));
  });
  transport_.set_endpoint(kProposedVoter, voter.endpoint);
  call<wire::BeginQuorumEpochResponse>(transport_, kProposedVoter, Lane::quorum, begin_epoch_request(voter),
                                       wire::BeginQuorumEpochRequest::kMaxVersion, options_.timing.election_timeout,
                                       std::move(checked));
}

void QuorumDriver::finish_changes() {
  while (!awaited_changes_.empty()) {
    Status outcome;
    if (!state_->leads())
      outcome = Error(ErrorCode::not_leader_or_follower, "quorum", "the quorum has changed its leader");
    else if (state_->high_watermark() < awaited_changes_.front().end)
      return;
    runtime_.defer(lifetime_.guard([done = std::move(awaited_changes_.front().done), outcome] { done(outcome); }));
    awaited_changes_.pop_front();
  }
}

// A request is never held until it can succeed: the broker that forwarded it sends its heartbeats on the same lane.

void QuorumDriver::handle(const wire::AddRaftVoterRequest& request, Reply<wire::AddRaftVoterResponse> reply) {
  const auto done = respond_to_change(std::move(reply));
  const Result<Voter> voter = requested_voter(request, options_.cluster_id);
  if (!voter) return done(voter.error());
  change_voters_if_reachable(
      *voter, [this, added = *voter] { return add_voter(*state_, added, runtime_.now()); }, request.ack_when_committed,
      done);
}

void QuorumDriver::handle(const wire::RemoveRaftVoterRequest& request, Reply<wire::RemoveRaftVoterResponse> reply) {
  const auto done = respond_to_change(std::move(reply));
  if (const Status valid = check_voter_key(request, options_.cluster_id); !valid) return done(valid);
  change_voters([&] { return remove_voter(*state_, request.voter_id, request.voter_directory_id, runtime_.now()); },
                true, done);
}

void QuorumDriver::handle(const wire::UpdateRaftVoterRequest& request, Reply<wire::UpdateRaftVoterResponse> reply) {
  const auto done = respond_to_change(std::move(reply));
  const Result<Voter> voter = requested_voter(request, options_.cluster_id);
  if (!voter) return done(voter.error());
  change_voters_if_reachable(
      *voter, [this, moved = *voter] { return move_voter(*state_, moved); }, false, done);
}

void QuorumDriver::upgrade(bool validate_only, std::function<void(Status)> done) {
  const auto decide = [this] { return identify_voters(*state_, runtime_.now()); };
  if (!validate_only) return change_voters(decide, true, std::move(done));
  const Result<VoterSet> voters = decide();
  done(voters ? Status() : Status(voters.error()));
}

}  // namespace weir::replication
