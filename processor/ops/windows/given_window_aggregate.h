#pragma once
#include <map>
#include <tuple>
#include <vector>

#include "processor/ops/group_states.h"
#include "processor/ops/grouped_input.h"
#include "processor/ops/operator.h"
#include "processor/ops/result_rows.h"

namespace weir::processor {

/// GROUP BY window_start, window_end over rows that carry their window: the results of another window, or of a window
/// function without GROUP BY.
class GivenWindowAggregate : public Operator {
 public:
  GivenWindowAggregate(const PlanNode& node, int64_t state_bytes_max);
  ~GivenWindowAggregate() override;

  void prepare(int /*port*/, const RowBatch& rows, EvalContext& context) override { input_.take(rows, context); }
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override { return tables_.empty() ? kEndOfInput : tables_.begin()->first.end - 1; }
  void watermark(int64_t w, EvalContext& context) override;
  void rewind() override { progress_.fired = kNoWatermark; }
  Aggregates* aggregates() override { return &groups_.aggregates(); }
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  int64_t fired() const override { return progress_.fired; }
  OperatorStats stats() const override {
    return {progress_.late_rows, progress_.refused_rows, groups_.groups(), groups_.bytes()};
  }

 private:
  /// The lane tells partial results apart if their order matters; see Aggregates::order_matters().
  struct Part {
    int64_t end = 0, start = 0, lane = 0;
    auto operator<=>(const Part&) const = default;
  };
  GroupTable& table_of(const Part& part);

  WindowColumns window_;
  GroupedInput input_;
  GroupStates groups_;
  ResultRows results_;
  bool lanes_;
  std::map<Part, GroupTable> tables_;
  EventTimeProgress progress_;
  std::vector<uint64_t*> states_;  // one for each row of a batch
};

}  // namespace weir::processor
