#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/util/result.h"
#include "processor/ops/aggregates.h"
#include "processor/ops/operator.h"
#include "processor/ops/rows/clock.h"
#include "processor/ops/rows/sink_rows.h"
#include "processor/ops/surroundings.h"
#include "processor/plan/plan.h"
#include "processor/state/disk_state.h"

namespace weir::processor {

class Journal;
class RecordOrder;
class StateTtl;
class WindowAggregate;

/// The operators of a job, connected as its plan says.
///
/// Each node has a watermark of its own (job/step_times.h). Time moves from one due() to the next: all connected
/// operators that may go so far release what is due at a time before any of them sees a later one. So the order of the
/// rows does not depend on how far a watermark jumps. Only sessions and interval joins whose rows go straight to a sink
/// take the whole way at once: they order their rows themselves, and are due every few milliseconds.
class OperatorGraph {
 public:
  using Regrouped = std::map<size_t, StoredAggregates>;  // by node

  /// `job` must outlive the graph. The rows of all outputs are appended to `ready`.
  /// `disk` takes what exceeds the memory of operators that can use it; may be null, as may `journal`.
  OperatorGraph(const CompiledJob& job, int64_t state_bytes_max, ReadyRows& ready, DiskState* disk = nullptr,
                const Surroundings& around = {}, Journal* journal = nullptr);
  ~OperatorGraph();

  /// Rows of an input; see Operator.
  void prepare(int input, const RowBatch& rows, EvalContext& context) { scan(input).prepare(0, rows, context); }
  void batch(int input, const RowBatch& rows);
  /// The same for rows that have passed the WHERE of the node `filter`, see ScanPlan.
  void prepare_passed(int filter, const RowBatch& rows, EvalContext& context);
  void batch_passed(int filter, const RowBatch& rows);
  /// Groups that were made of the rows elsewhere, for the windows of `node`; see WindowAggregate::merge().
  void merge(int node, WindowAggregate& part, int64_t watermark_before);

  /// The inputs that are connected with this one, itself included.
  const std::vector<int>& inputs_with(int input) const { return together_[static_cast<size_t>(input)]; }
  /// Flushes the operators of inputs_with(input). Errors: as watermark().
  Status flush(int input, EvalContext& context);
  /// Moves the operators of inputs_with(input) to their `watermarks`, which are by node. Errors: invalid_record when an
  /// expression fails on a result row.
  Status watermark(int input, std::vector<int64_t> watermarks, EvalContext& context);
  /// True if the last watermark() has stopped on its way, because many rows are ready: they should be taken, and
  /// nothing be called but resume(), until it has arrived.
  bool busy() const { return walk_.has_value(); }
  Status resume(EvalContext& context);

  /// Processing time, if the plan has a ClockNode. set_clock() moves the clock for the rows that follow; follow_clock()
  /// sends what is due by then, and has the errors of watermark().
  bool has_clock() const { return !job_clocks_.empty(); }
  int64_t clock() const { return job_clocks_[0]->now(); }
  void set_clock(int64_t now);
  /// When the clock will next release rows; kEndOfInput if none wait for it.
  int64_t clock_due() const;
  Status follow_clock(EvalContext& context);
  /// The longest window over the clock; kEndOfInput if a step cannot follow the clock back.
  int64_t clock_span_ms() const { return clock_span_ms_; }
  /// Sets the clock back. Precondition: no rows wait for it.
  void rewind_clock(int64_t now);
  bool lives_by_clock(int node) const;

  /// The present results of open windows; see Operator.
  Status early(EvalContext& context);

  /// Decides whether pair_at_once() has an effect. If so, the rows of its joins are in no fixed order.
  void set_pairing_at_once(bool on);
  /// Lets the inner interval joins whose rows go straight to topics give the pairs that wait for the watermark.
  Status pair_at_once(EvalContext& context);
  bool pairs_at_once(size_t node) const { return std::ranges::contains(pairing_, node); }

