#pragma once
#include "processor/ops/operator.h"

namespace weir::processor {

/// Passes the rows of all inputs on.
class UnionAll : public Operator {
 public:
  /// `shifts`: see union_lane_shifts().
  explicit UnionAll(std::vector<int64_t> shifts) : shifts_(std::move(shifts)) {}

  void prepare(int port, const RowBatch& rows, EvalContext& context) override {
    again_.zone = context.zone;
    prepare_next(in_lane(port, rows), context);
  }
  /// Several inputs may be prepared before the first of them comes here, and the operators behind remember only the
  /// last: they prepare the rows again.
  void batch(int port, const RowBatch& rows) override { emit(in_lane(port, rows), again_), expect_no_failure(again_); }
  void unseen(int /*port*/, const UnseenRow& row, EvalContext& context) override { emit_unseen(row, context); }

 private:
  const RowBatch& in_lane(int port, const RowBatch& rows) {
    if (shifts_.empty() || rows.lane < 0) return rows;
    shifted_ = rows;
    shifted_.lane += shifts_[static_cast<size_t>(port)];
    return shifted_;
  }

  const std::vector<int64_t> shifts_;
  RowBatch shifted_;
  EvalContext again_;
};

}  // namespace weir::processor
