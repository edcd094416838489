#pragma once
#include <string_view>

#include "base/util/result.h"
#include "processor/monitor/promql/ast.h"

namespace weir::processor::promql {

/// How deeply expressions may be nested, and how long a chain such as `a + b + …` may be: each walk over the tree
/// recurses, and the stack may be only 2 MB.
inline constexpr int kHeightMax = 200;
inline constexpr size_t kQueryBytesMax = 1 << 20;

/// The tree of a query, without its types. Errors: see error_at().
Result<ExprPtr> parse(std::string_view query);

}  // namespace weir::processor::promql
