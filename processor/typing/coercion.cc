#include "processor/typing/coercion.h"

#include <algorithm>

#include "processor/expr/decimal.h"
#include "processor/typing/exact_types.h"

namespace weir::processor {

std::optional<Type> common_type(Type a, Type b, Dialect dialect) {
  if (a.is_collection() && a.kind == b.kind && a != b) {
    const auto element = result_type(a.element_type(), b.element_type(), dialect);
    return element ? std::optional(Type::collection_of(a.kind, *element)) : std::nullopt;
  }
  if (std::max(a.kind, b.kind) > TypeKind::interval) return common_exact_type(a, b);
  if (a == b) return a;
  if (a.kind == TypeKind::null) return b;
  if (b.kind == TypeKind::null) return a;
  if (a.is_integer() && b.is_integer()) return a.kind > b.kind ? a : b;
  if (a.is_numeric() && b.is_numeric()) return a.kind == TypeKind::float_ && b.kind == TypeKind::float_ ? a : kDouble;
  if (a.is_timestamp() && a.kind == b.kind) return Type{a.kind, std::max(a.precision, b.precision)};
  if (a.kind == b.kind) return a;
  return std::nullopt;
}

std::optional<Type> result_type(Type a, Type b, Dialect dialect) {
  std::optional<Type> type = common_type(a, b, dialect);
  if (!type || dialect == Dialect::v0_1) return type;
  if (a.kind == TypeKind::float_ && b.is_integer()) return a;
  if (b.kind == TypeKind::float_ && a.is_integer()) return b;
  if (!type->is_decimal()) return type;
  for (const Type part : {a, b})
    if (part.kind != TypeKind::null)
      type->scale = std::min(type->scale, kDecimalDigitsMax - (as_decimal(part).precision - part.scale));
  return type;
}

bool is_assignable(Type from, Type to) {
  if (from == to || from.kind == TypeKind::null) return true;
  if (from.is_collection() && from.kind == to.kind) return is_assignable(from.element_type(), to.element_type());
  if (std::max(from.kind, to.kind) > TypeKind::interval) return assigns_exactly(from, to);
  return (from.is_integer() && to.is_integer() && from.kind < to.kind) || (from.is_integer() && to.is_float()) ||
         (from.is_float() && to.kind == TypeKind::double_) || (from.is_timestamp() && to.is_timestamp());
}

namespace {

/// An exact literal as one of another numeric type; null if it is none, or if that takes a cast.
ExprPtr converted_literal(const Expr& e, Type to) {
  if (e.op != Op::literal || !(e.type.is_integer() || e.type.is_decimal())) return nullptr;
  if (to.is_integer()) return e.type.is_integer() ? make_integer(e.integer, to) : nullptr;
  const Int128 digits = e.type.is_decimal() ? load_decimal(e.text) : e.integer;
  if (to.is_decimal()) {
    const std::optional<Int128> value = rescale(digits, e.type.scale, to);
    return value ? make_decimal(*value, to) : make_null(to);
  }
  if (!to.is_float()) return nullptr;
  const double value = decimal_to_double(digits, as_decimal(e.type));
  auto real = std::make_shared<Expr>(*make_real(to.kind == TypeKind::float_ ? static_cast<float>(value) : value));
  real->type = to;
  return real;
}

}  // namespace

ExprPtr coerce(ExprPtr e, Type to) {
  if (e->type == to) return e;
  if (e->op == Op::literal && e->null) return make_null(to);
  if (ExprPtr literal = converted_literal(*e, to)) return literal;
  return make_call(Op::cast, to, {std::move(e)});
}

namespace {

/// Makes exact numbers of the fractions of a released script (make_fraction()) that meet a DECIMAL.
void make_exact(std::vector<ExprPtr*> values) {
  if (std::none_of(values.begin(), values.end(), [](ExprPtr* v) { return (*v)->type.is_decimal(); })) return;
  for (ExprPtr* v : values)
    if ((*v)->type.is_float())
      if (ExprPtr exact = exact_number(*v)) *v = std::move(exact);
}

}  // namespace

bool make_comparable(ExprPtr& a, ExprPtr& b, Dialect dialect) {
  make_exact({&a, &b});
  auto common = common_type(a->type, b->type, dialect);
  auto converts = [](Type t) {
    return t.is_any_timestamp() || (t.kind > TypeKind::interval && t.kind <= TypeKind::decimal);
  };
  if (!common && converts(a->type) && b->type.is_text()) common = a->type;
  if (!common && converts(b->type) && a->type.is_text()) common = b->type;
  if (!common && a->type.is_any_timestamp() && b->type.is_any_timestamp())
    common = a->type.is_timestamp() && b->type.is_timestamp() ? kTimestamp3 : Type{TypeKind::fine_timestamp, 9};
  if (!common) return false;
  if (common->kind == TypeKind::null) common = kInt;
  // Integers of different widths are compared as they are.
  if (!(a->type.is_integer() && b->type.is_integer())) a = coerce(a, *common), b = coerce(b, *common);
  return true;
}

void read_text_as_number(ExprPtr& a, ExprPtr& b) {
  ExprPtr& text = a->type.is_text() ? a : b;
  const Type number = a->type.is_text() ? b->type : a->type;
  if (!text->type.is_text() || !(number.is_numeric() || number.is_decimal())) return;
  text = coerce(text, number.is_integer() ? kBigint : number.is_decimal() ? kDouble : number);
}

Result<Type> unify(std::vector<ExprPtr>& args, const std::vector<size_t>& which, Position at, Dialect dialect) {
  Type type{};
  std::vector<ExprPtr*> values;
  for (size_t i : which) values.push_back(&args[i]);
  make_exact(values);
  const TableColumn* element = nullptr;
  for (size_t i : which) {
    if (element == nullptr) element = args[i]->element.get();
    if (args[i]->element && !same_shape(*args[i]->element, *element))
      return sql_error(at, "the elements of these values have different fields");
    auto c = result_type(type, args[i]->type, dialect);
    if (!c) return type_mismatch(at, "bring to one type", type, args[i]->type);
    type = *c;
  }
  if (type.kind == TypeKind::null) type = kString;
  for (size_t i : which) args[i] = coerce(args[i], type);
  return type;
}

Error type_mismatch(Position at, const std::string& what, Type a, Type b) {
  return sql_error(at, "cannot " + what + " " + type_name(a) + " and " + type_name(b) + "; use CAST(… AS …)");
}

Result<ExprPtr> assign_to(ExprPtr e, Type to, const std::string& column, Position at) {
  Type from = e->type;
  if (!is_assignable(from, to))
    return sql_error(at, "column `" + column + "` is " + type_name(to) + ", the query gives " + type_name(from) +
                             "; use CAST(… AS " + type_name(to) + ")");
  return coerce(std::move(e), to);
}

}  // namespace weir::processor
