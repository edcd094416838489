#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/expr/diagnostic.h"
#include "processor/expr/dialect.h"
#include "processor/expr/expr.h"

/// The implicit conversions of the SQL dialect.
namespace weir::processor {

/// The type in which values of both types are compared; nullopt if there is none.
std::optional<Type> common_type(Type a, Type b, Dialect dialect);
/// The type of a result that may come from either, as in CASE or UNION. Unlike a comparison, it keeps a FLOAT beside an
/// integer, and gives up places behind the point if a DECIMAL cannot have all digits.
std::optional<Type> result_type(Type a, Type b, Dialect dialect);
/// Whether a value is converted without CAST when it is written to a column.
bool is_assignable(Type from, Type to);
/// Converts `e` to type `to`, literals in place and everything else with a cast.
ExprPtr coerce(ExprPtr e, Type to);
/// Converts two operands so that they can be compared; false if values of their types cannot be.
bool make_comparable(ExprPtr& a, ExprPtr& b, Dialect dialect);
/// If one operand is a text and the other one a number, converts the text, as Flink does for `<`, BETWEEN and IN.
void read_text_as_number(ExprPtr& a, ExprPtr& b);
/// Converts the listed arguments to their result_type(), which it returns. An error names `at`.
Result<Type> unify(std::vector<ExprPtr>& args, const std::vector<size_t>& which, Position at, Dialect dialect);
/// "cannot WHAT INT and STRING; use CAST(… AS …)"
Error type_mismatch(Position at, const std::string& what, Type a, Type b);
/// Converts `e` for a column of type `to` with the implicit casts that Flink applies when inserting. Otherwise returns
/// an error that names the CAST to write.
Result<ExprPtr> assign_to(ExprPtr e, Type to, const std::string& column, Position at);

}  // namespace weir::processor
