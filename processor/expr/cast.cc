#include "processor/expr/cast.h"

#include <algorithm>

#include "base/text/time_zone.h"
#include "processor/expr/node.h"
#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"

namespace weir::processor {

namespace {

std::string_view shown(std::string_view s) { return s.substr(0, 60); }

/// A whole number, or the integer part of one with a fraction: "5.9" is 5, and ".5" is 0.
std::optional<int64_t> parse_truncated(std::string_view s) {
  size_t dot = s.find('.');
  if (dot == std::string_view::npos) return parse_int(s);
  for (char c : s.substr(dot + 1))
    if (c < '0' || c > '9') return std::nullopt;
  std::string_view whole = s.substr(0, dot);
  if (whole.empty() || whole == "-" || whole == "+") return 0;
  return parse_int(whole);
}

}  // namespace

void append_value(std::string& out, const Vector& in, size_t i) {
  switch (in.type.kind) {
    case TypeKind::boolean:
      out += in.ints[i] ? "TRUE" : "FALSE";
      break;
    case TypeKind::float_:
      append_float(out, static_cast<float>(in.reals[i]));
      break;
    case TypeKind::double_:
      append_double(out, in.reals[i]);
      break;
    case TypeKind::timestamp:
    case TypeKind::timestamp_ltz:
      append_timestamp(out, in.ints[i], ' ', in.type.precision);
      break;
    default:
      append_int(out, in.ints[i]);
      break;
  }
}

bool parse_value(Vector& out, std::string_view text, size_t i) {
  std::string_view s = trim_blanks(text);
  TypeKind kind = out.type.kind;
  if (out.type.is_integer()) {
    auto v = parse_truncated(s);
    if (!v || wrap_to(kind, *v) != *v) return false;
    out.ints[i] = *v;
  } else if (out.type.is_float()) {
    auto v = parse_double(s);
    if (!v) return false;
    out.reals[i] = kind == TypeKind::float_ ? static_cast<double>(static_cast<float>(*v)) : *v;
  } else if (out.type.is_boolean()) {
    std::string u;
    for (char c : s) u += static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
    bool t = u == "true" || u == "t" || u == "yes" || u == "y" || u == "1";
    bool f = u == "false" || u == "f" || u == "no" || u == "n" || u == "0";
    if (!t && !f) return false;
    out.ints[i] = t;
  } else {
    auto v = parse_timestamp(text, TimeLayout::cast);  // blanks around a time are an error
    if (!v) return false;
    out.ints[i] = truncate_millis(*v, out.type.precision);
  }
  return true;
}

void eval_cast(Evaluator::Node& n, const Vector& in, Selection rows, EvalContext& context) {
  Vector& out = n.out;
  bool quiet = n.expr->op == Op::try_cast;
  Type from = in.type, to = out.type;
  if (from.is_collection() && to.is_collection()) return eval_collection_cast(n, in, rows, context);
  if (std::max(from.kind, to.kind) > TypeKind::interval) return eval_exact_cast(n, in, rows, context);
  const TimeZone* zone = context.zone;
  std::string buffer;
  rows.each([&](size_t i) {
    out.null[i] = in.null[i];
    if (in.null[i]) return;
    if (to.is_string()) {
      if (from.is_string()) return void(out.strings[i] = in.strings[i]);
      buffer.clear();
      if (zone && from.kind == TypeKind::timestamp_ltz)
        append_timestamp(buffer, zone->to_local(in.ints[i]), ' ', from.precision);
      else
        append_value(buffer, in, i);
      out.strings[i] = context.arena.copy(buffer);
    } else if (from.is_string()) {
      if (parse_value(out, in.strings[i], i)) {
        if (zone && to.kind == TypeKind::timestamp_ltz) out.ints[i] = zone->to_utc(out.ints[i]);
        return;
      }
      out.null[i] = 1;
      if (!quiet)
        context.fail(i, "cannot cast '" + std::string(shown(in.strings[i])) + "' to " + type_name(to) +
                            " (TRY_CAST gives NULL instead)");
    } else if (to.is_float()) {
      double v = from.is_float() ? in.reals[i] : static_cast<double>(in.ints[i]);
      out.reals[i] = to.kind == TypeKind::float_ ? static_cast<double>(static_cast<float>(v)) : v;
    } else if (from.is_float()) {
      if (to.is_boolean())
        out.ints[i] = in.reals[i] != 0;
      else if (to.kind == TypeKind::bigint)
        out.ints[i] = saturating_int(in.reals[i]);
      else
        out.ints[i] = wrap_to(to.kind, saturating_int(in.reals[i], INT32_MIN, INT32_MAX));
    } else if (to.is_boolean()) {
      out.ints[i] = in.ints[i] != 0;
    } else if (to.is_timestamp()) {
      int64_t time = in.ints[i];
      if (zone && from.kind != to.kind)
        time = to.kind == TypeKind::timestamp ? zone->to_local(time) : zone->to_utc(time);
      out.ints[i] = truncate_millis(time, to.precision);
    } else {
      out.ints[i] = wrap_to(to.kind, in.ints[i]);
    }
  });
}

}  // namespace weir::processor
