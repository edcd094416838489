// Casts from and to DATE, TIME, DECIMAL, BYTES and a TIMESTAMP with nanoseconds, arithmetic of the latter and of
// DECIMAL, and elements of ARRAY and MAP.
#include "base/text/time_zone.h"
#include "processor/expr/collection.h"
#include "processor/expr/date_time.h"
#include "processor/expr/decimal.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/node.h"
#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"

namespace weir::processor {

namespace {

/// Stores a DECIMAL; one with too many digits is null.
void put(Vector& out, size_t i, std::optional<Int128> v, EvalContext& context) {
  out.null[i] = !v;
  if (v) out.strings[i] = store_decimal(*v, context.arena);
}

bool to_decimal(const Vector& in, size_t i, Vector& out, EvalContext& context) {
  std::optional<Int128> v;
  if (in.type.is_decimal()) {
    v = rescale(load_decimal(in.strings[i]), in.type.scale, out.type);
  } else if (in.type.is_text()) {
    if (!parse_decimal(trim_blanks(in.strings[i]), out.type, v)) return false;
  } else if (in.type.is_float()) {
    std::string text;
    append_double(text, in.reals[i]);
    if (!parse_decimal(text, out.type, v)) return false;  // NaN and the infinities
  } else {
    v = rescale(in.ints[i], 0, out.type);
  }
  put(out, i, v, context);
  return true;
}

void from_decimal(const Vector& in, size_t i, Vector& out, EvalContext& context) {
  Int128 v = load_decimal(in.strings[i]);
  if (out.type.is_text()) {
    std::string text;
    append_decimal(text, v, in.type.scale);
    out.strings[i] = context.arena.copy(text);
  } else if (out.type.is_float()) {
    double d = decimal_to_double(v, in.type);
    out.reals[i] = out.type.kind == TypeKind::float_ ? static_cast<double>(static_cast<float>(d)) : d;
  } else if (out.type.is_boolean()) {
    out.ints[i] = v != 0;
  } else {
    for (int s = in.type.scale; s > 0; --s) v /= 10;
    out.ints[i] = wrap_to(out.type.kind, static_cast<int64_t>(v));
  }
}

/// Casts a time or text of which `in` or `out` has nanoseconds.
bool convert_fine(const Vector& in, size_t i, Vector& out, EvalContext& context) {
  const Type from = in.type, to = out.type;
  FineTime t;
  if (from.is_text()) {
    auto millis = parse_timestamp(in.strings[i], TimeLayout::cast, &t.nanos);
    if (!millis) return false;
    t.millis = *millis;
  } else if (from.is_fine_timestamp()) {
    t = load_fine_time(in.strings[i]);
  } else {
    t.millis = from.kind == TypeKind::date ? in.ints[i] * kDayMillis : in.ints[i];
  }
  if (context.zone && from.is_instant() != to.is_instant())
    t.millis = from.is_instant() ? context.zone->to_local(t.millis) : context.zone->to_utc(t.millis);
  if (to.is_fine_timestamp()) {
    out.strings[i] = store_decimal(nanos_of(truncate(t, to.precision)), context.arena);
  } else if (to.is_text()) {
    std::string text;
    append_fine_time(text, t, ' ', from.precision);
    out.strings[i] = context.arena.copy(text);
  } else if (to.kind == TypeKind::date) {
    out.ints[i] = day_of(t.millis);
  } else {
    out.ints[i] = truncate_millis(to.kind == TypeKind::time ? time_of_day(t.millis) : t.millis, to.precision);
  }
  return true;
}

bool convert(const Vector& in, size_t i, Vector& out, EvalContext& context) {
  TypeKind from = in.type.kind, to = out.type.kind;
  if (to == TypeKind::decimal) return to_decimal(in, i, out, context);
  if (from == TypeKind::decimal) return from_decimal(in, i, out, context), true;
  if (in.type.is_fine_timestamp() || out.type.is_fine_timestamp()) return convert_fine(in, i, out, context);
  if (in.type.is_string() && out.type.is_string()) return out.strings[i] = in.strings[i], true;
  if (in.type.is_text()) {
    std::string_view text = trim_blanks(in.strings[i]);
    auto v = to == TypeKind::date ? cast_to_date(text) : cast_to_time(text);
    if (v) out.ints[i] = to == TypeKind::time ? truncate_millis(*v, out.type.precision) : *v;
    return v.has_value();
  }
  if (out.type.is_text()) {
    std::string text;
    if (from == TypeKind::date)
      append_date(text, in.ints[i]);
    else
      append_time(text, in.ints[i]);
    if (from == TypeKind::time && in.type.precision > 0 && in.ints[i] % 1000 == 0) text += ".0";
    out.strings[i] = context.arena.copy(text);
    return true;
  }
  const TimeZone* zone = context.zone;
  int64_t v = in.ints[i];
  if (zone && from == TypeKind::timestamp_ltz) v = zone->to_local(v);
  if (to == TypeKind::date) {
    v = in.type.is_timestamp() ? day_of(v) : v;
  } else if (to == TypeKind::time) {
    v = truncate_millis(time_of_day(v), out.type.precision);
  } else if (from == TypeKind::date) {
    v *= kDayMillis;
    if (zone && to == TypeKind::timestamp_ltz) v = zone->to_utc(v);
  }
  out.ints[i] = v;
  return true;
}

}  // namespace

void eval_exact_cast(Evaluator::Node& n, const Vector& in, Selection rows, EvalContext& context) {
  Vector& out = n.out;
  rows.each([&](size_t i) {
    out.null[i] = in.null[i];
    if (in.null[i] || convert(in, i, out, context)) return;
    out.null[i] = 1;
    if (n.expr->op == Op::try_cast) return;
    std::string text;
    if (in.type.is_text())
      text = in.strings[i].substr(0, 60);
    else if (in.type.is_float())
      append_double(text, in.reals[i]);
    context.fail(i, "cannot cast '" + text + "' to " + type_name(out.type) + " (TRY_CAST gives NULL instead)");
  });
}

void eval_decimal(Evaluator::Node& n, const Vector& a, const Vector& b, Selection rows, EvalContext& context) {
  Op op = n.expr->op;
  char sign = op == Op::add ? '+' : op == Op::sub ? '-' : op == Op::mul ? '*' : op == Op::div ? '/' : '%';
  rows.each([&](size_t i) {
    n.out.null[i] = a.null[i] | b.null[i];
    if (n.out.null[i]) return;
    Int128 x = load_decimal(a.strings[i]), y = load_decimal(b.strings[i]);
    if (y == 0 && (sign == '/' || sign == '%')) {
      n.out.null[i] = 1;
      return context.fail(i, "division by zero");
    }
    put(n.out, i, decimal_compute(sign, x, a.type.scale, y, b.type.scale, n.out.type), context);
  });
}

void eval_fine_shift(Evaluator::Node& n, const Vector& time, const Vector& by, Selection rows, EvalContext& context) {
  const Int128 unit = n.expr->op == Op::add ? kNanosPerMilli : -kNanosPerMilli;
  rows.each([&](size_t i) {
    n.out.null[i] = time.null[i] | by.null[i];
    if (!n.out.null[i])
      n.out.strings[i] = store_decimal(load_decimal(time.strings[i]) + by.ints[i] * unit, context.arena);
  });
}

void eval_item(Evaluator::Node& n, const Vector& in, const Vector& key, Selection rows, EvalContext& context) {
  rows.each([&](size_t i) {
    n.out.null[i] = 1;
    if (in.null[i] || key.null[i]) return;
    auto json = in.type.kind == TypeKind::array ? array_element(in.strings[i], key.ints[i])
                                                : map_value(in.strings[i], key.strings[i]);
    if (json) store_element(*json, n.out, i, context.arena);
  });
}

}  // namespace weir::processor
