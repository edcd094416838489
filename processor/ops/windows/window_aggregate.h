#pragma once
#include <deque>
#include <memory>
#include <set>
#include <tuple>
#include <vector>

#include "processor/ops/group_states.h"
#include "processor/ops/grouped_input.h"
#include "processor/ops/operator.h"
#include "processor/ops/result_rows.h"
#include "processor/ops/windows/slices.h"
#include "processor/ops/windows/stored_groups.h"

namespace weir::processor {

/// GROUP BY over TUMBLE, HOP or CUMULATE windows: the operator of one pipeline, on one thread, without a clock.
///
/// A window is a run of slices (plan.h); a row is kept once, in the pane of its slice, and windows are merged from
/// panes when they fire. A row that is late for the first windows of its slice goes into a separate pane that counts
/// only for later windows. Lateness is judged by the watermark of the row's own partition (`watermark_before`), so
/// what a window holds depends on the logs and not on how the partitions interleave.
/// If the plan allows it, a row that is late for all its windows counts as if its time were just after that watermark.
/// With sums of reals each partition has its own panes (Aggregates::order_matters).
/// With a disk, panes may be larger than the memory; a window that has groups there is sent batch by batch.
class WindowAggregate : public Operator {
 public:
  WindowAggregate(const WindowAggregateNode& node, int64_t state_bytes_max, DiskState* disk = nullptr);
  ~WindowAggregate() override;

  void prepare(int /*port*/, const RowBatch& rows, EvalContext& context) override { input_.take(rows, context); }
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override { return next_end_ == kEndOfInput ? kEndOfInput : next_end_ - 1; }
  int64_t late_window_ms() const override;
  void watermark(int64_t w, EvalContext& context) override;
  void rewind() override { progress_.fired = kNoWatermark; }
  void early(EvalContext& context) override;
  bool busy() const override { return stored_ != nullptr; }
  void resume(EvalContext& context) override;
  void write_back() override {
    for (const Pane& p : panes_) groups_.write_back(*p.groups);
  }
  /// The slices that have rows from before an aggregate was added, which is NULL in their windows. They have a place of
  /// their own in a checkpoint. load_gaps() follows restore(); `in` is null if the checkpoint has none, and `stored` if
  /// it has the present aggregates.
  void save_gaps(StateWriter& out) const;
  void load_gaps(StateReader* in, const StoredAggregates* stored);
  bool has_gaps() const { return !gaps_.empty(); }
  Aggregates* aggregates() override { return &groups_.aggregates(); }
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override { return load(in, StateVersion::current); }
  bool load(StateReader& in, StateVersion version);
  /// Adds the groups of another operator, which may change. That is of the same node with COUNT(*) as one more
  /// aggregate, and has some rows of one partition; before them, the partition had the watermark `watermark_before`.
  /// Only if the order of the rows does not matter.
  void merge(WindowAggregate& part, int64_t watermark_before);
  /// Forgets all rows.
  void clear();
  int64_t fired() const override { return progress_.fired; }
  OperatorStats stats() const override {
    return {progress_.late_rows, progress_.refused_rows, groups_.groups(), groups_.bytes()};
  }

 private:
  struct Pane {
    int64_t slice = 0;      // start
    int64_t first_end = 0;  // first window end that its rows count for
    int64_t lane = 0;
    std::unique_ptr<GroupTable> groups{};
    mutable bool changed = false;   // since early()
    mutable bool has_late = false;  // not checkpointed
    bool operator<(const Pane& p) const {
      return std::tie(slice, first_end, lane) < std::tie(p.slice, p.first_end, p.lane);
    }
  };
  struct Window {
    int64_t end, start;
    auto operator<=>(const Window&) const = default;
  };

  /// A row of a batch, and the groups of its pane.
  struct Placed {
    GroupTable* table;
    size_t row;
  };

  /// Fills `placed_` with the rows that are not late, and returns their number.
  size_t place_rows(const RowBatch& rows);
  void keep_to_budget();
  const Pane* pane_for(int64_t slice, int64_t first_end, int64_t lane);
  void fire(const Window& w, EvalContext& context);
  void end_watermark();
  void fold_fired_panes();
  /// The end of the pane's next window; later than Slices::last_end() if all have fired.
  int64_t next_end_of(const Pane& p) const {
    return std::max(p.first_end, slices_.first_end(p.slice, progress_.fired));
  }
  void emit_window(const Window& w, const GroupTable& groups, EvalContext& context);
  void plan_next_fire();

  DiskState* disk_;
  Slices slices_;
  GroupedInput input_;
  GroupStates groups_;
  ExprPtr time_;
  ResultRows results_;
  bool lanes_, early_, over_changes_;
  int64_t late_max_ms_;

  std::set<Pane> panes_;  // very many may wait for the watermark, so firing looks only at the first ones
  EventTimeProgress progress_;
  int64_t next_end_ = kEndOfInput;  // smallest window end of a pane that has not fired
  // During a watermark:
  int64_t watermark_ = kNoWatermark;
  std::deque<Window> due_;                // windows that it closes and that have not been sent
  std::unique_ptr<StoredGroups> stored_;  // the one that is being sent from disk

  std::vector<uint64_t*> states_;              // one for each row of a batch
  std::set<std::pair<int64_t, size_t>> gaps_;  // slices and aggregates
  std::vector<Placed> placed_;
};

}  // namespace weir::processor
