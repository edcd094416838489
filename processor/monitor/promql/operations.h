#pragma once
#include <functional>

#include "processor/monitor/promql/ast.h"
#include "processor/monitor/promql/rows.h"

namespace weir::processor::promql {

/// Series that follow one another make a row meet several of the other side. Called for each further row that this
/// gives, with whether it is kept; an error ends the operation.
using CountRow = std::function<Status(bool kept)>;

/// `left op right` for scalars and instant vectors. Errors: invalid_request if more series match than may.
Result<Rows> operate(const Operation& o, Rows left, Rows right, const Steps& steps, const CountRow& count_row);

}  // namespace weir::processor::promql
