#include <algorithm>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "base/util/flatten.h"
#include "replication/call.h"
#include "replication/faults.h"
#include "replication/quorum/quorum_driver.h"

// The part of QuorumDriver that takes, loads, serves and fetches snapshots of the metadata (KIP-630).
namespace weir::replication {

namespace {

constexpr uint64_t kSnapshotBytesMax = 2ull << 30;
constexpr Duration kRetry{30'000'000};
constexpr Duration kCheckEvery = std::chrono::seconds(1);  // at most: the check blocks
constexpr uint64_t kLogGrowthMax = 16;  // times SnapshotOptions::log_bytes, while a snapshot waits for a replica

/// A fetch of the log brings a whole batch however low the limit is; a piece of a snapshot has a minimum instead.
int32_t piece_bytes(int32_t fetch_bytes) { return std::max(fetch_bytes, 1 << 10); }

/// Whether this node leads, and a running replica has not reached `offset`. One that fetches a snapshot has not.
bool replica_is_behind(const QuorumState& state, Offset offset, MonoTime now) {
  return state.leads() && std::ranges::any_of(state.progress().replicas(), [&](const auto& entry) {
           return entry.second.durable_end < offset && entry.second.last_fetch >= state.recently(now);
         });
}

}  // namespace

// --- at startup

/// Loads the newest snapshot that is whole. The log is kept from the one before it, so a damaged one costs nothing.
Status QuorumDriver::load_snapshot(bool new_log) {
  snapshot_at_ = runtime_.now();
  TRY(snapshots_.open());
  // They belong to an earlier log, of which nothing else is left. What this node promised then is unknown.
  if (new_log) TRY(snapshots_.set_aside());
  const Offset log_start = log_->log_start_offset();
  while (!loaded_ && !snapshots_.ids().empty() && snapshots_.ids().back().offset >= log_start) {
    const LogEnd id = snapshots_.ids().back();
    auto file = snapshots_.load(id);
    if (!file && file.code() != ErrorCode::corrupt_message) return file.error();
    if (file) {
      loaded_ = LoadedSnapshot{id, std::move(*file)};
      break;
    }
    WEIR_ERROR("quorum: {} is damaged and not used: {}", snapshot_file_name(id), file.error().message());
    snapshots_.ignore(id);
  }
  if (!loaded_ && log_start == 0) return {};
  if (!loaded_)
    return Error(
        ErrorCode::not_found, "quorum",
        fmt::format("this node's metadata log begins at offset {}, and no undamaged snapshot of what came before is "
                    "in {}. Put back a copy of the log directory, or move it away and start the node with an "
                    "empty one: it then fetches everything from the other nodes",
                    log_start, snapshots_.dir()));
  TRY(continue_from(loaded_->id));
  snapshots_.remove_below(log_->log_start_offset());
  return {};
}

/// Makes the log continue the snapshot. It does not if it ends below, or if its records there are not the committed
/// ones.
Status QuorumDriver::continue_from(const LogEnd& id) {
  const bool holds = log_->log_end_offset() >= id.offset && log_->log_start_offset() <= id.offset &&
                     (log_->log_start_offset() == id.offset ||
                      log_->epoch_of(id.offset - 1).value_or(kNoLeaderEpoch) == id.epoch);
  if (holds) return {};
  WEIR_INFO("quorum: the metadata log, which ended at {}, continues behind the snapshot at {}", log_->log_end_offset(),
            id.offset);
  return log_->truncate_fully_and_start_at(id.offset);
}

void QuorumDriver::deliver_snapshot() {
  const LoadedSnapshot snapshot = *std::exchange(loaded_, std::nullopt);
  if (!faults().old_image_kept || told_ == 0) {
    listener_.on_snapshot();
    Status read = read_snapshot(snapshot.file, [&](const MetadataRecords& records) {
      listener_.on_committed(records, snapshot.id.epoch, snapshot.id.offset);
    });
    if (!read) return on_storage_failed(read.error());
  }
  told_ = snapshot.id.offset;
  told_epoch_ = snapshot.id.epoch;
  bytes_since_snapshot_ = 0;
  if (told_ >= state_->high_watermark()) listener_.on_caught_up(told_);
}

// --- taking snapshots

/// A new snapshot deletes what lies before the newest one, so it waits for replicas that still fetch that. They would
/// have to start over, and might never finish while the metadata keeps changing.
void QuorumDriver::take_snapshot_if_due() {
  const SnapshotOptions& o = options_.snapshots;
  if (!snapshots_.ids().empty()) {
    const Offset newest = snapshots_.ids().back().offset;
    if (newest >= told_) return;
    const bool may_wait = bytes_since_snapshot_ / kLogGrowthMax < o.log_bytes;
    if (may_wait && replica_is_behind(*state_, newest, runtime_.now())) return;
  }
  const bool late = o.interval > Duration{0} && runtime_.now() - snapshot_at_ >= o.interval;
  if (bytes_since_snapshot_ >= o.log_bytes || late) take_snapshot();
}

void QuorumDriver::take_snapshot() {
  if (!snapshots_.enabled() || snapshots_.writing() || storage_failed_ || loaded_) return;
  bytes_since_snapshot_ = 0;
  snapshot_at_ = runtime_.now();
  const LogEnd id{told_epoch_, faults().uncommitted_snapshot ? log_->log_end_offset() : told_};
  const VoterSet* voters = state_->history().recorded_below(id.offset);
  auto encoder = std::make_shared<SnapshotEncoder>(id, told_timestamp_, listener_.snapshot_records(),
                                                   voters ? std::optional(*voters) : std::nullopt);
  snapshots_.write(
      id, [encoder] { return encoder->next(); },
      lifetime_.guard([this, id](Status written) { snapshot_taken(id, written); }));
  if (faults().log_cut_before_snapshot) (void)log_->advance_log_start(id.offset).ok();
}

/// Cuts the log at the snapshot before this one. Followers that are a little behind still find their records, and if
/// this snapshot turns out to be damaged, the one before it and the log have the same.
void QuorumDriver::snapshot_taken(const LogEnd& id, const Status& written) {
  if (written.code() == ErrorCode::cancelled || storage_failed_) return;
  if (!written) {
    WEIR_WARN("quorum: no metadata snapshot at offset {}, the log is kept until the next one: {}", id.offset,
              written.error().message());
    return;
  }
  WEIR_DEBUG("quorum: metadata snapshot at offset {}", id.offset);
  const auto& ids = snapshots_.ids();
  if (ids.size() < 2) return;
  if (Status cut = log_->advance_log_start(ids[ids.size() - 2].offset); !cut) on_storage_failed(cut.error());
}

void QuorumDriver::on_log_start_durable() {
  snapshots_.remove_below(log_->durable_log_start_offset());
  if (state_) state_->on_log_start(log_->durable_log_start_offset());
}

// --- serving them

void QuorumDriver::handle(const wire::FetchSnapshotRequest& request, Reply<wire::FetchSnapshotResponse> reply) {
  wire::FetchSnapshotResponse r;
  const bool inconsistent = request.cluster_id && *request.cluster_id != options_.cluster_id;
  if (inconsistent || request.topics.size() != 1 || request.topics[0].name != kMetadataTopic ||
      request.topics[0].partitions.size() != 1 || request.topics[0].partitions[0].partition != 0) {
    r.error_code = number(inconsistent ? ErrorCode::inconsistent_cluster_id : ErrorCode::invalid_request);
    return reply(std::move(r));
  }
  const auto& p = request.topics[0].partitions[0];
  const LogEnd id{p.snapshot_id.epoch, p.snapshot_id.end_offset};
  auto answer = lifetime_.guard([this, id, position = p.position, r = std::move(r),
                                 reply = std::move(reply)](Result<SnapshotPiece> piece) mutable {
    wire::FetchSnapshotResponse::PartitionSnapshot a;
    a.error_code = number(piece.code() < ErrorCode::unknown_server_error ? ErrorCode::kafka_storage_error
                                                                         : piece.code());
    a.snapshot_id = {id.offset, id.epoch};
    a.current_leader = {state_->leader(), state_->cell().epoch};
    a.unaligned_records.emplace();
    if (piece) {
      a.size = static_cast<int64_t>(piece->file_bytes);
      a.position = position;
      a.unaligned_records->push_back(std::move(piece->bytes));
    }
    r.topics.push_back({kMetadataTopic, {}});
    r.topics[0].partitions.push_back(std::move(a));
    if (const io::Endpoint* at = endpoint_of(state_->leader()))
      r.node_endpoints.push_back({state_->leader(), at->host, at->port});
    leave([reply = std::move(reply), r = std::move(r)] { reply(r); });
  });
  const ErrorCode error = state_->on_snapshot_fetch(request.replica_id, p.current_leader_epoch, runtime_.now());
  if (error != ErrorCode::none) return answer(Error(error));
  if (p.position == 0) replace_if_damaged(id);
  const int32_t bytes_max = std::clamp(request.max_bytes, 1, piece_bytes(options_.timing.fetch_bytes));
  snapshots_.read(id, p.position, static_cast<size_t>(bytes_max), std::move(answer));
}

/// A follower would refuse a damaged snapshot and fetch it again, for as long as it is the newest.
void QuorumDriver::replace_if_damaged(const LogEnd& id) {
  if (runtime_.now() < snapshot_check_next_ || snapshots_.ids().empty() || snapshots_.ids().back() != id) return;
  snapshot_check_next_ = runtime_.now() + kCheckEvery;
  snapshots_.check(id, lifetime_.guard([this, id](const Status& file) {
    if (file || file.code() == ErrorCode::limit_reached) return;
    WEIR_ERROR("quorum: {} is damaged, so a new snapshot is taken: {}", snapshot_file_name(id), file.error().message());
    take_snapshot();
  }));
}

// --- fetching one

void QuorumDriver::begin_download(const LogEnd& id) {
  // What is committed here is in every snapshot of a later offset.
  if (id.offset <= state_->high_watermark()) return refuse_to_forget(id.offset);
  if (!snapshots_.enabled()) {
    WEIR_ERROR("quorum: this node's metadata log is in memory, so it cannot take the leader's snapshot at {}",
               id.offset);
    return take_no_part();
  }
  // The snapshot is compared with what is committed here, so the listener must have all of that.
  if (told_ < state_->high_watermark()) return runtime_.arm_in(fetch_backoff_, kRetry);
  WEIR_INFO("quorum: the leader's log no longer has offset {}: fetching its snapshot at {}", log_->log_end_offset(),
            id.offset);
  download_ = Download{.id = id, .from = state_->leader(), .epoch = state_->cell().epoch};
}

void QuorumDriver::fetch_piece(BrokerId to, uint64_t fetch) {
  wire::FetchSnapshotRequest r;
  r.cluster_id = options_.cluster_id;
  r.replica_id = options_.node_id;
  r.max_bytes = transport_.request_bytes(to, Lane::quorum_fetch, piece_bytes(options_.timing.fetch_bytes));
  wire::FetchSnapshotRequest::PartitionSnapshot p;
  p.current_leader_epoch = download_->epoch;
  p.snapshot_id = {download_->id.offset, download_->id.epoch};
  p.position = static_cast<int64_t>(download_->bytes);
  p.replica_directory_id = options_.directory_id;
  r.topics.push_back({kMetadataTopic, {p}});
  leave([this, to, fetch, r = std::move(r), epoch = download_->epoch] {
    if (fetch != fetch_number_) return;
    call<wire::FetchSnapshotResponse>(
        transport_, to, Lane::quorum_fetch, r, wire::FetchSnapshotRequest::kMaxVersion, options_.timing.request_timeout,
        lifetime_.guard([this, to, fetch, epoch](Result<wire::FetchSnapshotResponse> answer) {
          if (fetch == fetch_number_) piece_fetched(to, epoch, std::move(answer));
        }));
  });
}

/// A leader counts the request for a snapshot as contact, and has a short response if there is no such snapshot. A
/// fetch would get the same records again.
void QuorumDriver::show_life() {
  if (state_->role() != QuorumRole::follower || storage_failed_) return;
  arm_life_timer();
  wire::FetchSnapshotRequest r;
  r.cluster_id = options_.cluster_id;
  r.replica_id = options_.node_id;
  wire::FetchSnapshotRequest::PartitionSnapshot p;
  p.current_leader_epoch = state_->cell().epoch;
  p.snapshot_id = {kNoOffset, kNoLeaderEpoch};
  r.topics.push_back({kMetadataTopic, {p}});
  call<wire::FetchSnapshotResponse>(transport_, state_->leader(), Lane::quorum_fetch, r,
                                    wire::FetchSnapshotRequest::kMaxVersion, options_.timing.request_timeout,
                                    [](const auto&) {});
}

void QuorumDriver::piece_fetched(BrokerId from, LeaderEpoch epoch, Result<wire::FetchSnapshotResponse> answer) {
  fetch_in_flight_ = false;
  QuorumEffects out;
  bool taken = false;
  if (answer && answer->error_code == 0 && answer->topics.size() == 1 && answer->topics[0].partitions.size() == 1) {
    const auto& p = answer->topics[0].partitions[0];
    const FetchAnswer a{.error = static_cast<ErrorCode>(p.error_code),
                        .leader = p.current_leader.leader_id,
                        .epoch = p.current_leader.leader_epoch};
    taken = state_->on_fetch_answer(from, epoch, a, runtime_.now(), out) && take_piece(p);
  } else if (answer.code() == ErrorCode::connection_failed) {
    on_disconnect(from);
  }
  if (!taken) {
    // The leader may have a newer snapshot by now, or another node leads: the next fetch tells.
    download_.reset();
    runtime_.arm_in(fetch_backoff_, kRetry);
  }
  carry_out(out);
}

bool QuorumDriver::take_piece(const wire::FetchSnapshotResponse::PartitionSnapshot& piece) {
  Download& d = *download_;
  const size_t bytes = piece.unaligned_records ? chain_size(*piece.unaligned_records) : 0;
  const auto size = static_cast<uint64_t>(std::max<int64_t>(0, piece.size));
  if (bytes == 0 || piece.position != static_cast<int64_t>(d.bytes) || size > kSnapshotBytesMax ||
      d.bytes + bytes > size)
    return false;
  d.pieces.insert(d.pieces.end(), piece.unaligned_records->begin(), piece.unaligned_records->end());
  d.bytes += bytes;
  if (d.bytes == size) install();
  return true;
}

/// The snapshot is durable before the log is emptied: a start that finds only the former does the rest.
void QuorumDriver::install() {
  LoadedSnapshot snapshot{download_->id, flatten(std::exchange(download_->pieces, {}))};
  const Status whole = check_snapshot(snapshot.file);
  if (!whole || snapshots_.writing()) {
    if (!whole) WEIR_WARN("quorum: the fetched snapshot is refused: {}", whole.error().message());
    download_.reset();
    return runtime_.arm_in(fetch_backoff_, kRetry);
  }
  if (!listener_.may_continue_with(snapshot.file)) return refuse_to_forget(0);
  download_->whole = true;
  snapshots_.write(
      snapshot.id, [left = snapshot.file]() mutable { return std::exchange(left, Buffer()); },
      lifetime_.guard([this, snapshot](Status written) { installed(snapshot, written); }));
}

void QuorumDriver::installed(const LoadedSnapshot& snapshot, const Status& written) {
  download_.reset();
  if (written.code() == ErrorCode::cancelled || storage_failed_) return;
  if (!written) {
    WEIR_WARN("quorum: the fetched snapshot could not be written: {}", written.error().message());
    const bool stays_full = written.code() == ErrorCode::no_space && !logs_.make_room(written.error());
    return runtime_.arm_in(fetch_backoff_, stays_full ? Duration(1s) : kRetry);
  }
  // Elected meanwhile, without committed records: only if a majority lost them. Then this node's log counts.
  if (state_->leads()) return snapshots_.remove(snapshot.id);
  const auto voters = snapshot_voters(snapshot.file);
  if (!voters) return on_storage_failed(voters.error());
  if (Status continues = continue_from(snapshot.id); !continues) return on_storage_failed(continues.error());
  loaded_ = snapshot;
  QuorumEffects out;
  state_->on_snapshot_installed(snapshot.id.offset, *voters, runtime_.now(), out);
  carry_out(out);
}

}  // namespace weir::replication
