#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/expr/diagnostic.h"
#include "processor/expr/dialect.h"
#include "processor/expr/evaluator.h"

/// Scalar functions. Each is one row of a table: the binder, the evaluator, docs/reference/functions.md and the tests
/// of the examples read the same row.
namespace weir::processor {

/// One evaluation of a function: the selected rows of a batch.
struct FunctionCall {
  Vector& out;
  const std::vector<const Vector*>& in;  // the arguments
  Selection rows;
  EvalContext& context;
  std::vector<std::shared_ptr<void>>& compiled;  // what the call keeps from batch to batch: Row::compiled
};

/// A call that is being bound.
struct CallSite {
  Dialect dialect;
  std::string name;
  Position at;
  std::vector<ExprPtr> args;
  std::vector<Position> args_at;
  std::optional<Type> returning;  // of RETURNING type
};

struct FunctionExample {
  const char* call;
  const char* result;  // cast to STRING; "NULL" for NULL
};

struct Function {
  const char* name;
  /// The types of the arguments, such as "STRING, INT [, INT]"; `…` repeats the last one. The words are explained at
  /// kParameterTypes (registry.cc).
  const char* parameters;
  Type result;  // of kind null: the type of the first argument
  void (*eval)(FunctionCall&) = nullptr;
  /// What the function demands of its arguments besides their types.
  Status (*check)(const CallSite&) = nullptr;
  /// Makes the expression of the call, instead of one with `result` and `eval`.
  Result<ExprPtr> (*bind)(CallSite&) = nullptr;
  const char* text = "";  // for docs/reference/functions.md; says how it differs from Flink if it does
  std::vector<FunctionExample> examples;
  const char* usage = nullptr;  // how scripts write the call; null: NAME(parameters)
};

}  // namespace weir::processor
