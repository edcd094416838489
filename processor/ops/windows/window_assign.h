#pragma once
#include <string>

#include "processor/ops/copy_rows.h"
#include "processor/ops/windows/slices.h"

namespace weir::processor {

/// A window function without GROUP BY: gives each row once for each of its windows.
class WindowAssign : public CopyRows {
 public:
  explicit WindowAssign(const PlanNode& node);
  void prepare(int port, const RowBatch& rows, EvalContext& context) override;

 private:
  void spread(const RowBatch& rows, EvalContext& context) override;

  Slices slices_;
  std::string time_name_;
  Evaluator time_;
  const Vector* times_ = nullptr;  // of the current batch
};

}  // namespace weir::processor
