#include "processor/expr/collection.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "base/text/hex.h"
#include "base/util/long_step.h"
#include "processor/expr/date_time.h"
#include "processor/expr/decimal.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"

namespace weir::processor {

namespace {

/// Takes the next value from the front of `rest`.
std::string_view take_value(std::string_view& rest) {
  size_t n = 0;
  int depth = 0;
  do {
    char c = rest[n];
    if (c == '"') {
      for (++n; rest[n] != '"'; ++n) n += rest[n] == '\\';
      ++n;
    } else if (c == '{' || c == '[') {
      ++depth, ++n;
    } else if (c == '}' || c == ']') {
      --depth, ++n;
    } else if (c == ',' || c == ':') {
      ++n;
    } else {
      n = std::min(rest.find_first_of(",]}", n), rest.size());
    }
  } while (depth > 0);
  std::string_view value = rest.substr(0, n);
  rest.remove_prefix(n);
  return value;
}

/// Undoes append_json_string().
std::string unquoted(std::string_view token) {
  static constexpr std::string_view kNames = "\"\\bfnrt", kMeanings = "\"\\\b\f\n\r\t";
  std::string out;
  for (size_t i = 1; i + 1 < token.size(); ++i) {
    if (token[i] != '\\') {
      out += token[i];
    } else if (char c = token[++i]; c == 'u') {  // a control character: \u00XX
      out += hex_byte(token.substr(i + 3)).value_or('?');
      i += 4;
    } else {
      out += kMeanings[kNames.find(c)];
    }
  }
  return out;
}

}  // namespace

bool Elements::next() {
  stop_if_overdue();
  const bool map = !rest_.empty() && (rest_[0] == '{' || !key_.empty());
  if (rest_.size() < 2 || rest_[1] == ']' || rest_[1] == '}') return false;
  rest_.remove_prefix(1);
  if (map) {
    key_ = take_value(rest_);
    rest_.remove_prefix(1);
  }
  value_ = take_value(rest_);
  return true;
}

std::optional<std::string_view> array_element(std::string_view array, int64_t position) {
  Elements elements(array);
  for (int64_t i = 1; elements.next(); ++i)
    if (i == position) return elements.value();
  return std::nullopt;
}

std::optional<std::string_view> map_value(std::string_view map, std::string_view key) {
  std::string wanted;
  append_json_string(wanted, key);
  for (Elements elements(map); elements.next();)
    if (elements.key() == wanted) return elements.value();
  return std::nullopt;
}

void store_element(std::string_view json, Vector& out, size_t row, Arena& arena) {
  out.null[row] = json == "null";
  if (out.null[row]) return;
  const bool quoted = json[0] == '"';
  const std::string_view inner = quoted ? json.substr(1, json.size() - 2) : json;
  std::optional<int64_t> whole;
  switch (out.type.kind) {
    case TypeKind::string:
      out.strings[row] = arena.copy(quoted ? unquoted(json) : json);
      return;
    case TypeKind::array:
    case TypeKind::map:
      out.strings[row] = arena.copy(json);
      return;
    case TypeKind::bytes: {
      std::string bytes;
      decode_base64(inner, bytes);
      out.strings[row] = arena.copy(bytes);
      return;
    }
    case TypeKind::decimal: {
      std::optional<Int128> v;
      out.null[row] = !parse_decimal(inner, out.type, v) || !v;
      if (v) out.strings[row] = store_decimal(*v, arena);
      return;
    }
    case TypeKind::float_:
    case TypeKind::double_:
      out.reals[row] = parse_double(inner).value_or(0);
      return;
    case TypeKind::boolean:
      out.ints[row] = json == "true";
      return;
    case TypeKind::row:
      out.ints[row] = 0;
      return;
    case TypeKind::timestamp:
    case TypeKind::timestamp_ltz:
      whole = parse_timestamp(inner, out.type.kind == TypeKind::timestamp ? TimeLayout::sql : TimeLayout::sql_utc);
      break;
    case TypeKind::fine_timestamp:
    case TypeKind::fine_timestamp_ltz: {
      int64_t nanos = 0;
      whole = parse_timestamp(inner, out.type.is_instant() ? TimeLayout::sql_utc : TimeLayout::sql, &nanos);
      out.strings[row] = store_decimal(nanos_of({whole.value_or(0), nanos}), arena);
      return;
    }
    case TypeKind::date:
      whole = parse_date(inner, false);
      break;
    case TypeKind::time:
      whole = parse_time(inner, false);
      break;
    default:
      whole = parse_int(json);
  }
  out.ints[row] = whole.value_or(0);
}

}  // namespace weir::processor
