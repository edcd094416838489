#pragma once
#include "processor/monitor/promql/ast.h"
#include "processor/monitor/promql/rows.h"

namespace weir::processor::promql {

/// `left op right` for scalars and instant vectors. Errors: invalid_request if more series match than may.
Result<Rows> operate(const Operation& o, Rows left, Rows right, const Steps& steps, const CountRow& count_row);

}  // namespace weir::processor::promql