  /// For a reader that only wants the final table; see Operator::hold_changes().
  void hold_changes();
  /// Tells the joins which of their inputs have ended.
  void note_ended_inputs(const std::function<bool(int input)>& has_ended);
  Status give_held_changes(EvalContext& context);

  /// See TopRows.
  void set_replaying(bool on);

  /// Lets the state of the operators expire. `ttl` must not be used after the graph's end.
  void age_by(StateTtl& ttl);

  void checkpoint(StateWriter& out) const;
  void commit();
  void write_back();
  /// `writer` is the job that the state is of, if it is another one. The sinks of its topics for unusable records are
  /// skipped: those of this job begin anew. `regrouped` has the nodes whose aggregates were others there.
  bool restore(StateReader& in, const CompiledJob* writer = nullptr, const Regrouped& regrouped = {});
  /// See WindowAggregate::save_gaps().
  void save_gaps(StateWriter& out) const;
  void load_gaps(StateReader* in, const Regrouped& regrouped);
  bool has_gaps() const;
  /// The same from a checkpoint of version 1, in which each INSERT has one GROUP BY over windows of its own.
  bool restore_first_version(StateReader& in);

  SinkRows& sink(int output) const { return *sinks_[static_cast<size_t>(output)]; }
  const std::optional<LookupStats>& lookups() const { return lookups_; }
  const Operator& step(size_t node) const { return *operators_[node]; }
  OperatorStats stats() const;
  OperatorStats stats(size_t node) const { return operators_[node]->stats(); }
  /// The watermark of the inputs, in UTC, at which the node next releases rows; see Operator.
  int64_t due(size_t node) const;
  /// Whether aggregates take twice their budget. Only new keys are refused, and the state of a key may grow, too.
  bool has_outgrown() const;

 private:
  static constexpr int kJobClock = -1;  // in place of an input
  /// A watermark on its way through the nodes.
  struct Walk {
    int input;
    std::vector<int64_t> targets;  // by node
    int64_t step = kNoWatermark;   // what the nodes before `next` have seen, as far as their targets allow
    size_t next = 0;               // among the input's nodes
  };
  Operator& scan(int input) const { return *scans_[static_cast<size_t>(input)]; }
  /// Sends what `from` gives through the converter.
  Operator& convert_after(Operator& from, std::unique_ptr<Operator> converter);
  /// The time after the walk's present step; none if all `nodes` have arrived.
  std::optional<int64_t> next_step(const std::vector<size_t>& nodes) const;
  /// Like that of the operator, but with the watermark of the inputs, in UTC.
  void advance(size_t node, int64_t w, EvalContext& context);
  Error result_row_error(size_t node, const std::string& why) const;

  const CompiledJob& job_;
  ReadyRows& ready_;
  std::optional<Walk> walk_;
  std::optional<LookupStats> lookups_;
  std::vector<std::unique_ptr<Operator>> operators_;  // by node of the plan; then sinks without a node
  std::vector<Operator*> scans_;                      // by input
  std::vector<SinkRows*> sinks_;                      // by output
  std::vector<std::vector<int>> together_;            // by input
  std::vector<std::vector<size_t>> nodes_of_;         // by input: those of inputs_with(input), in the plan's order
  std::vector<std::vector<size_t>> timed_of_;         // the same without those that live by the job's clock
  std::vector<size_t> clocked_;                       // nodes that live by the job's clock
  std::vector<size_t> pairing_;                       // see pair_at_once()
  std::vector<Clock*> job_clocks_;
  int64_t clock_span_ms_ = 0;
  std::vector<const TimeZone*> clocks_;                // by node; see session_clock.h
  std::vector<int64_t> bytes_max_;                     // by node
  std::vector<int64_t> delays_;                        // by node: how far its watermark stays behind, see delays_of()
  std::vector<bool> at_ease_;                          // by node: nothing waits for its rows, see watermark()
  std::vector<bool> in_step_;                          // by node: it is flushed at each step of the watermark
  std::vector<std::unique_ptr<Operator>> converters_;  // of the clocks, and `record_orders_`; without state
  std::vector<RecordOrder*> record_orders_;
};

}  // namespace weir::processor
