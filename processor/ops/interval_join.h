#pragma once
#include <set>
#include <string_view>
#include <utility>

#include "processor/ops/join_side.h"
#include "processor/ops/late_marks.h"
#include "processor/ops/timed_rows.h"

namespace weir::processor {

/// Joins rows with equal keys whose event times are close. The watermark brings the rows of both inputs into the order
/// of their times, and each is joined with those before it. So a pair comes when the watermark reaches the later row,
/// and a row without a match when none can follow.
///
/// As in Flink, a row at or behind the watermark is joined with the rows that are still kept, and is kept itself while
/// a partner can come. It counts one millisecond after the watermark before it, so rows are kept that much longer.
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
    int64_t wait_ms;   // a row can still match rows that count this much later
    int64_t reach_ms;  // its partners are this much later at most
    Evaluator time;
    const Vector* times = nullptr;  // of the current batch
    EncodedKeys values{};           // the kept columns of the batch
    TimedRows rows;
    uint64_t taken = 0;  // the place of the first row that the other side does not see yet
    std::set<std::pair<int64_t, uint64_t>> late_ends{};  // of the late rows among the others: when they end, and their
                                                         // places

    /// Notes the end of a late row, which comes before that of its place.
    void watch(uint64_t place);
    /// When the first of the rows that were taken ends; kEndOfInput if there is none.
    int64_t first_end() const;
    /// The same, but kEndOfInput if ends give no rows.
    int64_t next_end() const;
  };

  void take(int port, EvalContext& context);
  void end_rows(int64_t w, EvalContext& context);
  void give(const Row* left, const Row* right, int64_t time, EvalContext& context);
  void send(EvalContext& context);

  int64_t lower_ms_, upper_ms_;
  bool takes_late_;
  WindowRows::Budget budget_;
  Side sides_[2];
  JoinOutput out_;
  LateMarks late_;
  EventTimeProgress progress_;
};

}  // namespace weir::processor
