#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster/version_levels.h"
#include "base/util/buffer.h"
#include "base/util/codec.h"
#include "base/util/result.h"
#include "base/util/types.h"
#include "processor/job/core/null_columns.h"
#include "processor/job/core/record_counts.h"
#include "processor/job/core/side_records.h"
#include "processor/job/core/step_times.h"
#include "processor/job/core/window_wait.h"
#include "processor/job/scan/misfits.h"
#include "processor/job/scan/record_range.h"
#include "processor/ops/rows/sink_rows.h"
#include "processor/ops/surroundings.h"
#include "processor/plan/plan.h"
#include "processor/plan/scan_plan.h"
#include "processor/state/disk_state.h"

namespace weir::io {
class WorkerPool;
}

namespace weir::service {
class SharedRecords;
}

namespace weir::processor {

class Intake;
class Journal;
class OperatorGraph;
class StateTtl;
class StoredBatches;
struct JobPosition;

/// A record that came too late for all its windows.
struct LateRow {
  int32_t input = 0;
  PartitionId partition = 0;
  Offset offset = 0;
};

struct JobStats {
  int64_t rows_in = 0, rows_skipped = 0, rows_late = 0, rows_refused = 0, rows_out = 0;
  int64_t groups = 0, state_bytes = 0;
  int64_t rows_grouped = 0;    // how many of rows_in the workers grouped; not checkpointed
  int64_t rows_dropped = 0;    // how many of rows_skipped were broken, and are in no other topic; not checkpointed
  int64_t rows_set_aside = 0;  // how many of rows_skipped were broken, and went to another topic; not checkpointed
  RecordCounts backlog{};      // see PartitionProgress::old_records_end(); not checkpointed
  Misfits misfits{};           // not checkpointed
  std::optional<NullColumns::Column> emptied{};
  std::optional<LookupStats> lookups{};
};

/// Of one node of the plan.
struct StepStats {
  int64_t rows_late = 0, groups = 0, state_bytes = 0;
  int64_t due = INT64_MAX;    // the watermark, or time of the clock, at which it next gives rows
  int64_t time = INT64_MIN;   // its present watermark, or the time of the clock
  bool feeds_timed = false;   // its rows wait again in a later step
  int64_t late_versions = 0;  // see OperatorStats
};

/// Whole record batches of one partition, in the order of the log, or the rows that its leader has read from them.
struct FetchedBatches {
  int input = 0;
  PartitionId partition = 0;
  Buffer bytes;
  std::shared_ptr<service::SharedRecords> shared = nullptr;  // of `bytes`, if other jobs have got them, too
  bool scanned = false;                                      // rows: see scanned_rows.h
  std::shared_ptr<StoredBatches> stored = nullptr;           // instead of `bytes`

  size_t size() const;
};

struct JobCoreOptions {
  int64_t state_bytes_max = int64_t{1} << 30;  // per operator, unless the script sets 'weir.job.state.bytes.max'
  bool keep_late = false;                      // collect late()
  std::vector<RecordRange> skip;               // records to skip, chosen by the user after they broke the job
  bool ignore_errors = false;                  // skip every record that would break the job
  int workers = 1;                             // unless the script sets 'parallelism.default'
  io::WorkerPool* pool = nullptr;              // lends their threads; without it, the calling thread does everything
  size_t shared_bytes_min = 256 << 10;         // less at once is not worth waking other workers for
  std::shared_ptr<DiskState> disk;  // takes state beyond the memory of operators that can use it; may be null
  Surroundings around{};
  bool journaled = false;            // the caller stores the entries of journal()
  WeirVersion level = kNewestLevel;  // of the cluster: a node of the previous release may continue the job
  bool confirms_times = false;       // the caller looks at resting partitions, and calls confirm_times()
  bool only_final_rows = false;      // rows that change may wait for give_final_rows(); no checkpoint is taken
};

/// A job without a clock, and without I/O but for its state on disk: batches in, rows out. The same records of
/// each partition in the same order give the same rows with the same sequences, no matter how partitions interleave,
/// how records are batched, how many workers there are, and when checkpoints are restored. set_idle(),
/// set_partition(), raise_watermark(), use_own_times() and expire_state() depend on time: after a restart the caller
/// must repeat them at the same point. Stamps and lookups read their Surroundings, and repeat themselves only with a
/// journal (format.md).
///
/// When an operator has no memory for a row, the call fails with limit_reached, and no row that could be wrong is
/// given.
class JobCore {
 public:
  JobCore(std::shared_ptr<const CompiledJob> job, JobCoreOptions options = {});
  ~JobCore();

