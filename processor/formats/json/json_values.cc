#include "processor/formats/json/json_values.h"

#include <algorithm>
#include <cmath>

#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "processor/expr/date_time.h"
#include "processor/expr/decimal.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"
#include "processor/formats/json/nested_elements.h"

namespace weir::processor {

namespace {

/// Boolean.parseBoolean.
bool parse_boolean_text(std::string_view s) {
  s = trim_blanks(s);
  if (s.size() != 4) return false;
  for (size_t i = 0; i < 4; ++i)
    if ((s[i] | 32) != "true"[i]) return false;
  return true;
}

/// For a number within the range of BIGINT that has more digits than a double.
int64_t large_whole_part(std::string_view number) {
  std::optional<Int128> scaled;
  parse_decimal(number, {TypeKind::decimal, kDecimalDigitsMax, 18}, scaled);
  return static_cast<int64_t>(std::clamp<Int128>(scaled.value_or(0) / 1'000'000'000'000'000'000, INT64_MIN, INT64_MAX));
}

bool store_decimal_text(std::string_view text, Vector& out, size_t row, Arena& arena) {
  std::optional<Int128> v;
  if (!parse_decimal(text, out.type, v)) return false;
  out.null[row] = !v;
  if (v) out.strings[row] = store_decimal(*v, arena);
  return true;
}

}  // namespace

JsonValues::JsonValues(const JsonFormat& format) : format_(format) {}
JsonValues::~JsonValues() = default;

void JsonValues::set_element(const Vector& column, const TableColumn& element) {
  nested_[&column] = std::make_unique<NestedElements>(format_, element);
}

bool JsonValues::store_number(std::string_view token, bool real, Vector& out, size_t row) {
  TypeKind kind = out.type.kind;
  if (out.type.is_integer() && real) {
    if (kind != TypeKind::integer && kind != TypeKind::bigint) return false;  // Byte.parseByte("5.9")
    auto v = parse_double(token);
    double low = kind == TypeKind::integer ? INT32_MIN : -9223372036854775808.0;
    double high = kind == TypeKind::integer ? INT32_MAX : 9223372036854775808.0;
    if (!v || *v < low || *v > high || (format_.exact_types && (*v != std::trunc(*v) || std::abs(*v) >= 0x1p53)))
      return false;
    out.ints[row] = std::abs(*v) < 0x1p52 ? saturating_int(*v) : large_whole_part(token);
  } else if (out.type.is_integer()) {
    auto v = parse_int(token);
    if (!v || wrap_to(kind, *v) != *v) return false;
    out.ints[row] = *v;
  } else if (out.type.is_float()) {
    auto v = parse_double(token);
    if (!v) return false;
    out.reals[row] = kind == TypeKind::float_ ? static_cast<double>(static_cast<float>(*v)) : *v;
  } else if (out.type.is_text()) {
    out.strings[row] = token;
  } else if (out.type.is_boolean()) {
    if (format_.exact_types) return false;
    out.ints[row] = 0;  // Boolean.parseBoolean("1")
  } else {
    return kind == TypeKind::decimal && store_decimal_text(token, out, row, arena_);
  }
  out.null[row] = 0;
  return true;
}

bool JsonValues::store_boolean(bool value, Vector& out, size_t row) {
  if (out.type.is_boolean())
    out.ints[row] = value;
  else if (out.type.is_text())
    out.strings[row] = value ? "true" : "false";
  else
    return false;
  out.null[row] = 0;
  return true;
}

std::optional<int64_t> JsonValues::timestamp_of(std::string_view text, Type type, int64_t* finer) const {
  const bool sql = format_.timestamps == TimestampFormat::sql;
  if (!type.is_instant()) return parse_timestamp(text, sql ? TimeLayout::sql : TimeLayout::iso, finer);
  const std::optional<int64_t> usual = parse_timestamp(text, sql ? TimeLayout::sql_utc : TimeLayout::iso_utc, finer);
  return usual ? usual : parse_instant(text, finer);
}

bool JsonValues::store_string(std::string_view s, Vector& out, size_t row) {
  std::optional<int64_t> v;
  switch (out.type.kind) {
    case TypeKind::string:
      out.strings[row] = s;
      out.null[row] = 0;
      return true;
    case TypeKind::tinyint:
    case TypeKind::smallint:
    case TypeKind::integer:
    case TypeKind::bigint:
      v = parse_int(trim_blanks(s));
      if (v && wrap_to(out.type.kind, *v) != *v) return false;
      break;
    case TypeKind::float_:
    case TypeKind::double_: {
      const std::string_view text = trim_blanks(s);
      auto real = parse_double(text);
      if (!real || (format_.exact_types && !is_digit(text.back()))) return false;  // such as NaN, or 5d
      out.reals[row] = out.type.kind == TypeKind::float_ ? static_cast<double>(static_cast<float>(*real)) : *real;
      out.null[row] = 0;
      return true;
    }
    case TypeKind::boolean:
      if (!format_.exact_types) v = parse_boolean_text(s);
      break;
    case TypeKind::timestamp:
    case TypeKind::timestamp_ltz:
      v = timestamp_of(s, out.type);
      if (v) v = truncate_millis(*v, out.type.precision);
      break;
    case TypeKind::fine_timestamp:
    case TypeKind::fine_timestamp_ltz: {
      int64_t nanos = 0;
      v = timestamp_of(s, out.type, &nanos);
      if (!v) return false;
      out.strings[row] = store_decimal(nanos_of(truncate({*v, nanos}, out.type.precision)), arena_);
      out.null[row] = 0;
      return true;
    }
    case TypeKind::date:
      v = parse_date(s, false);
      break;
    case TypeKind::time:
      v = parse_time(s, false);
      if (v) v = truncate_millis(*v, out.type.precision);
      break;
    case TypeKind::decimal:
      return store_decimal_text(trim_blanks(s), out, row, arena_);
    case TypeKind::bytes: {
      std::string bytes;
      if (!decode_base64(s, bytes)) return false;
      out.strings[row] = arena_.copy(bytes);
      out.null[row] = 0;
      return true;
    }
    default:
      return false;
  }
  if (!v) return false;
  out.ints[row] = *v;
  out.null[row] = 0;
  return true;
}

bool JsonValues::store_collection(const JsonReader::Value& value, Vector& out, size_t row) {
  bool map = out.type.kind == TypeKind::map;
  if (value.kind != (map ? JsonReader::Kind::object : JsonReader::Kind::array)) return false;
  JsonReader in(value.text);
  auto nested = nested_.find(&out);
  Vector element(out.type.element_type(), 1);
  std::string text, name;
  JsonReader::Value one;
  in.accept(map ? '{' : '[');
  char close = map ? '}' : ']';
  text += map ? '{' : '[';
  while (!in.accept(close)) {
    if (in.accept(',')) text += ',';
    if (map) {
      in.name(name);
      append_json_string(text, name);
      text += ':';
    }
    in.value(one, numbers_for(out.type.element_type()));
    if (nested != nested_.end()) {
      const bool structure = one.kind == JsonReader::Kind::object || one.kind == JsonReader::Kind::array;
      if (nested->second->append(text, structure || one.kind == JsonReader::Kind::null ? one.text : "0")) continue;
      met_wide_number = nested->second->met_wide_number();
      if (!format_.ignore_parse_errors) return false;
      text += "null";
      continue;
    }
    if (!store(one, element, 0)) {
      if (!format_.ignore_parse_errors) return false;
      element.null[0] = 1;
    }
    if (element.null[0])
      text += "null";
    else
      append_json_value(text, element, 0, {});
  }
  text += close;
  out.strings[row] = arena_.copy(text);
  out.null[row] = 0;
  return true;
}

bool JsonValues::store(const JsonReader::Value& value, Vector& out, size_t row) {
  using Kind = JsonReader::Kind;
  if (value.kind == Kind::null) {
    out.null[row] = 1;
    return true;
  }
  if (out.type.kind == TypeKind::array || out.type.kind == TypeKind::map) return store_collection(value, out, row);
  switch (value.kind) {
    case Kind::boolean:
      return store_boolean(value.text == "true", out, row);
    case Kind::integer:
    case Kind::real:
      if (store_number(arena_.copy(value.text), value.kind == Kind::real, out, row)) return true;
      met_wide_number = out.type.is_integer();
      return false;
    case Kind::string:
      if (store_string(arena_.copy(value.text), out, row)) return true;
      met_wide_number = out.type.is_integer() && quoted_number(value.text).has_value();
      return false;
    default:
      return out.type.is_text() && store_string(arena_.copy(value.text), out, row);
  }
}

std::string_view time_zone_hint(std::string_view text, Type column) {
  if (!column.is_any_timestamp()) return {};
  if (!column.is_instant()) return parse_instant(text) ? "; declare a time with an offset as TIMESTAMP_LTZ" : "";
  return parse_instant(std::string(text) + 'Z') ? "; declare a time without an offset as TIMESTAMP" : "";
}

void append_json_value(std::string& out, const Vector& v, size_t row, const JsonStyle& style) {
  auto quoted = [&](auto&& append) {
    out += '"';
    append();
    out += '"';
  };
  switch (v.type.kind) {
    case TypeKind::boolean:
      out += v.ints[row] ? "true" : "false";
      break;
    case TypeKind::string:
      append_json_string(out, v.strings[row]);
      break;
    case TypeKind::float_:
    case TypeKind::double_: {
      double d = v.reals[row];
      auto number = [&] {
        if (v.type.kind == TypeKind::float_)
          append_float(out, static_cast<float>(d));
        else
          append_double(out, d);
      };
      if (std::isfinite(d))
        number();
      else
        quoted(number);  // Jackson: "NaN"
      break;
    }
    case TypeKind::timestamp:
    case TypeKind::timestamp_ltz:
      quoted([&] {
        append_timestamp(out, truncate_millis(v.ints[row], v.type.precision), style.separator);
        if (v.type.kind == TypeKind::timestamp_ltz) out += 'Z';
      });
      break;
    case TypeKind::fine_timestamp:
    case TypeKind::fine_timestamp_ltz:
      quoted([&] {
        append_fine_time(out, load_fine_time(v.strings[row]), style.separator);
        if (v.type.is_instant()) out += 'Z';
      });
      break;
    case TypeKind::date:
      quoted([&] { append_date(out, v.ints[row]); });
      break;
    case TypeKind::time:
      quoted([&] { append_time(out, v.ints[row]); });
      break;
    case TypeKind::decimal:
      (style.plain_decimals ? append_decimal : append_short_decimal)(out, load_decimal(v.strings[row]), v.type.scale);
      break;
    case TypeKind::bytes:
      quoted([&] { append_base64(out, v.strings[row]); });
      break;
    case TypeKind::array:
    case TypeKind::map:
      out += v.strings[row];
      break;
    default:
      append_int(out, v.ints[row]);
      break;
  }
}

}  // namespace weir::processor
