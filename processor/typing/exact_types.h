#pragma once
#include <optional>
#include <string>

#include "base/util/result.h"
#include "processor/expr/diagnostic.h"
#include "processor/expr/dialect.h"
#include "processor/expr/expr.h"

namespace weir::processor {

/// A number with a point or an exponent: a DECIMAL with the digits that are written, or with an exponent a DOUBLE. In a
/// script of dialect 1 it is always a DOUBLE, which exact_number() turns into a DECIMAL beside another one.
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
