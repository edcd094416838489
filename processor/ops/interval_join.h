#pragma once
#include <string_view>

#include "processor/ops/join_side.h"
#include "processor/ops/timed_rows.h"

namespace weir::processor {

/// Joins rows with equal keys whose event times are close. The watermark brings the rows of both inputs into the order
/// of their times, and each is joined with those before it. So a pair comes when the watermark reaches the later row,
/// and a row without a match when none can follow.
class IntervalJoin : public Operator {
 public:
  IntervalJoin(const PlanNode& node, int64_t state_bytes_max);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override;
  void watermark(int64_t w, EvalContext& context) override;
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override {
    return {progress_.late_rows, progress_.refused_rows, budget_.rows, budget_.bytes};
  }

 private:
  using Row = TimedRows::Row;
  struct Side {
    Side(const PlanNode& node, int port, WindowRows::Budget& budget);
    JoinSide input;
    int64_t wait_ms;  // a row can still match rows that are this much later
    Evaluator time;
    const Vector* times = nullptr;  // of the current batch
    EncodedKeys values{};           // the kept columns of the batch
    TimedRows rows;
    uint64_t taken = 0;  // the place of the first row that the other side does not see yet

    /// When the first row ends; kEndOfInput if there is none, or if its end gives no row.
    int64_t next_end() const;
  };

  void take(int port, EvalContext& context);
  void end_rows(int64_t w, EvalContext& context);
  void give(const Row* left, const Row* right, int64_t time, EvalContext& context);

  int64_t lower_ms_, upper_ms_;
  WindowRows::Budget budget_;
  Side sides_[2];
  JoinOutput out_;
  EventTimeProgress progress_;
};

}  // namespace weir::processor