  const CompiledJob& job() const;
  /// The limit for each operator: the script's, or else that of the options.
  int64_t state_bytes_max() const { return options_.state_bytes_max; }
  /// What leaders may do of the job for this input; null: add() needs its records as they are.
  const ScanPlan* scan_plan(int input) const {
    const auto& plan = scans_[static_cast<size_t>(input)];
    return plan ? &*plan : nullptr;
  }
  /// Sets an input's partitions and where each begins and ends, before the first batch. More may be added later.
  void set_partitions(int input, const std::vector<PartitionProgress>& partitions);
  const std::vector<PartitionProgress>& partitions(int input) const;
  /// The topic of a partition, and its number there.
  PartitionOrigin origin(int input, PartitionId partition) const;
  /// Changes one partition or adds the next one. Fires no windows: advance() does.
  void set_partition(int input, PartitionId partition, const PartitionProgress& progress);
  /// Fires the windows that the current state of the partitions and the clock allow. Errors: as add_batches().
  Status advance();
  /// Whether each step has its own event time. Before level 7, all connected steps share one, and so does a job that is
  /// restored from a checkpoint of that time until use_own_times(). That fires no windows: advance() does.
  bool has_own_times() const { return has_own_times_; }
  void use_own_times();
  const StepTimes& times() const { return times_; }
  /// See StepTimes::confirm(). Fires no windows: advance() does.
  void confirm_times(const StepTimes::ByNode& times) { times_.confirm(times); }
  /// The earliest time at which a step has rows that only lack a confirmation; none if there are no such rows.
  std::optional<int64_t> unconfirmed_due() const;
  /// For each step with rows that wait, the partition that they wait for.
  std::vector<StepHold> holds() const;
  /// What becomes of a partition of the input that has been at its end for so long. None: it keeps its say.
  struct Rest {
    PartitionStatus status;
    int64_t after_ms;
  };
  std::optional<Rest> rest_of(int input) const;
  /// Whether the records that the input has at the start may lie in any order; see PartitionProgress::backlog_end.
  bool holds_backlog(int input) const;
  /// For a caller that has read all records; see OperatorGraph::pair_at_once(). Errors: as add_batches().
  Status pair_at_once();
  /// See JobCoreOptions::only_final_rows. Errors: as add_batches().
  Status give_final_rows();
  /// Processing time, if the job has windows over it. Records get the time of the clock. set_clock() only moves
  /// it forward, and fires no windows: advance() does. kEndOfInput: no record will follow, so that all windows end.
  bool has_clock() const;
  int64_t clock() const;
  void set_clock(int64_t ms);
  /// When the clock will next let a window fire; kEndOfInput if none waits for it.
  int64_t clock_due() const;
  /// See OperatorGraph.
  int64_t clock_span_ms() const;
  void rewind_clock(int64_t ms);
  /// No window of the output that has fired ends later; kEndOfInput if they go by event time.
  int64_t latest_window_end(int output) const;
  /// 'table.exec.state.ttl', if it holds for a part of the state. What is written to the state from here on has the
  /// time of set_state_time(). Only expire_state() removes what is too old by then; it gives no rows.
  bool has_ttl() const;
  void set_state_time(int64_t ms);
  /// See StateTtl::resume() and StateTtl::follow_wall().
  int64_t resume_state_time(WallMillis now, WallMillis sure);
  bool follow_wall(WallMillis now);
  /// When expire_state() should be called; kEndOfInput: never. Neither may be called while busy().
  int64_t expiry_due() const;
  void expire_state();
  /// All of this, for a caller without checkpoints.
  void follow_ttl(int64_t ms);
  /// Null if the job has none.
  Journal* journal() const { return journal_.get(); }
  /// Called when the journal has the entries of earlier hosts. False: they are damaged.
  bool load_undo_notes();
  /// Gives the present row, or a deletion, for each key that only earlier hosts have written since the checkpoint. With
  /// a journal, it must precede each checkpoint.
  void undo_stale_rows();
  /// Whether records may come that an earlier host has read: from restore() until end_replay(), which undoes stale
  /// rows.
  bool replays() const { return replays_; }
  void end_replay();
  /// Gives the present results of open windows, if the script asks for early rows.
  Status give_early_rows();
  /// True when a call has stopped because many rows are ready. Until resume() has made it false, only take_output() and
  /// queries may be called. Errors: as add_batches().
  bool busy() const;
  Status resume();
  /// Treats the rows of an output's lane up to `sequence` as already emitted: their input can no longer be read.
  void skip_sequences(int output, int64_t lane, int64_t sequence);

