#pragma once
#include <string_view>

#include "base/util/result.h"
#include "processor/monitor/promql/ast.h"

namespace weir::processor::promql {

/// Gives every part of the tree its type, and refuses what has no meaning. Errors: see error_at().
Status check(std::string_view query, Expr& e);

}  // namespace weir::processor::promql
