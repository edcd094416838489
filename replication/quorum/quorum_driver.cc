#include "replication/quorum/quorum_driver.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "base/util/flatten.h"
#include "base/wire/codec.h"
#include "base/wire/record_batch.h"
#include "base/wire/records/leader_change_message.h"
#include "log/losses.h"
#include "log/reread.h"
#include "replication/call.h"
#include "replication/faults.h"

namespace weir::replication {

namespace {

constexpr const char* kCellName = "quorum-state";
constexpr const char* kCommittedCell = "quorum-committed";  // high watermark (i64, little-endian)
constexpr size_t kDeliverBytes = 1 << 20;
constexpr uint64_t kSegmentBytesMin = 64 << 10;
constexpr Duration kProbeTimeout{200'000'000};
constexpr Duration kStopPatience{300'000'000};
constexpr Duration kFoundingPause{1'300'000'000};  // a candidate's longest round, and the back-off of its connection
constexpr Duration kCommitPatience{5'000'000'000};

// "quorum-state": version (u8), epoch, voted for, leader (i32 each), little-endian. Version 2 marks a joining voter,
// version 1 any other.
std::vector<uint8_t> encode_cell(const ElectionCell& c) {
  std::vector<uint8_t> b(13);
  b[0] = c.joining ? 2 : 1;
  store_le(b.data() + 1, c.epoch);
  store_le(b.data() + 5, c.voted_for);
  store_le(b.data() + 9, c.leader);
  return b;
}
Result<ElectionCell> decode_cell(const std::vector<uint8_t>& b) {
  if (b.empty()) return ElectionCell{};
  if (b.size() != 13 || b[0] < 1 || b[0] > 2) return Error(ErrorCode::malformed, "quorum-state cell");
  return ElectionCell{load_le<int32_t>(b.data() + 1), load_le<int32_t>(b.data() + 5), load_le<int32_t>(b.data() + 9),
                      b[0] == 2};
}

std::vector<io::Endpoint> configured_addresses(const QuorumDriverOptions& options) {
  std::vector<io::Endpoint> all = options.bootstrap_servers;
  for (const Voter& voter : options.voters.all())
    if (std::ranges::count(all, voter.endpoint) == 0) all.push_back(voter.endpoint);
  return all;
}

}  // namespace

/// The metadata log as QuorumState sees it.
class QuorumDriver::LogView final : public QuorumLog {
 public:
  LogView(const log::PartitionLog& log, const SnapshotStore& snapshots) : log_(log), snapshots_(snapshots) {}
  Offset end_offset() const override { return log_.log_end_offset(); }
  Offset durable_offset() const override { return log_.durable_offset(); }
  LeaderEpoch last_epoch() const override { return std::max({0, log_.latest_epoch(), start().epoch}); }
  log::EpochEnd epoch_end(LeaderEpoch epoch) const override {
    const log::EpochEnd end = log_.epoch_end(epoch);
    const LogEnd cut = start();
    const bool in_log = end.epoch != kNoLeaderEpoch || cut.epoch == kNoLeaderEpoch || epoch < cut.epoch;
    return in_log ? end : log::EpochEnd{cut.epoch, cut.offset};
  }
  LogEnd start() const override {
    const Offset start = log_.log_start_offset();
    for (const LogEnd& id : snapshots_.ids())
      if (id.offset == start) return id;
    return {kNoLeaderEpoch, start};
  }
  std::optional<LogEnd> snapshot() const override {
    return snapshots_.ids().empty() ? std::nullopt : std::optional(snapshots_.ids().back());
  }

 private:
  const log::PartitionLog& log_;
  const SnapshotStore& snapshots_;
};

QuorumDriver::QuorumDriver(io::Runtime& runtime, log::LogSet& logs, Transport& transport, QuorumListener& listener,
                           QuorumDriverOptions options)
    : runtime_(runtime),
      logs_(logs),
      transport_(transport),
      listener_(listener),
      options_(std::move(options)),
      snapshots_(runtime, options_.snapshots.log_dir),
      timer_([this] { tick(); }),
      fetch_backoff_([this] { fetch(); }),
      park_timer_([this] { wake_parked(); }),
      stop_timer_([this] {
        if (auto done = std::exchange(stopped_, nullptr)) done();
      }),
      watch_(runtime, transport, configured_addresses(options_),
             {.self = [this] { return identity(); },
              .voters = [this]() -> const VoterSet& { return state_->voters(); },
              .are_recorded = [this] { return state_->history().end() > 0; },
              .on_moved = [this] { set_endpoints(); }}) {}

QuorumDriver::~QuorumDriver() {
  lifetime_.end();
  if (log_) log_->set_listener(nullptr);
}

Status QuorumDriver::start() {
  TRY(check_no_rival());
  const std::vector<uint8_t> written = logs_.read_cell(kCellName);
  TRY_ASSIGN(ElectionCell cell, decode_cell(written));
  TopicPartition tp{kMetadataTopic, 0};
  log_ = logs_.find(tp);
  const bool created = log_ == nullptr;
  log::LogConfig config;
  config.max_message_bytes = 256u << 20;  // a decision is one batch, whatever its size
  config.retention_ms = config.retention_bytes = -1;
  config.cleanup_delete = false;
  config.system = true;
  // The log is cut in whole segments.
  config.segment_bytes = std::clamp<uint64_t>(options_.snapshots.log_bytes, kSegmentBytesMin, config.segment_bytes);
  if (created) {
    TRY_ASSIGN(log_, logs_.create(tp, kMetadataTopicId, config));
  }
  log_->set_config(config);
  log_->set_listener(this);
  log_view_ = std::make_unique<LogView>(*log_, snapshots_);
  TRY(load_snapshot(created));
  if (LeaderEpoch epoch = std::max(cell.epoch, log_view_->last_epoch()); cell.epoch < 0 || epoch >= kEpochMax) {
    return Error(ErrorCode::malformed, "quorum",
                 "this node's log directory is in epoch " + std::to_string(cell.epoch < 0 ? cell.epoch : epoch) +
                     " of the metadata quorum, which no election can have reached: a foreign request has spoilt it. "
                     "Put back a copy of the directory from before, or "
                     "stop this node, empty the directory and let it catch up from a majority of healthy voters");
  }
  const bool listens_first = options_.dynamic_voters || options_.listens_first;
  QuorumTiming timing{.fetch_timeout = options_.timing.fetch_timeout,
                      .election_timeout = options_.timing.election_timeout,
                      .founding_pause = listens_first ? kFoundingPause : Duration{0},
                      .leeway = &runtime_.leeway()};
  TRY_ASSIGN(VoterHistory voters, load_voters());
  std::optional<io::Endpoint> unchecked;
  if (const Voter* own = voters.latest().find(options_.node_id);
      own && options_.is_own_listener && !options_.is_own_listener(own->endpoint))
    unchecked = own->endpoint;
  const LocalReplica self{options_.node_id, options_.directory_id, options_.bootstrap_servers.size(),
                          unchecked.has_value()};
  state_ = std::make_unique<QuorumState>(self, std::move(voters), timing, *log_view_, runtime_.random());
  TRY_ASSIGN(const bool left_others, check_static_voters());
  for (size_t i = 0; i < self.bootstrap_servers; ++i)
    transport_.set_endpoint(bootstrap_server(i), options_.bootstrap_servers[i]);
  LogEnd had;
  bool lacks = false;
  if (auto lost = logs_.lost_end(tp)) {
    had = {lost->epoch, lost->end_offset};
    lacks = LogEnd{log_view_->last_epoch(), log_->log_end_offset()} < had;
    // It would forget topics, and then delete their records.
    if (lacks && state_->is_only_voter() && !had_other_voters() && !options_.readmit)
      return Error(
          ErrorCode::not_found, "quorum",
          fmt::format("this node lost metadata records, and no other controller has them: its log ends at {} "
                      "and reached {} before. Put back a copy of its log directory. To go on with the metadata "
                      "that is left, and lose the topics that it lacks, run `weir quorum admit -c FILE` with the "
                      "node's server.properties and start it again",
                      log_->log_end_offset(), had.offset));
    if (lacks && !options_.readmit)
      WEIR_ERROR(
          "quorum: this node lost metadata records: its log ends at {} and reached {} before. Until it has them again "
          "it neither campaigns nor votes for a node that has fewer: start the nodes that have them. If no node has "
          "them any more, stop a majority of the controllers, run `weir quorum admit -c FILE` with the "
          "server.properties of each, and start them again",
          log_->log_end_offset(), had.offset);
  }
  // An empty log does not tell whether this controller was made a voter.
  if (written.empty() && log_->log_end_offset() == 0 && had == LogEnd{})
    cell.joining = state_->is_voter() || options_.is_controller;
  doubt_on_disk_ = !logs_.read_cell(log::kMetadataDoubtCell).empty();
  if (doubt_on_disk_ && !options_.readmit) state_->doubt_last_write(runtime_.now() + options_.timing.recovery_wait);
  QuorumEffects out;
  if (auto b = logs_.read_cell(kCommittedCell); b.size() == 8) committed_on_disk_ = load_le<int64_t>(b.data());
  const Offset in_snapshot = loaded_ ? loaded_->id.offset : 0;
  state_->start(cell, std::max({committed_on_disk_, log_->high_watermark_checkpoint(), in_snapshot}), had,
                runtime_.now(), out);
  if (options_.readmit && (lacks || state_->cell().joining)) {
    WEIR_WARN("quorum: this node votes again although its metadata log ends at {}, as an operator decided",
              log_->log_end_offset());
    state_->readmit(runtime_.now(), out);
  } else if (options_.readmit && !left_others) {
    WEIR_WARN("quorum: `weir quorum admit` had no effect, because this node has lost no metadata");
  }
  out.high_watermark_moved = state_->high_watermark() > 0;
  carry_out(out);
  watch_.start();
  transport_.on_arriving(Lane::quorum_fetch, lifetime_.guard([this](BrokerId node) {
    if (fetch_in_flight_) state_->on_answer_arriving(node, fetch_epoch_, runtime_.now());
    arm();
  }));
  if (unchecked) check_own_address(*unchecked);
  return {};
}

void QuorumDriver::stop(std::function<void()> resigned) {
  auto done = [this, resigned = std::move(resigned)] {
    take_no_part();  // the logs close next, and then refuse writes without having failed
    snapshots_.stop(resigned);
  };
  watch_.stop();
  QuorumEffects out;
  state_->on_stop(runtime_.now(), out);
  bool wait = !out.end_epoch_to.empty();
  if (wait) stopped_ = std::move(done);
  carry_out(out);
  if (!wait) return runtime_.defer(std::move(done));
  runtime_.arm_in(stop_timer_, kStopPatience);
}

// --- effects

void QuorumDriver::carry_out(QuorumEffects& out) {
  if (out.hasty_election) runtime_.leeway().on_hasty_verdict();
  log_leeway();
  if (out.persist) persist_cell();
  if (!state_->in_doubt() && std::exchange(doubt_on_disk_, false))
    logs_.write_cell(log::kMetadataDoubtCell, {}, [](const Status&) {});
  if (out.became_leader) begin_leading(out);
  if (out.voters_changed || out.leader_changed) set_endpoints();
  for (const auto& v : out.votes) send_vote(v);
  for (BrokerId to : out.begin_epoch_to) send_begin_epoch(to);
  for (BrokerId to : out.end_epoch_to) send_end_epoch(to, out);
  if (out.lost_leadership || out.leader_changed) {
    if (!state_->leads()) complete_at_ = kNoOffset;
    runtime_.disarm(fetch_backoff_);
    arm_life_timer();
    WEIR_INFO("quorum: {} in epoch {}, leader {}", state_->role_name(), state_->cell().epoch, state_->leader());
    tell_leader();
    schedule_wake();
  }
  if (out.high_watermark_moved) {
    log_->set_high_watermark(state_->high_watermark());
    persist_committed();
    schedule_wake();
    runtime_.defer(lifetime_.guard([this] { deliver(); }));
  }
  finish_changes();
  arm();
  fetch();
}

void QuorumDriver::log_leeway() {
  const int factor = runtime_.leeway().factor(), before = std::exchange(logged_factor_, factor);
  if (factor > before)
    WEIR_WARN(
        "this node now waits {} times as long for silent nodes, because it is held up often or because failovers "
        "repeat. If this lasts, give the nodes more CPU or faster disks",
        factor);
  if (factor == 1 && before > 1) WEIR_INFO("this node waits for silent nodes as long as configured again");
}

void QuorumDriver::persist_cell() {
  if (faults().vote_not_durable) return;
  cells_in_flight_++;
  logs_.write_cell(kCellName, encode_cell(state_->cell()), lifetime_.guard([this](Status s) {
    if (!s) return on_storage_failed(s.error());
    if (--cells_in_flight_ > 0) return;
    auto held = std::move(held_);
    held_.clear();
    for (auto& send : held) send();
  }));
}

/// Nothing waits for this write. The log's own checkpoint may be seconds old after a crash, and a node that does not
/// know what is committed would let a leader without those records truncate them.
void QuorumDriver::persist_committed() {
  // Above the durable offset, the disk may still hold truncated records, which a restart would take for committed.
  const Offset committed = std::min(state_->high_watermark(), log_->durable_offset());
  if (committed_in_flight_ || storage_failed_ || committed_on_disk_ >= committed) return;
  committed_in_flight_ = true;
  std::vector<uint8_t> b(8);
  store_le(b.data(), committed_on_disk_ = committed);
  logs_.write_cell(kCommittedCell, b, lifetime_.guard([this](Status s) {
    committed_in_flight_ = false;
    if (s) persist_committed();
  }));
}

void QuorumDriver::leave(std::function<void()> send) {
  if (storage_failed_) return;  // what was promised may not be on disk: send nothing
  if (cells_in_flight_ > 0)
    held_.push_back(std::move(send));
  else
    send();
}

void QuorumDriver::arm() {
  if (state_->wake_at() == MonoTime::max()) return runtime_.disarm(timer_);
  if (!timer_.armed() || timer_.due() != state_->wake_at()) runtime_.arm(timer_, state_->wake_at());
}

void QuorumDriver::tick() {
  QuorumEffects out;
  state_->on_tick(runtime_.now(), out);
  carry_out(out);
  if (!state_->leads()) return;
  tell_voters();
  update_own_record();
  look_for_rivals();
  watch_commits();
}

/// A leader that a majority fetches from stays in office, even if no disk takes its records.
void QuorumDriver::watch_commits() {
  const Offset committed = state_->high_watermark();
  if (committed != stall_.at || committed == log_end()) {
    if (stall_.told) WEIR_INFO("quorum: metadata is being committed again");
    stall_ = {committed, runtime_.now()};
  } else if (runtime_.now() - stall_.since >= kCommitPatience && !std::exchange(stall_.told, true)) {
    std::string ends;
    for (const QuorumReplicaView& v : replicas())
      if (v.voter) ends += fmt::format(", {} on node {}", v.id == options_.node_id ? durable() : v.log_end, v.id);
    WEIR_WARN(
        "quorum: this node leads, but has committed nothing for {} s, so topics and leaders cannot change. Its log "
        "ends at {}; on disk it reaches{}. Check the disks and logs of the voters that are behind",
        kCommitPatience / std::chrono::seconds(1), log_end(), ends.substr(1));
  }
}

void QuorumDriver::begin_leading(QuorumEffects& out) {
  stall_ = {};
  if (log_end() == 0) founded_at_ = runtime_.now();
  const ElectionCell& cell = state_->cell();
  trusts_leaders_ = true;
  log_->begin_epoch(cell.epoch);
  // Version 0, as Kafka writes it with static voters: its tools decode every version as 0 (ControlRecordUtils).
  wire::LeaderChangeMessage m;
  m.leader_id = options_.node_id;
  const VoterSet voters = state_->voters();
  for (const Voter& v : voters.all()) m.voters.push_back({v.id, v.directory_id});
  for (BrokerId id : state_->tally().granted())
    if (const Voter* v = voters.find(id)) m.granting_voters.push_back({v->id, v->directory_id});
  wire::RecordBatchBuilder batch({.leader_epoch = cell.epoch, .control = true});
  batch.append_control(wire::ControlType::leader_change, runtime_.wall_now(), wire::encode_flat(m, 0));
  const bool first = state_->history().dynamic() && state_->history().end() == 0;
  const Result<Offset> end = append_control(std::move(batch), first ? &voters : nullptr, out);
  if (!end) return on_storage_failed(end.error());
  complete_at_ = *end;
}

Result<Offset> QuorumDriver::append(const MetadataRecords& records) {
  if (!state_->leads() || storage_failed_) return Error(ErrorCode::not_controller, "append to the metadata log");
  CHECK(!records.empty(), "a batch has records");
  wire::RecordBatchBuilder batch({.leader_epoch = state_->cell().epoch});
  for (const auto& r : records)
    batch.append(runtime_.wall_now(), std::nullopt, wire::encode_metadata_record(r).bytes());
  TRY_ASSIGN(log::AppendInfo info,
             log_->append_as_leader(batch.build(), state_->cell().epoch, log::PartitionLog::Origin::raft));
  schedule_wake();
  return info.end_offset;
}

void QuorumDriver::tell_leader() {
  if (std::exchange(tell_scheduled_, true)) return;
  runtime_.defer(lifetime_.guard([this] {
    tell_scheduled_ = false;
    listener_.on_leader(state_->leader(), state_->cell().epoch, complete_at_);
    deliver();
  }));
}

void QuorumDriver::on_durable(Offset) {
  QuorumEffects out;
  state_->on_durable(runtime_.now(), out);
  carry_out(out);
  persist_committed();
}

void QuorumDriver::on_storage_failed(const Error& error) {
  if (storage_failed_) return;
  WEIR_ERROR("quorum: the metadata log's directory failed, this node takes no part any more: {}", error.message());
  take_no_part();
}

/// The next start ends the log at the first damaged record, and the other controllers send the rest. A lone controller
/// has nobody to ask, so it keeps everything and continues for as long as it can.
void QuorumDriver::on_damaged(const Error& why) {
  if (storage_failed_ || state_->is_only_voter()) return;
  Error error(
      why.code, "quorum",
      "records of the metadata log are damaged on this node's disk, so it ends. Start it again: it then fetches "
      "them from the other controllers");
  WEIR_ERROR("quorum: {}", error.detail);
  take_no_part();
  constexpr uint8_t kYes = 1;
  logs_.write_cell(log::reread_cell({kMetadataTopic, 0}), ConstBytes(&kYes, 1), lifetime_.guard([this, error](Status) {
    if (options_.on_foreign_metadata) options_.on_foreign_metadata(error);
  }));
}

/// Logs a refusal that retrying will not change, once per peer and reason.
void QuorumDriver::note_refusal(BrokerId from, ErrorCode why) {
  if (!refusals_said_.insert({from, why}).second) return;
  if (why == ErrorCode::inconsistent_cluster_id)
    WEIR_ERROR(
        "quorum: {} belongs to another cluster than this node (cluster.id {}): compare meta.properties in the log "
        "directories of both, and format the wrong one again",
        peer_name(from), options_.cluster_id);
}

void QuorumDriver::take_no_part() {
  storage_failed_ = true;
  held_.clear();
  QuorumEffects out;
  state_->on_stop(runtime_.now(), out);
  out.end_epoch_to.clear();
  out.persist = false;
  carry_out(out);
}

// --- fetching

void QuorumDriver::fetch() {
  BrokerId to = state_->fetch_from();
  // One fetch at a time, but a fetch to a new leader does not wait for the old leader's response.
  bool busy = fetch_in_flight_ && fetch_to_ == to && fetch_epoch_ == state_->cell().epoch;
  if (busy || fetch_backoff_.armed() || to == kNoBroker || storage_failed_) return;
  // Fetches start at the durable end, so records that are still being written would be fetched again.
  if (log_->durable_offset() != log_->log_end_offset()) return;
  const ElectionCell& cell = state_->cell();
  if (download_ && download_->whole) return;  // installed() goes on
  if (download_ && (download_->from != to || download_->epoch != cell.epoch)) download_.reset();
  const bool compares = !download_ && must_compare();
  if (compares && !know_last_batch()) return;
  arm_life_timer();
  fetch_in_flight_ = true;
  fetch_to_ = to;
  fetch_epoch_ = cell.epoch;
  uint64_t number = ++fetch_number_;
  if (download_) return fetch_piece(to, number);
  wire::FetchRequest r;
  r.cluster_id = options_.cluster_id;
  r.replica_id = r.replica_state.replica_id = options_.node_id;
  r.replica_state.incarnation_id = options_.incarnation_id;
  // Several responses must fit into the time after which a silent leader is challenged.
  const Duration wait = state_->seeks_end() || compares
                            ? Duration{0}
                            : std::min(options_.timing.fetch_wait_max, options_.timing.fetch_timeout / 4);
  r.max_wait_ms = static_cast<int32_t>(wait.count() / 1'000'000);
  if (state_->joining()) r.replica_state.replica_epoch = kJoiningReplicaEpoch;
  r.min_bytes = 0;
  r.max_bytes = transport_.request_bytes(to, Lane::quorum_fetch, options_.timing.fetch_bytes);
  wire::FetchRequest::FetchPartition p;
  p.current_leader_epoch = cell.epoch;
  p.fetch_offset = log_->durable_offset() - (compares ? 1 : 0);
  p.last_fetched_epoch = log_view_->last_epoch();
  p.log_start_offset = log_->log_start_offset();
  p.partition_max_bytes = compares ? 1 : r.max_bytes;
  p.replica_directory_id = options_.directory_id;
  p.high_watermark = state_->high_watermark();
  r.topics.push_back({.topic = kMetadataTopic, .topic_id = kMetadataTopicId, .partitions = {p}});
  const Offset offset = compares ? kNoOffset : p.fetch_offset;
  // A timeout closes the connection, which a leader behind a full link has not earned. A search goes on sooner.
  const Duration patience = options_.timing.request_timeout / (to == state_->leader() ? 1 : 2);
  leave([this, to, r = std::move(r), epoch = cell.epoch, offset, number, patience] {
    if (number != fetch_number_) return;
    call<wire::FetchResponse>(transport_, to, Lane::quorum_fetch, r, wire::FetchRequest::kMaxVersion,
                              options_.timing.fetch_wait_max + patience,
                              lifetime_.guard([this, to, epoch, offset, number](Result<wire::FetchResponse> answer) {
                                if (number == fetch_number_) fetched(to, epoch, offset, std::move(answer));
                              }));
  });
}

/// `offset`: where the fetch began; kNoOffset if it asked for this log's last batch.
void QuorumDriver::fetched(BrokerId from, LeaderEpoch epoch, Offset offset, Result<wire::FetchResponse> answer) {
  fetch_in_flight_ = false;
  if (answer && answer->error_code == static_cast<int16_t>(ErrorCode::duplicate_broker_registration))
    return end_node(duplicate_node(options_.node_id));
  if (!answer || answer->error_code != 0 || answer->responses.empty() || answer->responses[0].partitions.empty()) {
    state_->fetch_failed();
    compared_in_ = kNoLeaderEpoch;
    if (answer) note_refusal(from, static_cast<ErrorCode>(answer->error_code));
    if (const auto moved = std::exchange(moved_leader_, std::nullopt); moved && moved->id == from)
      note_leader_endpoint(from, moved->endpoint.host, moved->endpoint.port);
    else if (!answer && answer.code() == ErrorCode::connection_failed)
      on_disconnect(from);
    return runtime_.arm_in(fetch_backoff_, kFetchBackoff);
  }
  const auto& p = answer->responses[0].partitions[0];
  FetchAnswer a{.error = static_cast<ErrorCode>(p.error_code),
                .leader = p.current_leader.leader_id,
                .epoch = p.current_leader.leader_epoch};
  if (p.diverging_epoch.epoch >= 0) a.diverging = LogEnd{p.diverging_epoch.epoch, p.diverging_epoch.end_offset};
  QuorumEffects out;
  BrokerId asked = state_->fetch_from();
  const bool from_leader = state_->on_fetch_answer(from, epoch, a, runtime_.now(), out);
  const bool reached = a.error == ErrorCode::none && a.leader == state_->cell().leader &&
                       (from < kNoBroker || (from_leader && endpoint_of(from)));
  if (reached) keep_leader_endpoint(from);
  for (const auto& at : answer->node_endpoints)
    if (!reached) note_leader_endpoint(at.node_id, at.host, at.port);
  if (from_leader && offset != kNoOffset) {
    apply_fetch(p, offset, out);
  } else if (from_leader) {
    compare_last_batch(p, out);
  } else {
    state_->fetch_failed();
    compared_in_ = kNoLeaderEpoch;
    const bool found = state_->leader() != kNoBroker && state_->leader() != asked;
    if (!found) runtime_.arm_in(fetch_backoff_, kFetchBackoff);
  }
  carry_out(out);
  watch_leader_epoch(a);
  if (!from_leader || storage_failed_ || log_->log_end_offset() < p.high_watermark) return;
  if (offset != kNoOffset && p.high_watermark > 0) check_voters_agree();
  tell_voters();
  update_own_record();
}

void QuorumDriver::apply_fetch(const wire::FetchResponse::PartitionData& p, Offset offset, QuorumEffects& out) {
  if (p.diverging_epoch.epoch >= 0) {
    if (faults().no_truncation_by_epoch) return;
    return truncate_log(state_->truncation_point({p.diverging_epoch.epoch, p.diverging_epoch.end_offset}), out);
  }
  if (p.snapshot_id.end_offset >= 0) return begin_download({p.snapshot_id.epoch, p.snapshot_id.end_offset});
  trust_leader();
  if (p.records && chain_size(*p.records) > 0 && log_->log_end_offset() == offset) {
    const Buffer batches = flatten(*p.records);
    const Result<RecordedVoters> recorded = read_voter_records(batches);
    const Result<Offset> appended = recorded ? append_batches(batches, *recorded, out)
                                             : Result<Offset>(recorded.error());
    if (!appended) {
      WEIR_WARN("quorum: fetched records were refused: {}", appended.error().message());
      runtime_.arm_in(fetch_backoff_, kFetchBackoff);
      return;
    }
  } else if (log_->log_end_offset() == offset) {
    state_->on_end_reached();
  }
  state_->on_leader_high_watermark(p.high_watermark, out);
}

void QuorumDriver::on_disconnect(BrokerId node) {
  if (node == fetch_to_) compared_in_ = kNoLeaderEpoch;
  if (state_->role() != QuorumRole::follower || state_->leader() != node) return;
  probe_leader();
}

void QuorumDriver::probe_leader() {
  if (std::exchange(probing_, true)) return;
  BrokerId leader = state_->leader();
  transport_.probe(leader, kProbeTimeout, lifetime_.guard([this, leader](bool reachable) {
    probing_ = false;
    if (reachable) return;
    state_->on_leader_gone(leader, runtime_.now());
    arm();
  }));
}

// --- committed records to the listener

void QuorumDriver::deliver() {
  if (reading_) return;
  if (loaded_) deliver_snapshot();
  if (told_ >= state_->high_watermark()) return;
  reading_ = true;
  log_->read({.from = told_, .up_to = state_->high_watermark(), .max_bytes = kDeliverBytes},
             lifetime_.guard([this](Result<log::ReadResult> read) { delivered(std::move(read)); }));
}

void QuorumDriver::delivered(Result<log::ReadResult> read) {
  reading_ = false;
  if (loaded_) return deliver();  // the log has begun anew meanwhile
  if (!read) {
    // Deferred, because the log reports damage after this call, and on_damaged() knows a way out.
    return runtime_.defer(lifetime_.guard([this, error = read.error()] { on_storage_failed(error); }));
  }
  Buffer flat = flatten(read->batches);
  wire::BatchIterator batches(flat.bytes());
  while (auto batch = batches.next()) {
    if (batch->end_offset() <= told_) continue;
    auto records = metadata_records(*batch);
    if (!records) return on_storage_failed(records.error());
    if (Status adopted = adopt_voters(*batch); !adopted) return on_storage_failed(adopted.error());
    told_epoch_ = batch->leader_epoch();
    told_timestamp_ = batch->max_timestamp();
    bytes_since_snapshot_ += batch->size_in_bytes();
    told_ = batch->end_offset();
    listener_.on_logged(*batch, *records);
    listener_.on_committed(*records, told_epoch_, told_);
  }
  if (!batches.status()) return on_storage_failed(batches.status().error());
  if (told_ < state_->high_watermark() && !read->batches.empty()) {
    return runtime_.defer(lifetime_.guard([this] { deliver(); }));
  }
  listener_.on_caught_up(told_);
  take_snapshot_if_due();
}

}  // namespace weir::replication
