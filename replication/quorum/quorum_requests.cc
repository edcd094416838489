#include <algorithm>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "replication/call.h"
#include "replication/quorum/quorum_driver.h"

// The part of QuorumDriver that translates quorum requests and responses to and from steps of QuorumState.
namespace weir::replication {

namespace {

constexpr size_t kParkedMax = 4096;

/// The one partition of a quorum request, or nullptr unless the request names exactly the metadata partition, as
/// KIP-595 requires.
template <class Request>
auto metadata_partition(const Request& r) -> decltype(&r.topics[0].partitions[0]) {
  if (r.topics.size() != 1 || r.topics[0].topic_name != kMetadataTopic) return nullptr;
  if (r.topics[0].partitions.size() != 1 || r.topics[0].partitions[0].partition_index != 0) return nullptr;
  return &r.topics[0].partitions[0];
}

template <class Request>
ErrorCode check_cluster(const Request& r, const std::string& cluster_id) {
  return r.cluster_id && *r.cluster_id != cluster_id ? ErrorCode::inconsistent_cluster_id : ErrorCode::none;
}

/// Kafka's check of a candidate's log: its last epoch is older than the one the candidate campaigns for; in a pre-vote
/// it may equal the current one (KIP-996).
bool sane_log(const wire::VoteRequest::PartitionData& p) {
  return p.last_offset >= 0 && p.last_offset_epoch >= 0 &&
         (p.pre_vote ? p.last_offset_epoch <= p.replica_epoch : p.last_offset_epoch < p.replica_epoch);
}

}  // namespace

// --- outgoing

void QuorumDriver::send_vote(const QuorumEffects::Vote& vote) {
  wire::VoteRequest r;
  r.cluster_id = options_.cluster_id;
  r.voter_id = vote.to;
  wire::VoteRequest::PartitionData p;
  p.replica_epoch = vote.ask.epoch;
  p.replica_id = vote.ask.candidate;
  p.replica_directory_id = options_.directory_id;
  if (const Voter* v = state_->voters().find(vote.to)) p.voter_directory_id = v->directory_id;
  p.last_offset_epoch = vote.ask.log.epoch;
  p.last_offset = vote.ask.log.offset;
  p.pre_vote = vote.ask.pre_vote;
  r.topics.push_back({kMetadataTopic, {p}});
  leave([this, r = std::move(r), vote] {
    call<wire::VoteResponse>(
        transport_, vote.to, Lane::quorum, r, wire::VoteRequest::kMaxVersion, options_.timing.election_timeout * 2,
        lifetime_.guard([this, vote](Result<wire::VoteResponse> answer) {
          if (!answer) return;
          if (answer->error_code != 0) return note_refusal(vote.to, static_cast<ErrorCode>(answer->error_code));
          if (answer->topics.empty() || answer->topics[0].partitions.empty()) return;
          const auto& p = answer->topics[0].partitions[0];
          if (p.error_code != 0 && p.error_code != number(ErrorCode::fenced_leader_epoch)) return;
          QuorumEffects out;
          state_->on_vote_answer(vote.to, vote.ask,
                                 {.granted = p.vote_granted, .epoch = p.leader_epoch, .leader = p.leader_id},
                                 runtime_.now(), out);
          for (const auto& at : answer->node_endpoints) note_leader_endpoint(at.node_id, at.host, at.port);
          carry_out(out);
        }));
  });
}

wire::BeginQuorumEpochRequest QuorumDriver::begin_epoch_request(const Voter& to) const {
  wire::BeginQuorumEpochRequest r;
  r.cluster_id = options_.cluster_id;
  r.voter_id = to.id;
  wire::BeginQuorumEpochRequest::PartitionData p;
  p.voter_directory_id = to.directory_id;
  p.leader_id = options_.node_id;
  p.leader_epoch = state_->cell().epoch;
  r.topics.push_back({kMetadataTopic, {p}});
  if (const io::Endpoint* at = endpoint_of(options_.node_id))
    r.leader_endpoints.push_back({kVoterListener, at->host, at->port});
  // Either may be the right one, and the new one cannot be recorded until the followers fetch.
  if (has_moved()) r.leader_endpoints.push_back({"CONFIGURED", options_.endpoint->host, options_.endpoint->port});
  return r;
}

void QuorumDriver::send_begin_epoch(BrokerId to) {
  leave([this, to, r = begin_epoch_request(*state_->voters().find(to))] {
    call<wire::BeginQuorumEpochResponse>(
        transport_, to, Lane::quorum, r, wire::BeginQuorumEpochRequest::kMaxVersion, options_.timing.request_timeout,
        lifetime_.guard([this](Result<wire::BeginQuorumEpochResponse> answer) {
          if (!answer || answer->topics.empty() || answer->topics[0].partitions.empty()) return;
          const auto& p = answer->topics[0].partitions[0];
          // A node that does not count as this voter, or this node as a voter, may know the leader of another cluster.
          if (p.error_code == 0 || p.error_code == number(ErrorCode::invalid_voter_key) ||
              p.error_code == number(ErrorCode::inconsistent_voter_set))
            return;
          QuorumEffects out;
          state_->on_leader_heard(p.leader_id, p.leader_epoch, runtime_.now(), out);
          carry_out(out);
        }));
  });
}

void QuorumDriver::send_end_epoch(BrokerId to, const QuorumEffects& out) {
  wire::EndQuorumEpochRequest r;
  r.cluster_id = options_.cluster_id;
  wire::EndQuorumEpochRequest::PartitionData p;
  p.leader_id = options_.node_id;
  p.leader_epoch = out.ended_epoch;
  for (BrokerId id : out.successors) p.preferred_candidates.push_back({id, state_->voters().find(id)->directory_id});
  r.topics.push_back({kMetadataTopic, {p}});
  ++end_epochs_;
  call<wire::EndQuorumEpochResponse>(transport_, to, Lane::quorum, r, wire::EndQuorumEpochRequest::kMaxVersion,
                                     options_.timing.election_timeout,
                                     lifetime_.guard([this](Result<wire::EndQuorumEpochResponse>) {
                                       if (--end_epochs_ > 0) return;
                                       runtime_.disarm(stop_timer_);
                                       if (auto done = std::exchange(stopped_, nullptr)) done();
                                     }));
}

// --- incoming

/// Whether a request for this voter is meant for this node.
bool QuorumDriver::is_addressed(BrokerId voter, const Uuid& directory_id) const {
  return (voter == kNoBroker || voter == options_.node_id) && !other_directory(directory_id, options_.directory_id) &&
         (options_.is_controller || state_->is_voter());
}

/// Whether `sender` may campaign or lead. Only static voters are known for certain: otherwise this node's log may be
/// behind, even behind the upgrade, which shows in a request that names this node's directory.
bool QuorumDriver::may_be_voter(BrokerId sender, const Uuid& named_directory) const {
  if (sender < 0 || sender == options_.node_id || leads_alone()) return false;
  return state_->history().dynamic() || !named_directory.is_zero() || state_->voters().contains(sender);
}

void QuorumDriver::handle(const wire::VoteRequest& request, Reply<wire::VoteResponse> reply) {
  wire::VoteResponse r;
  const auto* p = metadata_partition(request);
  ErrorCode refused = check_cluster(request, options_.cluster_id);
  if (refused == ErrorCode::none && p == nullptr) refused = ErrorCode::invalid_request;
  if (refused == ErrorCode::none && storage_failed_) refused = ErrorCode::kafka_storage_error;
  if (refused != ErrorCode::none) {
    r.error_code = number(refused);
    return reply(std::move(r));
  }
  wire::VoteResponse::PartitionData a;
  QuorumEffects out;
  const bool has_records = request.cluster_id && p->last_offset > 0;
  if (has_records && request.voter_id == options_.node_id && is_rival(p->replica_id)) on_rival(p->replica_id);
  if (!is_addressed(request.voter_id, p->voter_directory_id)) {
    a.error_code = number(ErrorCode::invalid_voter_key);
  } else if (!may_be_voter(p->replica_id, p->voter_directory_id)) {
    a.error_code = number(ErrorCode::inconsistent_voter_set);
  } else if (!sane_log(*p)) {
    a.error_code = number(ErrorCode::invalid_request);
  } else {
    VoteAsk ask{.epoch = p->replica_epoch,
                .candidate = p->replica_id,
                .log = {p->last_offset_epoch, p->last_offset},
                .pre_vote = p->pre_vote};
    VoteAnswer answer = state_->on_vote(ask, runtime_.now(), out);
    a.vote_granted = answer.granted;
    if (answer.fenced) a.error_code = number(ErrorCode::fenced_leader_epoch);
    if (answer.refused) a.error_code = number(ErrorCode::invalid_request);
  }
  if (has_records && !a.vote_granted) state_->on_records_elsewhere(p->replica_id, runtime_.now());
  a.leader_id = state_->leader();
  a.leader_epoch = state_->cell().epoch;
  r.topics.push_back({kMetadataTopic, {a}});
  if (const io::Endpoint* at = endpoint_of(a.leader_id)) r.node_endpoints.push_back({a.leader_id, at->host, at->port});
  carry_out(out);
  leave([reply = std::move(reply), r = std::move(r)] { reply(r); });
}

void QuorumDriver::handle(const wire::BeginQuorumEpochRequest& request, Reply<wire::BeginQuorumEpochResponse> reply) {
  wire::BeginQuorumEpochResponse r;
  const auto* p = metadata_partition(request);
  ErrorCode refused = check_cluster(request, options_.cluster_id);
  if (refused == ErrorCode::none && p == nullptr) refused = ErrorCode::invalid_request;
  if (refused != ErrorCode::none) {
    r.error_code = number(refused);
    return reply(std::move(r));
  }
  QuorumEffects out;
  wire::BeginQuorumEpochResponse::PartitionData a;
  const bool addressed = is_addressed(request.voter_id, p->voter_directory_id);
  // A leader of this cluster has a voter with this node's id, but this node believes that it is the only voter.
  const bool claimed = request.cluster_id && request.voter_id == options_.node_id && state_->is_only_voter() &&
                       p->leader_id >= 0 && p->leader_id != options_.node_id;
  const bool joins = claimed && state_->joining() && state_->history().end() == 0;
  if (claimed && !joins && (!addressed || leads_alone())) {
    a.error_code = number(ErrorCode::invalid_voter_key);
    on_rival(p->leader_id);
  } else if (!joins && !addressed) {
    a.error_code = number(ErrorCode::invalid_voter_key);
  } else if (!joins && !may_be_voter(p->leader_id, p->voter_directory_id)) {
    a.error_code = number(ErrorCode::inconsistent_voter_set);
    if (request.cluster_id) state_->on_records_elsewhere(p->leader_id, runtime_.now());
    if (request.cluster_id && request.voter_id == options_.node_id && is_rival(p->leader_id)) on_rival(p->leader_id);
  } else {
    a.error_code = number(state_->on_begin_epoch(p->leader_id, p->leader_epoch, runtime_.now(), out));
    if (const auto& at = request.leader_endpoints; a.error_code == 0 && !at.empty()) {
      note_leader_endpoint(p->leader_id, at[0].host, at[0].port);
      if (at.size() > 1) moved_leader_ = Voter{p->leader_id, {}, {at[1].host, at[1].port}};
    }
    if (!addressed) a.error_code = number(ErrorCode::invalid_voter_key);
  }
  a.leader_id = state_->leader();
  a.leader_epoch = state_->cell().epoch;
  r.topics.push_back({kMetadataTopic, {a}});
  carry_out(out);
  leave([reply = std::move(reply), r = std::move(r)] { reply(r); });
}

void QuorumDriver::handle(const wire::EndQuorumEpochRequest& request, Reply<wire::EndQuorumEpochResponse> reply) {
  wire::EndQuorumEpochResponse r;
  const auto* p = metadata_partition(request);
  ErrorCode refused = check_cluster(request, options_.cluster_id);
  if (refused == ErrorCode::none && p == nullptr) refused = ErrorCode::invalid_request;
  if (refused != ErrorCode::none) {
    r.error_code = number(refused);
    return reply(std::move(r));
  }
  std::vector<BrokerId> successors(p->preferred_successors.begin(), p->preferred_successors.end());
  for (const auto& c : p->preferred_candidates) successors.push_back(c.candidate_id);
  QuorumEffects out;
  wire::EndQuorumEpochResponse::PartitionData a;
  a.error_code = number(may_be_voter(p->leader_id, {})
                            ? state_->on_end_epoch(p->leader_id, p->leader_epoch, successors, runtime_.now(), out)
                            : ErrorCode::inconsistent_voter_set);
  a.leader_id = state_->leader();
  a.leader_epoch = state_->cell().epoch;
  r.topics.push_back({kMetadataTopic, {a}});
  carry_out(out);
  leave([reply = std::move(reply), r = std::move(r)] { reply(r); });
}

wire::FetchResponse QuorumDriver::fetch_response(ErrorCode error) const {
  wire::FetchResponse r;
  wire::FetchResponse::PartitionData p;
  p.error_code = number(error);
  p.high_watermark = p.last_stable_offset = state_->leads() ? state_->high_watermark() : -1;
  p.log_start_offset = log_->log_start_offset();
  p.current_leader = {state_->leader(), state_->cell().epoch};
  // A node in a later epoch relies on this leader to resign within the configured time: see watch_leader_epoch().
  if (error == ErrorCode::unknown_leader_epoch && runtime_.leeway().factor() > 1)
    p.current_leader.leader_id = kNoBroker;
  p.records.emplace();
  wire::FetchResponse::FetchableTopicResponse t;
  t.topic = kMetadataTopic;
  t.topic_id = kMetadataTopicId;
  t.partitions.push_back(std::move(p));
  r.responses.push_back(std::move(t));
  if (const io::Endpoint* at = endpoint_of(state_->leader()))
    r.node_endpoints.push_back({state_->leader(), at->host, at->port, std::nullopt});
  return r;
}

void QuorumDriver::handle(const wire::FetchRequest& request, int16_t version, Reply<wire::FetchResponse> reply) {
  ErrorCode refused = check_cluster(request, options_.cluster_id);
  if (refused == ErrorCode::none && (request.topics.size() != 1 || request.topics[0].partitions.size() != 1))
    refused = ErrorCode::invalid_request;
  if (refused != ErrorCode::none) {
    wire::FetchResponse r;
    r.error_code = number(refused);
    return reply(std::move(r));
  }
  const auto& p = request.topics[0].partitions[0];
  BrokerId replica = version >= 15 ? request.replica_state.replica_id : request.replica_id;
  Parked parked{.ask = {.replica = replica,
                        .epoch = p.current_leader_epoch,
                        .offset = p.fetch_offset,
                        .last_epoch = p.last_fetched_epoch,
                        .joining = version >= 15 && request.replica_state.replica_epoch == kJoiningReplicaEpoch,
                        .directory_id = p.replica_directory_id},
                .known_high_watermark = p.high_watermark,
                .max_bytes = std::clamp(p.partition_max_bytes, 1, 8 << 20),
                .deadline = runtime_.now() + Duration{std::max<int64_t>(0, request.max_wait_ms) * 1'000'000},
                .reply = std::move(reply)};
  if (p.partition != 0) return answer_fetch(parked, ErrorCode::unknown_topic_or_partition, {});
  const bool may_wait = request.max_wait_ms > 0;
  if (!state_->leads() || replica == options_.node_id) return serve_fetch(std::move(parked), may_wait);
  watch_.vouch(replica, request.replica_state.incarnation_id,
               [this, parked = std::move(parked), may_wait](bool is_that_voter) mutable {
                 if (is_that_voter) return serve_fetch(std::move(parked), may_wait);
                 WEIR_WARN("quorum: a second process with the id of node {} is refused", parked.ask.replica);
                 wire::FetchResponse r;
                 r.error_code = number(ErrorCode::duplicate_broker_registration);
                 parked.reply(std::move(r));
               });
}

void QuorumDriver::serve_fetch(Parked parked, bool may_wait) {
  QuorumEffects out;
  FetchVerdict verdict = state_->on_fetch(parked.ask, runtime_.now(), out);
  carry_out(out);
  bool news = log_->log_end_offset() > parked.ask.offset || state_->high_watermark() > parked.known_high_watermark;
  if (verdict.error != ErrorCode::none || verdict.diverging || verdict.snapshot || news || !may_wait ||
      parked_.size() >= kParkedMax)
    return answer_fetch(parked, verdict.error, verdict);
  if (verdict.needs_record) {
    // A quiet cluster writes no record by itself, and the next failure would find this voter unable to vote.
    if (auto appended = append({wire::NoOpRecord{}}); !appended)
      WEIR_WARN("quorum: no record for joining voter {}: {}", parked.ask.replica, appended.error().message());
  }
  if (!park_timer_.armed() || park_timer_.due() > parked.deadline) runtime_.arm(park_timer_, parked.deadline);
  parked_.push_back(std::move(parked));
}

void QuorumDriver::answer_fetch(Parked& p, ErrorCode error, const FetchVerdict& verdict) {
  wire::FetchResponse r = fetch_response(error);
  auto& part = r.responses[0].partitions[0];
  if (verdict.diverging) part.diverging_epoch = {verdict.diverging->epoch, verdict.diverging->offset};
  if (verdict.snapshot) part.snapshot_id = {verdict.snapshot->offset, verdict.snapshot->epoch};
  if (error != ErrorCode::none || verdict.diverging || verdict.snapshot || log_->log_end_offset() <= p.ask.offset) {
    return leave([reply = std::move(p.reply), r = std::move(r)] { reply(r); });
  }
  // A follower gets the whole log, a reader that is not a replica (-1) only what is committed.
  Offset up_to = p.ask.replica >= 0 ? log_->log_end_offset() : state_->high_watermark();
  if (up_to <= p.ask.offset) return leave([reply = std::move(p.reply), r = std::move(r)] { reply(r); });
  log_->read({.from = p.ask.offset, .up_to = up_to, .max_bytes = static_cast<size_t>(p.max_bytes)},
             lifetime_.guard([this, epoch = state_->cell().epoch, r = std::move(r),
                              reply = std::move(p.reply)](Result<log::ReadResult> read) mutable {
               if (state_->cell().epoch != epoch || !state_->leads())
                 return reply(fetch_response(ErrorCode::not_leader_or_follower));
               if (!read) return reply(fetch_response(read.code()));
               r.responses[0].partitions[0].records = std::move(read->batches);
               leave([reply = std::move(reply), r = std::move(r)] { reply(r); });
             }));
}

void QuorumDriver::schedule_wake() {
  if (parked_.empty() || std::exchange(wake_scheduled_, true)) return;
  runtime_.defer(lifetime_.guard([this] {
    wake_scheduled_ = false;
    wake_parked();
  }));
}

void QuorumDriver::wake_parked() {
  MonoTime next = MonoTime::max();
  for (auto it = parked_.begin(); it != parked_.end();) {
    ErrorCode error = !state_->leads()                        ? ErrorCode::not_leader_or_follower
                      : it->ask.epoch != state_->cell().epoch ? ErrorCode::fenced_leader_epoch
                                                              : ErrorCode::none;
    bool news = log_->log_end_offset() > it->ask.offset || state_->high_watermark() > it->known_high_watermark;
    if (error == ErrorCode::none && !news && it->deadline > runtime_.now()) {
      next = std::min(next, it->deadline);
      ++it;
      continue;
    }
    Parked p = std::move(*it);
    it = parked_.erase(it);
    answer_fetch(p, error, {});
  }
  if (next == MonoTime::max())
    runtime_.disarm(park_timer_);
  else
    runtime_.arm(park_timer_, next);
}

void QuorumDriver::handle(const wire::DescribeQuorumRequest& request, Reply<wire::DescribeQuorumResponse> reply) {
  wire::DescribeQuorumResponse r;
  r.error_message.reset();
  if (metadata_partition(request) == nullptr) {
    r.error_code = number(ErrorCode::unknown_topic_or_partition);
    return reply(std::move(r));
  }
  wire::DescribeQuorumResponse::PartitionData p;
  p.error_message.reset();
  p.leader_id = state_->leader();
  p.leader_epoch = state_->cell().epoch;
  if (!state_->leads()) {
    p.error_code = number(ErrorCode::not_leader_or_follower);
    p.high_watermark = -1;
  } else {
    p.high_watermark = state_->high_watermark();
    WallMillis wall = runtime_.wall_now();
    auto stamp = [&](Duration ago) { return ago.count() < 0 ? WallMillis{-1} : wall - ago.count() / 1'000'000; };
    for (const QuorumReplicaView& v : replicas()) {
      wire::DescribeQuorumResponse::ReplicaState s;
      s.replica_id = v.id;
      s.replica_directory_id = v.directory_id;
      s.log_end_offset = v.log_end;
      s.last_fetch_timestamp = stamp(v.last_fetch_ago);
      s.last_caught_up_timestamp = stamp(v.last_caught_up_ago);
      (v.voter ? p.current_voters : p.observers).push_back(s);
    }
  }
  r.topics.push_back({kMetadataTopic, {p}});
  for (const Voter& v : state_->voters().all())
    r.nodes.push_back({v.id, {{kVoterListener, v.endpoint.host, v.endpoint.port}}});
  reply(std::move(r));
}

std::vector<QuorumReplicaView> QuorumDriver::replicas() const {
  std::vector<QuorumReplicaView> out;
  auto add = [&](const Voter& key, bool voter) {
    QuorumReplicaView v{.id = key.id, .directory_id = key.directory_id, .voter = voter};
    if (key.is(options_.node_id, options_.directory_id)) {
      v.log_end = log_end();
      v.last_fetch_ago = v.last_caught_up_ago = Duration{0};
    } else if (const auto* r = state_->leads() ? state_->progress().find(key) : nullptr; r && r->fetched) {
      v.log_end = r->durable_end;
      v.lag = std::max<Offset>(0, log_end() - r->durable_end);
      v.last_fetch_ago = runtime_.now() - r->last_fetch;
      // A replica whose fetch is parked at the log end is caught up.
      v.last_caught_up_ago = r->durable_end >= log_end() ? Duration{0}
                             : r->caught_up_once         ? runtime_.now() - r->last_caught_up
                                                         : Duration{-1};
    }
    out.push_back(v);
  };
  for (const Voter& v : state_->voters().all()) add(v, true);
  if (!state_->leads()) return out;
  if (!state_->is_voter()) add({options_.node_id, options_.directory_id, {}}, false);
  for (const auto& [id, r] : state_->progress().replicas())
    if (!state_->voters().contains(id, r.directory_id)) add({id, r.directory_id, {}}, false);
  return out;
}

}  // namespace weir::replication
