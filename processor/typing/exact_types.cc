#include "processor/typing/exact_types.h"

#include <algorithm>

#include "processor/expr/decimal.h"
#include "processor/expr/text.h"
#include "processor/typing/coercion.h"

namespace weir::processor {

Type as_decimal(Type t) {
  if (t.is_decimal()) return t;
  int digits = t.kind == TypeKind::tinyint    ? 3
               : t.kind == TypeKind::smallint ? 5
               : t.kind == TypeKind::integer  ? 10
                                              : 19;
  return {TypeKind::decimal, digits, 0};
}

ExprPtr make_fraction(const std::string& text, Dialect dialect) {
  const ExprPtr real = make_real(parse_double(text).value_or(0));
  if (dialect == Dialect::v0_1) {
    auto e = std::make_shared<Expr>(*real);
    e->text = text;
    return e;
  }
  const auto digits = std::ranges::count_if(text, [](char c) { return c >= '0' && c <= '9'; });
  if (text.find_first_of("eE") != std::string::npos || digits > kDecimalDigitsMax) return real;
  const size_t point = text.find('.');
  const Type type{TypeKind::decimal, static_cast<int32_t>(digits), static_cast<int32_t>(text.size() - point - 1)};
  std::optional<Int128> value;
  return parse_decimal(text, type, value) && value ? make_decimal(*value, type) : real;
}

ExprPtr exact_number(const ExprPtr& e) {
  if (e->type.is_decimal()) return e;
  if (e->op == Op::literal && e->type.is_float() && !e->text.empty()) {
    size_t point = e->text.find('.'), sign = e->text[0] == '-';
    if (point == std::string::npos || e->text.find('e') != std::string::npos) return nullptr;
    auto scale = static_cast<int>(e->text.size() - point - 1);
    Type type{TypeKind::decimal, std::max(scale + 1, static_cast<int>(e->text.size() - 1 - sign)), scale};
    std::optional<Int128> v;
    if (type.precision > kDecimalDigitsMax || !parse_decimal(e->text, type, v) || !v) return nullptr;
    return make_decimal(*v, type);
  }
  if (!e->type.is_integer()) return nullptr;
  Type type = as_decimal(e->type);
  return e->op == Op::literal && !e->null ? make_decimal(e->integer, type) : make_call(Op::cast, type, {e});
}

ExprPtr decimal_operation(Op op, const ExprPtr& a, const ExprPtr& b) {
  if (!a->type.is_decimal() && !b->type.is_decimal()) return nullptr;
  if (a->type.kind == TypeKind::null || b->type.kind == TypeKind::null)
    return make_null(a->type.is_decimal() ? a->type : b->type);
  ExprPtr x = exact_number(a), y = exact_number(b);
  if (!x || !y) return nullptr;
  char sign = op == Op::add ? '+' : op == Op::sub ? '-' : op == Op::mul ? '*' : op == Op::div ? '/' : '%';
  return make_call(op, decimal_result(sign, x->type, y->type), {x, y});
}

std::optional<Type> common_exact_type(Type a, Type b) {
  if (a.kind == TypeKind::row || b.kind == TypeKind::row) return std::nullopt;  // its fields can meet, it cannot
  if (a == b || b.kind == TypeKind::null) return a;
  if (a.kind == TypeKind::null) return b;
  if (a.is_decimal() || b.is_decimal()) {
    if (a.is_float() || b.is_float()) return kDouble;
    bool exact = (a.is_decimal() || a.is_integer()) && (b.is_decimal() || b.is_integer());
    if (!exact) return std::nullopt;
    a = as_decimal(a);
    b = as_decimal(b);
    int scale = std::max(a.scale, b.scale), whole = std::max(a.precision - a.scale, b.precision - b.scale);
    return Type{TypeKind::decimal, std::min(kDecimalDigitsMax, whole + scale), scale};
  }
  if (a.kind == TypeKind::time && b.kind == TypeKind::time) return a.precision > b.precision ? a : b;
  if (a.kind == TypeKind::date && b.is_any_timestamp()) return b;
  if (b.kind == TypeKind::date && a.is_any_timestamp()) return a;
  if (a.is_any_timestamp() && b.is_any_timestamp() && a.is_instant() == b.is_instant())
    return a.precision > b.precision ? a : b;
  return std::nullopt;
}

bool assigns_exactly(Type from, Type to) {
  if (from.kind == TypeKind::null || from == to) return true;
  if (to.is_decimal()) return from.is_decimal() || from.is_numeric();
  if (from.is_decimal()) return to.is_float();
  return (from.kind == TypeKind::time && to.kind == TypeKind::time) ||
         (from.is_any_timestamp() && (to.is_any_timestamp() || to.kind == TypeKind::date || to.kind == TypeKind::time));
}

Result<ExprPtr> exact_cast(ExprPtr value, Type to, bool null_on_error, Position at) {
  Type from = value->type;
  if (value->op == Op::literal && value->null) return make_null(to);
  if (from == to && from.kind != TypeKind::row) return value;
  if (value->op == Op::literal && from.is_decimal() && (to.is_decimal() || to.is_float())) return coerce(value, to);
  if (from.is_collection() && from.kind == to.kind &&
      exact_cast(make_column(0, from.element_type()), to.element_type(), false, at))
    return make_call(Op::cast, to, {std::move(value)});
  auto zoned = [](Type t) { return t.kind == TypeKind::timestamp_ltz; };
  auto number = [](Type t) { return t.is_numeric() || t.is_boolean() || t.is_decimal(); };
  auto day = [](Type t) { return t.is_any_timestamp() || t.kind == TypeKind::date; };
  bool ok = !from.is_nested() && !to.is_nested() && from.kind != TypeKind::interval &&
            (from.is_text() || to.is_text() || (number(from) && number(to)) || (day(from) && day(to)) ||
             (to.kind == TypeKind::time && (from.is_any_timestamp() || from.kind == TypeKind::time)));
  if (!ok)
    return sql_error(at, "cannot cast " + type_name(from) + " to " + type_name(to) +
                             (number(from) && to.is_fine_timestamp() ? "; use TO_TIMESTAMP_LTZ" : ""));
  // A day or a time of day is that of the session's time zone, which the cast between the two kinds of TIMESTAMP knows.
  const bool fine = from.is_fine_timestamp() || to.is_fine_timestamp();  // convert_fine() knows it, too
  if (zoned(from) && !to.is_text() && !fine) value = make_call(Op::cast, kTimestamp3, {std::move(value)});
  if (zoned(to) && !from.is_text() && !fine) value = make_call(Op::cast, kTimestamp3, {std::move(value)});
  return make_call(null_on_error ? Op::try_cast : Op::cast, to, {std::move(value)});
}

}  // namespace weir::processor
