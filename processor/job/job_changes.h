#pragma once
#include <map>

#include "processor/job/checkpoint_writer.h"
#include "processor/job/core/window_wait.h"

namespace weir::processor {

/// Decides when changes that depend on time reach a job's core: a partition rests or wakes, an input
/// grows, is recreated or has lost records, windows have waited long enough, a backlog outgrows the memory, windows
/// over processing time end, keys expire, unused notes of the journal are dropped.
///
/// They are applied at a barrier: no records enter the core, and no row that depends on the change is written, until a
/// checkpoint with the change is durable. After a restart they wait until every row that an earlier host wrote has been
/// produced again.
///
/// Time passes a partition without its records only after a look at the true end of its log, which open transactions do
/// not hide. All partitions in which that look finds unread records wake in one barrier.
///
/// If the job's clock is far ahead of the node's, it goes back in two steps. Barriers move it on until all its windows
/// have ended. Then no row depends on it, and it is set back before the next records.
///
/// A restored job also passes its fork (state/forks.h) at a barrier, before any other change.
class JobChanges {
 public:
  using Change = RunContext::Change;
  JobChanges(RunContext& run, InputReader& inputs, OutputWriter& outputs, CheckpointWriter& checkpoints)
      : run_(run), inputs_(inputs), outputs_(outputs), checkpoints_(checkpoints), next_looks_(run.job->inputs.size()) {}

  /// Called once, when the core has its state.
  void begin();
  /// Called when the job begins to run or pauses.
  void watch_inputs() {
    check_idle();
    check_waits();
    watch_ends();
    look_for_partitions();
  }
  /// Brings the job's clock to the present for the records that follow, but not to a moment at which windows end: that
  /// takes a barrier. Until then no row depends on the clock, so that a restart may give records other times.
  void follow_clock();
  /// Ends windows over processing time when their time has come or no record can follow, and lets keys expire.
  void watch_clock();
  /// Looks at the ends of the logs if rows wait for that.
  void confirm_due_rows();
  /// The cluster is at this level now.
  void follow_level(WeirVersion level);
  void request(Change change);
  /// Begins a barrier with the requested changes, if that is possible.
  void apply();
  /// Called when its checkpoint is durable. False: the job does not go on.
  bool end_barrier();
  void add_to(JobInfo& info) const;

 private:
  bool has_event_time() const;
  void check_idle();
  void check_waits();
  WindowWait::Look look_at_windows(size_t input) const;
  /// The partitions that windows no longer wait for, each with its new watermark.
  std::vector<std::pair<PartitionId, int64_t>> overdue_partitions(size_t input);
  /// How long a partition has to be silent before it rests.
  Duration wait_before(const JobCore::Rest& rest) const;
  void watch_ends();
  void look_at_ends();
  void on_ends_found(const std::vector<size_t>& inputs, StepTimes::ByNode reached);
  void note(Change change);
  void look_for_partitions();
  void watch_expiry();
  int64_t follow_state_time();
  bool clock_goes_back() const;
  int64_t next_clock() const;
  bool cannot_replay();
  void approach_fork();
  bool end_replay();
  PartitionStatus status_in_silence(const Change& change) const;
  bool apply(const Change& change);

  RunContext& run_;
  InputReader& inputs_;
  OutputWriter& outputs_;
  CheckpointWriter& checkpoints_;
  std::vector<Change> changes_;
  // Records are missing, which fails the job once a checkpoint holds all that it has read. Resumed from an older one,
  // it would have to read again what may be missing by then, and number new rows after those it could not repeat.
  std::optional<Change> lost_;
  bool at_fork_ = false;                // the barrier is that of a fork
  std::vector<MonoTime> next_looks_;    // by input
  std::map<size_t, WindowWait> waits_;  // by input
  bool looks_at_ends_ = false;
  MonoTime next_look_at_ends_;
  std::optional<StepTimes::ByNode> confirmed_;  // These times hold once the requested partitions have woken.
  MonoTime began_;
  int64_t began_ms_ = 0;    // the time by which keys age, at that moment
  int64_t expired_ms_ = 0;  // when keys last expired, by that time
  io::Timer idle_timer_{[this] { check_idle(); }}, look_timer_{[this] { look_for_partitions(); }};
  io::Timer clock_timer_{[this] { watch_clock(); }}, expiry_timer_{[this] { watch_expiry(); }};
  io::Timer wait_timer_{[this] { check_waits(); }}, ends_timer_{[this] { watch_ends(); }};
  io::Timer confirm_timer_{[this] { confirm_due_rows(); }};
};

}  // namespace weir::processor
