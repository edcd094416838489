#include "tests/sim/mutations.h"

#include "broker/context/faults.h"
#include "log/faults.h"
#include "processor/faults.h"
#include "processor/host/faults.h"
#include "processor/monitor/alert/faults.h"
#include "replication/faults.h"

namespace weir::sim {
namespace {

constexpr const char* kCompactionTest = "tests/log/upkeep/compactor_test.cc";
constexpr const char* kCrashTest = "tests/log/log_crash_test.cc";
constexpr const char* kAlertTest = "tests/processor/monitor/alerting/alert_host_test.cc";

}  // namespace

const std::vector<Mutation>& mutations() {
  using replication::faults;
  static const std::vector<Mutation> all{
      {"hw-from-leader-alone", "the high watermark is the leader's own durable offset",
       +[]() -> bool& { return faults().hw_from_leader_alone; }},
      {"lagging-isr-member-kept", "a member that lags stays in the ISR and the high watermark passes it",
       +[]() -> bool& { return faults().lagging_isr_member_kept; }},
      {"no-truncation-by-epoch", "followers keep what the new leader does not have",
       +[]() -> bool& { return faults().no_truncation_by_epoch; }},
      {"ack-before-isr", "acks=all is answered when the leader's own disk has the batch",
       +[]() -> bool& { return faults().ack_before_isr; }},
      {"vote-not-durable", "a vote leaves, and is never on disk", +[]() -> bool& { return faults().vote_not_durable; }},
      {"stale-leader-not-fenced", "an older epoch's leader is obeyed",
       +[]() -> bool& { return faults().stale_leader_not_fenced; }},
      {"count-old-epoch", "the quorum's records of older epochs are committed by counting replicas",
       +[]() -> bool& { return faults().count_old_epoch; }, "tests/replication/quorum/quorum_state_test.cc"},
      {"voters-changed-early", "the quorum's voters change before the previous change is committed",
       +[]() -> bool& { return faults().voters_changed_early; }, "tests/replication/quorum/quorum_random_test.cc"},
      {"log-cut-before-snapshot", "the metadata log is cut while the snapshot that replaces it is still being written",
       +[]() -> bool& { return faults().log_cut_before_snapshot; }},
      {"uncommitted-snapshot", "a metadata snapshot claims to have records that are not committed yet",
       +[]() -> bool& { return faults().uncommitted_snapshot; }},
      {"old-image-kept", "a node that fetched a snapshot goes on with its old metadata",
       +[]() -> bool& { return faults().old_image_kept; }},
      {"snapshot-without-acls", "a metadata snapshot leaves the ACLs out",
       +[]() -> bool& { return faults().snapshot_without_acls; }},
      {"loss-forgotten", "a voter that lost records votes by what it has left",
       +[]() -> bool& { return faults().loss_forgotten; }},
      {"ready-out-of-sync", "a restarted node lets the next one stop before its replicas are in sync",
       +[]() -> bool& { return faults().ready_out_of_sync; }},
      {"ack-before-sync", "durable is told before the journal's write ended",
       +[]() -> bool& { return log::mutations().ack_before_sync; }},
      {"replay-group-twice", "recovery applies each journal group twice",
       +[]() -> bool& { return log::mutations().replay_group_twice; }},
      {"accept-duplicate-sequence", "a repeated batch of an idempotent producer is written again",
       +[]() -> bool& { return log::mutations().accept_duplicate_sequence; }},
      {"skip-truncate-journal", "a truncation is not journaled",
       +[]() -> bool& { return log::mutations().skip_truncate_journal; }},
      {"ignore-group-chain", "recovery takes any group with a good checksum and the right sequence",
       +[]() -> bool& { return log::mutations().ignore_group_chain; }, "tests/log/journal/commit_journal_test.cc"},
      {"recycle-before-sync", "journal space is reused before the segments are synced",
       +[]() -> bool& { return log::mutations().recycle_before_sync; }},
      {"through-without-sync", "records that are written straight to their segment are not synced",
       +[]() -> bool& { return log::mutations().through_without_sync; }},
      {"through-skips-earlier", "a write-through leaves earlier writes to its segment unsynced",
       +[]() -> bool& { return log::mutations().through_skips_earlier; }, kCrashTest},
      {"through-without-names", "a write-through relies on a file whose name is not synced",
       +[]() -> bool& { return log::mutations().through_without_names; }, kCrashTest},
      {"through-in-any-segment", "records are written through to a segment that a start deletes",
       +[]() -> bool& { return log::mutations().through_in_any_segment; }},
      {"through-ignores-cuts", "a start expects records that were written through although they were truncated",
       +[]() -> bool& { return log::mutations().through_ignores_cuts; }, kCrashTest},
      {"through-ignores-checkpoint", "records are written through to a segment that a running checkpoint leaves",
       +[]() -> bool& { return log::mutations().through_ignores_checkpoint; },
       "tests/log/segment/write_through_test.cc"},
      {"through-forgets-log", "checkpoints skip a log whose records were written through during the last one",
       +[]() -> bool& { return log::mutations().through_forgets_log; }},
      {"older-state-trusted", "a start from the older state file erases what was written through since",
       +[]() -> bool& { return log::mutations().older_state_trusted; },
       "tests/log/recovery/unaccounted_records_test.cc"},
      {"doubt-ignored", "a node whose journal ends in damage leads without a look at the other replicas",
       +[]() -> bool& { return faults().doubt_ignored; }, "tests/sim/workload/situations_test.cc"},
      {"loss-concerns-node", "a loss in one log counts for all logs of its node",
       +[]() -> bool& { return faults().loss_concerns_node; }, "tests/sim/workload/situations_test.cc"},
      {"compact-newest", "compaction removes the last record of a key, too",
       +[]() -> bool& { return log::mutations().compact_newest; }},
      {"compact-aborted-keys", "compaction takes an aborted record for the last one of its key",
       +[]() -> bool& { return log::mutations().compact_aborted_keys; }},
      {"compact-ignores-replicas", "tombstones and markers are removed although a replica does not have them yet",
       +[]() -> bool& { return log::mutations().compact_ignores_replicas; }},
      {"compact-marker-before-records", "a commit marker is removed although records of its transaction stay",
       +[]() -> bool& { return log::mutations().compact_marker_before_records; }},
      {"retention-by-first-record", "a segment expires with its oldest record instead of its newest",
       +[]() -> bool& { return log::mutations().retention_by_first_record; }},
      {"trust-the-clock", "a node takes every step of its wall clock for the truth",
       +[]() -> bool& { return broker::faults().trust_the_clock; }},
      {"retention-above-watermark", "retention deletes records that are not committed",
       +[]() -> bool& { return log::mutations().retention_above_watermark; }},
      {"log-start-not-journaled", "the journal does not say that records were deleted",
       +[]() -> bool& { return log::mutations().log_start_not_journaled; }},
      {"keep-quiet-about-rot", "the scrubber finds damaged records and says nothing",
       +[]() -> bool& { return log::mutations().keep_quiet_about_rot; }},
      {"emptied-in-isr", "a damaged replica is emptied while it still counts as in sync",
       +[]() -> bool& { return faults().emptied_in_isr; }, "tests/sim/workload/bad_disk_test.cc"},
      {"watermark-of-emptied", "a damaged replica that was emptied keeps its high watermark",
       +[]() -> bool& { return faults().watermark_of_emptied; }},
      {"compact-with-old-indexes", "a segment that was rewritten keeps its old index files until the next sync",
       +[]() -> bool& { return log::mutations().compact_with_old_indexes; }, kCompactionTest},
      {"merge-keeps-old-segments", "a start keeps segments that compaction has put into another",
       +[]() -> bool& { return log::mutations().merge_keeps_old_segments; }, kCompactionTest},
      {"forget-abandoned-end", "the state does not say where a log ended whose files were removed",
       +[]() -> bool& { return log::mutations().forget_abandoned_end; }, "tests/log/removed_files_test.cc"},
      {"deposed-host-writes", "a job's new host does not shut the one before it out",
       +[]() -> bool& { return processor::host::faults().deposed_host_writes; }},
      {"rows-lost-at-new-leader", "a job's rows are not sent again when their partition's leader changes",
       +[]() -> bool& { return processor::host::faults().rows_lost_at_new_leader; }},
      {"watermark-of-fastest", "the fastest partition's watermark closes a job's windows",
       +[]() -> bool& { return processor::faults().watermark_of_fastest; }},
      {"late-rows-counted", "a job's late rows count until the window is written",
       +[]() -> bool& { return processor::faults().late_rows_counted; }},
      {"late-groups-counted", "groups that a leader has made for a job count though their windows had closed",
       +[]() -> bool& { return processor::faults().late_groups_counted; }},
      {"checkpoint-ahead", "a job's checkpoint names offsets that its state has not seen",
       +[]() -> bool& { return processor::faults().checkpoint_ahead; }},
      {"rows-written-again", "a restarted job writes the rows since its checkpoint a second time",
       +[]() -> bool& { return processor::faults().rows_written_again; }},
      {"journal-ignored", "a restarted job reads the clock, draws numbers and looks rows up again",
       +[]() -> bool& { return processor::faults().journal_ignored; }},
      {"seam-skipped", "a leader that reads records for a job leaves out the first one after those it has read before",
       +[]() -> bool& { return processor::faults().seam_skipped; }},
      {"notified-before-record", "a notification leaves before the record that names it is committed",
       +[]() -> bool& { return processor::monitor::alert_faults().notified_before_record; }, kAlertTest},
      {"silences-forgotten", "the node that decides about alerts does not know the silences of the one before it",
       +[]() -> bool& { return processor::monitor::alert_faults().silences_forgotten; }},
      {"alerts-forgotten", "the node that decides about alerts does not know which ones are firing",
       +[]() -> bool& { return processor::monitor::alert_faults().alerts_forgotten; }, kAlertTest},
      {"emptied-group-forgotten", "an alert that joins a group which has just become empty is dropped with the group",
       +[]() -> bool& { return processor::monitor::alert_faults().emptied_group_forgotten; }},
      {"respond-before-commit", "a coordinator responds before its records are committed",
       +[]() -> bool& { return broker::faults().respond_before_commit; }},
      {"load-to-high-watermark", "a new coordinator loads only what it knows to be committed",
       +[]() -> bool& { return broker::faults().load_to_high_watermark; }},
      {"complete-before-markers", "a transaction is complete although one of its partitions has no marker",
       +[]() -> bool& { return broker::faults().complete_before_markers; }},
      {"leaderless-without-marker", "a partition that has no leader when a transaction ends never gets its marker",
       +[]() -> bool& { return broker::faults().leaderless_without_marker; },
       "tests/broker/coordinators/txn/led_transactions_test.cc"},
      {"prepared-not-resumed", "a new coordinator does not write the markers of prepared transactions",
       +[]() -> bool& { return broker::faults().prepared_not_resumed; }},
      {"transaction-not-verified", "a partition takes transactional records without asking the coordinator",
       +[]() -> bool& { return broker::faults().transaction_not_verified; }},
      {"transaction-never-expires", "transaction.timeout.ms has no effect",
       +[]() -> bool& { return broker::faults().transaction_never_expires; }},
      {"fence-commits", "the transaction of a fenced producer is committed",
       +[]() -> bool& { return broker::faults().fence_commits; }},
      {"aborted-offsets-applied", "the offsets of an aborted transaction count",
       +[]() -> bool& { return broker::faults().aborted_offsets_applied; }},
      {"unstable-offsets-served", "require_stable does not wait for a transaction's offsets",
       +[]() -> bool& { return broker::faults().unstable_offsets_served; }},
      {"assign-before-revoked", "a member gets a partition that another still holds",
       +[]() -> bool& { return broker::faults().assign_before_revoked; }},
      {"member-never-expires", "a silent member stays in its consumer group",
       +[]() -> bool& { return broker::faults().member_never_expires; }},
      {"acknowledgement-not-stored", "a share group's acknowledgements are only kept in memory",
       +[]() -> bool& { return broker::faults().acknowledgement_not_stored; }},
      {"release-acknowledges", "a released record is never delivered again",
       +[]() -> bool& { return broker::faults().release_acknowledges; }},
      {"letter-not-awaited", "a record is archived before its dead letter is committed",
       +[]() -> bool& { return broker::faults().letter_not_awaited; }},
      {"copy-resumes-at-end", "after a failover, a mirror continues at the source's end",
       +[]() -> bool& { return broker::faults().copy_resumes_at_end; }},
  };
  return all;
}

Status set_mutation(const std::string& name) {
  bool found = name.empty();
  for (const Mutation& m : mutations()) {
    m.flag() = name == m.name;
    found |= name == m.name;
  }
  if (!found) return Error(ErrorCode::invalid_argument, "mutation", "there is no mutation '" + name + "'");
  return {};
}

}  // namespace weir::sim
