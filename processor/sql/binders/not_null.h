#pragma once
#include "base/util/result.h"
#include "processor/expr/diagnostic.h"
#include "processor/table/table.h"

namespace weir::processor {

/// The value, with an error at run time for each NULL where the column or a field in it is NOT NULL. For Avro, which
/// has no form for such a NULL. Errors: the elements of a collection are NOT NULL.
Result<ExprPtr> require_values(ExprPtr value, const TableColumn& column, Position at);

}  // namespace weir::processor
