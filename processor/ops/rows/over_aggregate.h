#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "processor/ops/batch_builder.h"
#include "processor/ops/frame.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/late_marks.h"
#include "processor/ops/operator.h"
#include "processor/ops/row_keys.h"
#include "processor/ops/rows/frame_timers.h"
#include "processor/ops/window_rows.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// Aggregates with OVER (PARTITION BY … ORDER BY time): each row is given with the aggregates of the rows before it and
/// itself. The watermark brings the rows into the order of their times. Rows of one partition and time are equal to
/// RANGE; to ROWS they keep the order of the logs. A late row that a bounded frame still takes (FrameTimers) is
/// released by the next watermark, before the rows in time.
class OverAggregate : public Operator {
 public:
  OverAggregate(const PlanNode& node, int64_t state_bytes_max);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override { return rows_.due(); }
  void watermark(int64_t w, EvalContext& context) override;
  /// A RANGE of limited length clears its own state.
  bool can_expire() const override { return !sorts() && (over_.rows || !bounded()); }
  void expire() override;
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override;

 private:
  using Row = WindowRows::Row;
  struct Partition {
    explicit Partition(Aggregates& aggregates) : frame(aggregates) {}
    Frame frame;
    int64_t released = kNoWatermark;  // when its last row was
  };
  void take(WindowRows::Window slot, EvalContext& context);
  /// The frame of a row's partition, without the rows that had been cleared when the row arrived.
  std::map<std::string, Partition, std::less<>>::iterator partition_of(const Row& row);
  /// The state of each row of `rows`, in RANGE of all that share its key.
  std::vector<OwnedState> states_of(const std::vector<Row>& rows);
  /// Drops the rows that a row of this time does not look at.
  void narrow(Frame& frame, int64_t time, EvalContext& context);
  /// Gives the row with `result_`.
  void give(const Row& row, int64_t time, EvalContext& context);
  void flush_rows(EvalContext& context);
  void forget(int64_t w);
  /// Without aggregates, rows are only brought into order (ORDER BY). As in Flink, those at the watermark are not late
  /// then, so that the rows of a time are complete when it has passed.
  bool sorts() const { return over_.aggregates.empty(); }
  bool bounded() const { return over_.preceding >= 0; }
  /// When the state of a partition is no longer needed that has been silent since `time`.
  int64_t silent_at(int64_t time) const { return time + over_.preceding + over_.preceding / 2 + 1; }

  OverNode over_;
  Evaluator time_;
  RowKeys partition_;
  std::vector<std::optional<Evaluator>> arguments_;  // by aggregate; none for COUNT(*)
  KeptColumns kept_;
  GroupKeyCodec kept_values_;    // the first of the held ones
  std::vector<size_t> results_;  // the aggregates that it needs
  WindowRows::Budget budget_;
  WindowRows rows_;     // the kept columns, then the arguments, by slot: when they are released, then their time
  FrameTimers timers_;  // by partition and lane
  Aggregates aggregates_;
  std::map<std::string, Partition, std::less<>> frames_;
  std::multimap<int64_t, std::string> idle_at_;  // when a partition's frame may be empty
  BatchBuilder out_;
  LateMarks late_;
  int64_t released_ = kNoWatermark;  // the watermark that releases the rows of take()
  std::vector<Vector> result_;       // row 0: the aggregates of the rows that are being given
  Arena result_texts_, out_texts_;
  EventTimeProgress progress_;

  const Vector* times_ = nullptr;  // of the current batch
  std::vector<const Vector*> values_;
  std::string timers_key_, order_;
};

}  // namespace weir::processor
