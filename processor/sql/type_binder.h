#pragma once
#include <optional>
#include <string>

#include "base/util/result.h"
#include "processor/expr/expr.h"
#include "processor/plan/table.h"
#include "processor/sql/ast.h"
#include "processor/sql/dialect.h"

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
/// Converts a value to the type of a column, with its fields if it is a ROW. The conversions are those of assign_to()
/// if `cast` is false, else those of CAST.
Result<ExprPtr> convert_to_column(ExprPtr value, const TableColumn& column, bool cast, Position at);

/// A number with a point or an exponent: a DECIMAL with the digits that are written, or with an exponent a DOUBLE. In a
/// released script it is always a DOUBLE, which exact_number() turns into a DECIMAL beside another one.
ExprPtr make_fraction(const std::string& text, Dialect dialect);
/// The DECIMAL that holds every value of an exact number's type.
Type as_decimal(Type t);
/// An exact number as a DECIMAL; null for any other value.
ExprPtr exact_number(const ExprPtr& e);
/// a op b if at least one is a DECIMAL and both are exact numbers; otherwise null.
ExprPtr decimal_operation(Op op, const ExprPtr& a, const ExprPtr& b);

/// The common type of two types, at least one of which stands behind INTERVAL in TypeKind.
std::optional<Type> common_exact_type(Type a, Type b);
/// is_assignable(), for the same types.
bool assigns_exactly(Type from, Type to);
/// CAST(value AS to), for the same types.
Result<ExprPtr> exact_cast(ExprPtr value, Type to, bool null_on_error, Position at);

}  // namespace weir::processor
