#pragma once
#include <string>
#include <vector>

#include "processor/expr/evaluator.h"
#include "processor/keys/sort_key.h"
#include "processor/ops/operator.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// The keys of the rows of a batch, by PARTITION BY, ORDER BY or the equal columns of a join, as SortKeyEncoder writes
/// them.
class RowKeys {
 public:
  explicit RowKeys(const std::vector<ExprPtr>& exprs);
  explicit RowKeys(const std::vector<WindowRankNode::SortKey>& order_by);

  void eval(const RowBatch& rows, EvalContext& context);
  /// Of the last batch.
  bool has_null(size_t row) const;
  /// Of the last batch; valid until the next call.
  const std::string& encode(size_t row);

 private:
  std::vector<Evaluator> exprs_;
  SortKeyEncoder encoder_;
  std::vector<const Vector*> columns_;  // of the current batch
  std::string bytes_;
};

}  // namespace weir::processor
