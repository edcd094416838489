#pragma once
#include "base/util/result.h"
#include "processor/expr/diagnostic.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Converts a value to the type of a column, with its fields if it is a ROW. The conversions are those of assign_to()
/// if `cast` is false, else those of CAST.
Result<ExprPtr> convert_to_column(ExprPtr value, const TableColumn& column, bool cast, Position at);

}  // namespace weir::processor
