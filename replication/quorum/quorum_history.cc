#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/util/flatten.h"
#include "log/batch.h"
#include "replication/faults.h"
#include "replication/quorum/quorum_driver.h"

// The part of QuorumDriver that keeps two histories of one cluster id apart. Raft compares logs by epoch and offset,
// but controllers that lost their directories, or got older copies back, use both again for other records.
namespace weir::replication {

/// Without a record there is nothing to compare. A snapshot replaces the log, and is checked when it has arrived.
bool QuorumDriver::must_compare() const {
  return compared_in_ != state_->cell().epoch && log_->log_end_offset() > log_->log_start_offset();
}

/// Returns true if `last_batch_` is up to date. Otherwise reads the batch, and calls fetch() then.
bool QuorumDriver::know_last_batch() {
  const LogEnd end{log_->latest_epoch(), log_->log_end_offset()};
  if (last_batch_.end == end) return true;
  if (std::exchange(reading_last_batch_, true)) return false;
  log_->read({.from = end.offset - 1, .max_bytes = 1}, lifetime_.guard([this, end](Result<log::ReadResult> read) {
    reading_last_batch_ = false;
    const Buffer bytes = read ? flatten(read->batches) : Buffer();
    const auto batch = log::frame_batch(bytes, 0);
    if (!batch) return runtime_.arm_in(fetch_backoff_, kFetchBackoff);  // the log reports damage to on_damaged()
    last_batch_ = {end, batch->base_offset(), batch->crc()};
    fetch();
  }));
  return false;
}

/// `p` is the response to a fetch of this log's last record. Its batch has the time at which it was written, so the
/// same checksum means the same history.
void QuorumDriver::compare_last_batch(const wire::FetchResponse::PartitionData& p, QuorumEffects& out) {
  if (p.diverging_epoch.epoch >= 0 || p.snapshot_id.end_offset > log_->log_end_offset())
    return apply_fetch(p, kNoOffset, out);
  const Buffer bytes = p.records ? flatten(*p.records) : Buffer();
  const auto theirs = log::frame_batch(bytes, 0);
  const bool same = theirs && theirs->base_offset() == last_batch_.base && theirs->crc() == last_batch_.crc;
  // A leader that has cut its log at the end of this one has nothing left to compare with.
  if (same || p.snapshot_id.end_offset >= 0 || faults().no_truncation_by_epoch)
    trust_leader();
  else
    truncate_log(last_batch_.base, out);
}

void QuorumDriver::trust_leader() {
  compared_in_ = state_->cell().epoch;
  if (!std::exchange(trusts_leaders_, true)) tell_leader();
}

void QuorumDriver::truncate_log(Offset to, QuorumEffects& out) {
  if (to < state_->high_watermark()) return refuse_to_forget(to);
  WEIR_INFO("quorum: log cut from {} to {}: the leader does not have these records", log_->log_end_offset(), to);
  last_batch_ = {};
  if (Status s = log_->truncate_to(to); !s) return on_storage_failed(s.error());
  state_->on_truncated(out);
}

/// A majority has been in the epoch of this node's last committed record, so the leader of an earlier one resigns
/// within its timeout. One that stays in office has another history, and never accepts this node's fetches for a
/// comparison.
void QuorumDriver::watch_leader_epoch(const FetchAnswer& answer) {
  if (answer.leader == kNoBroker) return;
  if (answer.epoch >= told_epoch_) return older_leader_.reset();
  const MonoTime now = runtime_.now();
  if (!older_leader_ || now - older_leader_->last > options_.timing.request_timeout) older_leader_ = {now, now};
  older_leader_->last = now;
  if (now - older_leader_->first >= options_.timing.fetch_timeout * 3)
    refuse_to_forget(told_ - 1, answer.leader, answer.epoch);
}

/// The leader lacks the records from `agreed` on, although they are committed here. That can only happen if a majority
/// lost records, so this node may hold the last copy.
void QuorumDriver::refuse_to_forget(Offset agreed, BrokerId leader, LeaderEpoch epoch) {
  end_node(Error(
      ErrorCode::inconsistent_voter_set, "quorum",
      fmt::format("node {0}, which leads the metadata quorum in epoch {1}, lacks metadata that is committed on this "
                  "node (at least offsets {2} to {3}). Directories of controllers were emptied or replaced by older "
                  "ones. This node keeps its metadata and ends. To go on with this node's metadata: "
                  "stop all controllers, restore their directories or re-admit one with `weir quorum admit`, as "
                  "docs/operate/lost-machines.md describes; then start all. To go on with that of node {0}: move this "
                  "node's log "
                  "directory away and start the node with an empty one",
                  leader, epoch, agreed, state_->high_watermark())));
}

}  // namespace weir::replication
