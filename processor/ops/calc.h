#pragma once
#include <optional>
#include <vector>

#include "processor/ops/operator.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// The rows of `rows` where `condition` is true, neither false nor null. The result points into `into`.
Selection where_true(const Vector& condition, Selection rows, std::vector<uint16_t>& into);

/// WHERE, HAVING and the expressions of a SELECT. Keeps no state.
class Calc : public Operator {
 public:
  static constexpr int kPassed = 1;  // port for rows that have passed WHERE already

  explicit Calc(const CalcNode& node);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  void unseen(int port, const UnseenRow& row, EvalContext& context) override;

 private:
  void add_conditions(const ExprPtr& where);

  std::vector<Evaluator> conditions_;  // the parts of WHERE, once an unseen row has come
  std::optional<Evaluator> where_;
  std::vector<std::optional<Evaluator>> columns_;  // none: nothing reads it
  RowBatch out_;
  std::vector<uint16_t> passing_;
};

}  // namespace weir::processor