  /// Takes what was fetched. Records below next_offset and from end_offset on are ignored; reaching end_offset ends the
  /// partition. The more comes at once, the more the workers can share. Errors: invalid_record with
  /// "topic/partition/offset: why" when a record breaks the job; corrupt batches; kafka_storage_error when stored
  /// batches cannot be read: the job can go on from its last checkpoint. After an error the core must not be
  /// used any further. `on_rows`, if given, is called in between when many rows are ready; it may call
  /// take_output(), and must not change the core otherwise.
  Status add(const std::vector<FetchedBatches>& fetched, std::function<void()> on_rows = nullptr);
  Status add_batches(int input, PartitionId partition, const Buffer& batches) {
    return add({{input, partition, batches}});
  }
  /// Whether an operator had no memory for a row.
  bool is_full() const;
  /// The record that broke the job, if the error was caused by a single record.
  const std::optional<RecordRange>& broken_record() const { return broken_; }
  struct Record {
    Offset offset = 0;
    std::string_view value;
    bool tombstone = false;
    std::optional<std::string_view> key;
    WallMillis timestamp = 0;
  };
  /// The same for individual records, for tests.
  Status add_records(int input, PartitionId partition, const std::vector<Record>& records);
  /// Ends a partition: no more records will come.
  Status end_partition(int input, PartitionId partition);
  /// Lets a silent partition rest as rest_of() says, or else as an idle one, or wakes it. Its next record wakes it,
  /// too.
  Status set_idle(int input, PartitionId partition, bool idle);
  /// Raises the watermark of a partition that a window no longer waits for. Fires no windows: advance() does.
  void raise_watermark(int input, PartitionId partition, int64_t watermark);
  /// Whether a partition holds its watermark for its backlog, and the open windows take more memory than they may.
  bool is_backlog_too_large() const;
  /// Ends all backlogs where the partitions stand. Like raise_watermark(), it depends on time and fires no windows.
  void end_backlogs();
  /// With 'scan.watermark.max-wait', records that lie beyond this time do not move a watermark. It follows the clock,
  /// so a sender whose clock is ahead makes no record late. Like raise_watermark(), a change depends on time.
  void set_watermark_ceiling(int64_t ms);
  int64_t watermark_ceiling() const;
  /// The event time of a record that is right at this instant.
  int64_t event_time_at(WallMillis instant) const;
  /// True when every partition of every input has ended.
  bool ended() const;
  /// True when all rows have been emitted, too.
  bool finished() const;

  /// Rows since the last call, in order.
  std::vector<OutputRow> take_output();
  /// Takes rows that are no longer needed, so that later ones can have their memory. Allowed wherever take_output() is.
  void recycle(std::vector<OutputRow> rows);
  std::vector<LateRow> take_late();

  /// The whole state as bytes (state/format.md). Precondition: all rows were taken with take_output().
  Buffer checkpoint() const;
  /// The same in parts: what `parts` did not take is returned.
  Buffer checkpoint(PartSink* parts) const;
  /// Restores a fresh core of the same script, or of one that can continue with the state of `writer`
  /// (state_match.h). Errors: corrupt_message, malformed, invalid_argument (another script).
  Status restore(ConstBytes bytes, PartSource* parts = nullptr, const CompiledJob* writer = nullptr);
  /// Called when the last checkpoint is durable.
  void commit();

  JobStats stats() const;
  std::vector<StepStats> step_stats() const;
  /// Not while busy(). Takes a pass over all open sessions.
  JobPosition position() const;
  /// The sequence of the last row of an output's lane; 0 before the first.
  int64_t row_sequence(int output, int64_t lane) const;
  /// How many rows an output has had.
  int64_t rows(int output) const;
  /// The watermark of an input: the minimum over its partitions that are not idle, or the maximum if all are.
  int64_t event_time_watermark(int input) const;
  /// What a WindowWait needs to know of the input, apart from the time and the lag.
  WindowWait::Look look_at_windows(int input) const;
  int workers() const { return options_.workers; }

 private:
  Status take_all(const std::vector<FetchedBatches>& fetched);
  Status take(const std::vector<FetchedBatches>& fetched, bool share);
  Status advance(int input);
  StepTimes::ByNode allowed_times(int input) const;
  Status state_status() const;
  Status follow_clock();
  Status flush_all();

  std::shared_ptr<const CompiledJob> job_;
  JobCoreOptions options_;
  std::vector<std::vector<PartitionProgress>> partitions_;  // by input
  StepTimes times_;
  ReadyRows ready_;
  std::unique_ptr<Journal> journal_;
  std::unique_ptr<OperatorGraph> graph_;
  std::unique_ptr<StateTtl> ttl_;
  int64_t refused_before_ = 0;  // rows, according to the checkpoint: releases went on without them
  SideRecords side_;
  std::vector<std::optional<ScanPlan>> scans_;  // by input
  std::unique_ptr<Intake> intake_;
  EvalContext context_;
  std::optional<RecordRange> broken_;
  std::vector<int> waiting_inputs_;  // to be advanced after resume()
  bool clock_moved_ = false;         // follow_clock() has not seen it yet
  bool clock_ended_ = false;         // all windows over processing time have fired
  bool replays_ = false;
  bool has_own_times_ = false;
};

}  // namespace weir::processor
