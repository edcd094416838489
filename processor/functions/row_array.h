#pragma once
#include "processor/expr/function.h"
#include "processor/table/table.h"

/// ARRAY[ROW(…), …]. A ROW exists only as its fields (expr/expr.h), so in an ARRAY it becomes a JSON object of them.
namespace weir::processor {

/// Errors: the ROWs differ in their fields, or hold other ROWs.
Result<ExprPtr> make_row_array(const CallSite& site);
bool is_row_array(const Expr& value);
/// Such an array for a column, or a CAST, whose elements have other names and types; see convert_to_column().
Result<ExprPtr> convert_row_array(const Expr& array, const TableColumn& element, bool cast, Position at);

}  // namespace weir::processor
