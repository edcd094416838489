#pragma once
#include <memory>
#include <vector>

#include "processor/expr/evaluator.h"

namespace weir::processor {

/// One operation of an Evaluator with its result vector.
struct Evaluator::Node {
  const Expr* expr;
  std::vector<std::unique_ptr<Node>> args;
  Vector out;
  std::vector<uint16_t> narrowed, rest;         // selections of AND, OR, CASE, COALESCE
  std::vector<std::shared_ptr<void>> compiled;  // FunctionCall::compiled

  explicit Node(const Expr& e);
  const Vector& eval(const Columns& columns, Selection rows, EvalContext& context);
};

/// CAST and TRY_CAST; expr/cast.cc.
void eval_cast(Evaluator::Node& node, const Vector& in, Selection rows, EvalContext& context);
/// expr/cast_exact.cc: casts from and to the types that stand behind INTERVAL in TypeKind; arithmetic of DECIMAL; an
/// element of an ARRAY or MAP.
void eval_exact_cast(Evaluator::Node& node, const Vector& in, Selection rows, EvalContext& context);
/// Converts each element of an ARRAY or each value of a MAP; functions/collection_cast.cc.
void eval_collection_cast(Evaluator::Node& node, const Vector& in, Selection rows, EvalContext& context);
void eval_decimal(Evaluator::Node& node, const Vector& a, const Vector& b, Selection rows, EvalContext& context);
/// A TIMESTAMP with nanoseconds plus or minus an interval.
void eval_fine_shift(Evaluator::Node& node, const Vector& time, const Vector& by, Selection rows, EvalContext& context);
void eval_item(Evaluator::Node& node, const Vector& in, const Vector& key, Selection rows, EvalContext& context);

}  // namespace weir::processor
