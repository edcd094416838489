#include "processor/sinks/postgres_values.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text/hex.h"
#include "processor/expr/collection.h"
#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"

namespace weir::processor {
namespace {

constexpr std::string_view kTimestampTz = "timestamp with time zone", kTimeTz = "time with time zone";

bool is_json_column(const JdbcDialect::Column& column) { return column.type == "json" || column.type == "jsonb"; }

/// The time of a text such as "2024-01-01 10:00", to the minute; empty if it has a zone, or another form.
std::optional<int64_t> zoneless_minute(std::string_view text) {
  static const RE2 kZoneless(R"(\s*(\d{4}-\d\d?-\d\d?)(?:[ T](\d\d?:\d\d?)(?::\d\d?(?:\.\d*)?)?)?\s*)");
  std::string day, minute;
  if (!RE2::FullMatch({text.data(), text.size()}, kZoneless, &day, &minute)) return std::nullopt;
  return parse_timestamp(minute.empty() ? day : day + " " + minute + ":00", TimeLayout::cast);
}

}  // namespace

/// The JDBC driver sends numbers with their own types, and the server's assignment casts convert them.
std::string PostgresValues::cast_from(Type type, const Column& column) const {
  const std::string& to = column.type;
  if (type.is_text()) return parameters_.parses_strings && is_json_column(column) && !column.is_key ? to : "";
  if (!type.is_float() && !type.is_decimal()) return {};
  const bool is_real = type.kind == TypeKind::float_ && !parameters_.floats_as_doubles;
  std::string from = type.is_decimal() ? "numeric" : is_real ? "real" : "double precision";
  if (to == "smallint" || to == "integer" || to == "bigint") return from;
  const bool has_cast = to == "real" || to == "double precision" || to == "numeric" || to == "text" ||
                        to == "character varying" || to == "character" || (to == "money" && type.is_decimal());
  return has_cast && to != from && !column.is_key ? from : "";
}

void PostgresValues::append_text(std::string& out, const TypedValue& value) {
  if (value.type().is_text()) return value.append_json(out);
  std::string number;
  append_json_value(number, value.vector, 0, {.plain_decimals = true});
  out += number.starts_with('"') ? number : '"' + number + '"';
}

void PostgresValues::append_json(std::string& out, const TypedValue& value, const Column& column) const {
  const bool keeps_form = column.is_key && (job_.released || !value.type().is_any_timestamp());
  if (const auto local_ms = keeps_form ? std::nullopt : local_millis(value.vector, column.type))
    append_with_offset(out, value.vector, *local_ms);
  else if ((job_.released && column.is_key) || !append_converted(out, value.vector, column.type))
    value.append_json(out);
}

std::string PostgresValues::warning_about(const TypedValue& value, const Column& column) {
  if (value.is_null() || !value.type().is_text() || !is_json_column(column)) return {};
  const std::string_view text = trim_blanks(value.vector.strings[0]);
  if (!text.starts_with('{') && !text.starts_with('[')) return {};
  if (JsonReader in(text); !in.skip_value() || !in.at_end()) return {};
  return "column `" + value.name +
         "` stores the text of a JSON object or array as one JSON string; add stringtype=unspecified to 'url' to store "
         "the object";
}

/// Appends a value whose JSON the server would take for something else. False for all others.
bool PostgresValues::append_converted(std::string& out, const Vector& v, std::string_view to) const {
  if (v.type.kind == TypeKind::bytes && to == "bytea") {
    out += R"("\\x)" + hex_text(v.strings[0]) + '"';
  } else if (v.type.is_float() && v.reals[0] == 0 && std::signbit(v.reals[0]) &&
             (to == "double precision" || to == "real")) {
    out += R"("-0")";  // a number of jsonb has no negative zero
  } else if (v.type.is_decimal() && to == "numeric") {
    append_json_value(out, v, 0, {.plain_decimals = true});
  } else if (v.type.kind == TypeKind::array && (to == "bytea[]" || to == "timestamp with time zone[]")) {
    const std::string_view of_each = to.substr(0, to.size() - 2);
    Vector element(v.type.element_type(), 1);
    Arena arena;
    out += '[';
    for (Elements each(v.strings[0]); each.next();) {
      if (out.back() != '[') out += ',';
      store_element(each.value(), element, 0, arena);
      if (const auto local_ms = element.null[0] ? std::nullopt : local_millis(element, of_each))
        append_with_offset(out, element, *local_ms);
      else if (element.null[0] || !append_converted(out, element, of_each))
        out += each.value();
    }
    out += ']';
  } else {
    return false;
  }
  return true;
}

/// The time of a value without a zone, if the column needs one. The server would use its own zone, and not the job's.
std::optional<int64_t> PostgresValues::local_millis(const Vector& v, std::string_view to) const {
  if (to != kTimestampTz && to != kTimeTz) return std::nullopt;
  if (v.type.is_any_timestamp() && !v.type.is_instant())
    return v.type.is_timestamp() ? v.ints[0] : load_fine_time(v.strings[0]).millis;
  if (v.type.kind == TypeKind::date) return v.ints[0] * 86'400'000;
  if (v.type.kind == TypeKind::time) return v.ints[0];
  return v.type.is_text() && parameters_.parses_strings ? zoneless_minute(v.strings[0]) : std::nullopt;
}

void PostgresValues::append_with_offset(std::string& out, const Vector& v, int64_t local_ms) const {
  const int64_t offset_s = job_.zone ? (local_ms - job_.zone->to_utc(local_ms)) / 1000 : 0, size = std::abs(offset_s);
  append_json_value(out, v, 0, {});
  out.pop_back();  // the closing quote
  out += fmt::format(" {}{:02}:{:02}:{:02}\"", offset_s < 0 ? '-' : '+', size / 3600, size / 60 % 60, size % 60);
}

}  // namespace weir::processor
