#include "processor/ops/unseen_row.h"

#include <algorithm>

#include "processor/functions/user_function.h"

namespace weir::processor {

namespace {

bool reads_unknown(const Expr& e, const Columns& columns) {
  if (e.op == Op::column) return columns.at[static_cast<size_t>(e.column)] == nullptr;
  return std::ranges::any_of(e.args, [&](const ExprPtr& a) { return reads_unknown(*a, columns); });
}

}  // namespace

const Vector* UnseenRow::value_of(Evaluator& evaluator, EvalContext& context) const {
  if (context.failed || reads_unknown(*evaluator.expr(), columns)) return nullptr;
  context.watermark_before = nullptr;
  const Vector& value = evaluator.eval(columns, kOnly, context);
  if (!context.failed) return &value;
  if (context.failed_row != kNoRow) {
    context.failed = false;
    context.failure.clear();
  }
  return nullptr;
}

}  // namespace weir::processor
