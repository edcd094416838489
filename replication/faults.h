#pragma once
#include "base/util/switches.h"

namespace weir::replication {

/// Deliberately broken variants of this folder's rules, off unless a test turns one on: they prove that the simulator's
/// checkers would catch the mistake. One set for the process; the simulator runs in one thread.
struct Faults {
  bool hw_from_leader_alone = false;     // isr.cc: the high watermark is the leader's own durable offset
  bool lagging_isr_member_kept = false;  // isr.cc: a member that lags stays in the ISR and the high watermark passes it
  bool no_truncation_by_epoch = false;   // follower.cc, leader.cc, quorum_driver.cc: diverging epochs are ignored
  bool ack_before_isr = false;           // leader.cc: acks=all is answered when the leader's own disk has the batch
  bool received_is_durable = false;      // broker/fetch/fetch_op.cc: a stream's received offset counts as durable
  bool vote_not_durable = false;         // quorum_driver.cc: a vote is sent, but its cell is never written
  bool loss_forgotten = false;           // quorum_state.h: a voter that lost records votes by what is left of its log
  bool empty_log_wins = false;           // quorum_state.cc: a majority is enough to elect an empty log
  bool loss_concerns_node = false;       // brokers.cc: a loss in one log counts for all logs of its node
  bool doubt_ignored = false;            // brokers.cc: a node whose journal ends in damage leads by itself
  bool stale_leader_not_fenced = false;  // quorum_state.cc: BeginQuorumEpoch of an older epoch is obeyed
  bool emptied_in_isr = false;           // repair_state.cc: a damaged replica is emptied while it is in the ISR
  bool watermark_of_emptied = false;     // replica.cc: an emptied replica keeps its high watermark
  bool log_cut_before_snapshot = false;  // quorum_snapshots.cc: the log is cut while its snapshot is being written
  bool uncommitted_snapshot = false;   // quorum_snapshots.cc: a snapshot claims the records that are not committed yet
  bool old_image_kept = false;         // quorum_snapshots.cc: a fetched snapshot replaces the log, not the image
  bool snapshot_without_acls = false;  // quorum_node.cc: a snapshot leaves the ACLs out
  bool voters_changed_early = false;   // voter_changes.cc: a change of voters does not wait for what came before it
  bool count_old_epoch = false;        // leader_progress.cc: records of older epochs are committed by counting replicas
  bool ready_out_of_sync = false;      // rolling_readiness.cc: a node is ready before its replicas are in sync
  bool owed_below_watermark = false;   // broker/fetch/fetch_plan.cc: records in sync that have no room are not owed
  bool served_keeps_its_turn = false;  // broker/fetch/fetch_plan.cc: a served partition does not go to the back
  bool tier_unfenced = false;          // controller/tiers.cc: a deposed leader may change a tier
  bool tier_loses = false;             // replica.cc: a leader whose log differs from the tier keeps it
  bool tier_out_of_range = false;      // broker/fetch/fetch_op.cc: offsets below the local start are out of range
  bool tier_committed_early = false;   // tier/uploader.cc: an object counts as stored once it is sent
  bool tier_above_stable = false;      // tier/uploader.cc: records of open transactions are uploaded
  bool tier_without_aborted = false;   // tier/object_draft.cc: an object lacks its aborted transactions
  bool tier_aborted_twice = false;     // tier/chunk_cache.cc: objects that differ on a transaction's start both name it
  bool tier_trimmed_early = false;     // tier/local_retention.cc: segments go before the tier has them
  bool tier_swept_early = false;       // tier/upkeep.cc: an object goes once the start has reached it
  bool tier_never_swept = false;       // tier/upkeep.cc: objects below the start stay
  bool tier_not_adopted = false;       // tier/gap.cc: objects that the metadata has lost are not looked for
  bool tier_marker_ignored = false;    // tier/store_access.cc: a store without the marker is trusted
};
WEIR_SWITCHES(Faults, faults)

}  // namespace weir::replication
