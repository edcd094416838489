#pragma once
#include <optional>
#include <string>

#include "base/util/result.h"
#include "processor/expr/dialect.h"
#include "processor/expr/expr.h"
#include "processor/sql/syntax/ast.h"
#include "processor/table/table.h"

/// Types as scripts write them, and the conversions of DATE, TIME, DECIMAL, BYTES, ROW, ARRAY and MAP.
namespace weir::processor {

/// A column or a field of a ROW, with the fields inside it. They take their numbers from `next_number` on.
Result<TableColumn> bind_column(const ast::Name& name, const ast::TypeName& type, int& next_number);
/// Makes `column` a METADATA column that gives `key`.
Status bind_metadata(const ast::Name& key, TableColumn& column);
/// The value of a column of a table: for a ROW, all its fields; for METADATA, of the declared type.
ExprPtr column_value(const TableColumn& column, int number);

/// NULL instead of a value: for a ROW, one with the same fields.
ExprPtr null_like(const Expr& value);
/// An element of the collection, over the column that UNNEST gives for it, whose type this may change.
ExprPtr unnested_value(const Expr& collection, int column, Type& type);

/// What `value`.`name` means. Errors: it is no ROW, or has no such field.
Result<ExprPtr> field_of(const Expr& value, const std::string& name, Position at);
/// array[position] or map[key].
Result<ExprPtr> item_of(const ExprPtr& value, ExprPtr key, Position at);

}  // namespace weir::processor
