#pragma once
#include "processor/aggregates/call.h"
#include "processor/sql/binders/expr_binder.h"

namespace weir::processor {

/// Binds the call of an aggregate, such as COUNT(DISTINCT x) FILTER (WHERE y). `before` resolves the columns of the
/// rows that it is computed from.
Result<AggregateCall> bind_aggregate(const ast::Expr& e, Scope& before);

}  // namespace weir::processor
