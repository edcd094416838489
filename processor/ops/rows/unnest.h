#pragma once
#include "processor/ops/copy_rows.h"

namespace weir::processor {

/// UNNEST: gives each row once for each element of an ARRAY or MAP in it.
class Unnest : public CopyRows {
 public:
  explicit Unnest(const PlanNode& node);
  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void unseen(int port, const UnseenRow& row, EvalContext& context) override;

 private:
  void spread(const RowBatch& rows, EvalContext& context) override;

  bool outer_;
  bool skips_null_;  // as Flink does in an ARRAY of ROWs
  Evaluator collection_;
  const Vector* collections_ = nullptr;  // of the current batch
};

}  // namespace weir::processor
