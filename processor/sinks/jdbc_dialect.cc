#include "processor/sinks/jdbc_dialect.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text/ascii.h"
#include "base/text/hex.h"
#include "processor/expr/text.h"
#include "processor/sql/options/jdbc_url.h"

namespace weir::processor {

JdbcDialect::JdbcDialect(const char* name, const TargetSetup& setup)
    : system(name), job_(setup.job), table_name_(setup.option("table-name")), key_names_(setup.table.key_columns) {
  for (const RecordField& field : setup.table.value_fields()) names_.push_back(field.name);
}

Status JdbcDialect::describe() {
  found_.clear();
  TRY(find_table());
  for (const std::string& name : names_) {
    TRY_ASSIGN(columns_[name], find_column(name));
    columns_[name].is_key = std::ranges::count(key_names_, name) > 0;
  }
  return {};
}

Result<JdbcDialect::Column> JdbcDialect::find_column(const std::string& name) const {
  const auto found = found_.find(found_.contains(name) ? name : ascii_lower(name));
  if (found != found_.end()) return found->second;
  return Error(ErrorCode::invalid_config, system,
               fmt::format("column \"{}\" of relation {} does not exist; add it, or correct the script", name, table_));
}

std::string JdbcDialect::has_key(const TypedRow& key, bool writes) const {
  std::string out;
  for (const TypedValue& v : key.values())
    out += (out.empty() ? "" : " AND ") + quoted(column(v.name).name) + " = " + literal(v, writes);
  return out;
}

std::string JdbcDialect::literal(const TypedValue& value, bool writes) const {
  if (value.is_null()) return "NULL";
  const Column& to = column(value.name);
  const Type type = value.type();
  const Vector& v = value.vector;
  if (type.kind == TypeKind::bytes) return bytes_literal(hex_text(v.strings[0]));
  if (type.is_any_timestamp()) return time_literal(time_text(v, clock(to, type, writes)), to, type);
  if (type.kind == TypeKind::date || type.kind == TypeKind::time) return time_literal(value.text(), to, type);
  if (type.is_boolean()) return to.type.starts_with("bit(") ? std::to_string(v.ints[0]) : v.ints[0] ? "'1'" : "'0'";
  static const RE2 kExactType(R"(^((tiny|small|medium|big)?int(eger)?|decimal|numeric)\b)");
  static const RE2 kNumber(R"(\s*[-+]?\d{1,80}(\.\d{0,80})?([eE][-+]?\d{1,2})?\s*)");
  // In quotes, PostgreSQL would find no integer for '5.0', and MySQL would find 0 for 'abc'.
  if (!writes && (type.is_text() || type.is_float()) && RE2::PartialMatch(to.type, kExactType))
    return RE2::FullMatch(value.text(), kNumber) ? value.text() : "NULL";
  if (!type.is_integer() && !type.is_decimal()) return text_literal(value.text());
  std::string number;
  append_json_value(number, v, 0, {.plain_decimals = true});
  // Text that is compared with a number is converted to one, row by row.
  return to.type.find("char") != std::string::npos || to.type.ends_with("text") ? text_literal(number) : number;
}

std::string JdbcDialect::time_text(const Vector& value, Clock clock) const {
  FineTime time = value.type.is_timestamp() ? FineTime{truncate_millis(value.ints[0], value.type.precision), 0}
                                            : load_fine_time(value.strings[0]);
  if (clock && job_.zone && !value.type.is_instant()) time.millis = job_.zone->to_utc(time.millis);
  if (clock && *clock) time.millis = (*clock)->to_local(time.millis);
  std::string out;
  append_fine_time(out, time, ' ');
  return out;
}

std::string JdbcDialect::enclosed(std::string_view text, char quote) {
  std::string out(1, quote);
  for (const char c : text) out.append(c == quote ? 2 : 1, c);
  return out + quote;
}

std::string JdbcDialect::escaped(std::string_view text, const char* nul) {
  std::string out = "'";
  for (const char c : text) c == '\0' ? out += nul : out.append(c == '\'' || c == '\\' ? 2 : 1, c);
  return out + '\'';
}

MadeDialect make_jdbc_dialect(const TargetSetup& setup, bool reads) {
  const std::string& url = setup.option("url");
  return (is_mysql_url(url) ? make_mysql_dialect : make_postgres_dialect)(
      setup, {url, setup.option("username"), setup.secret, setup.access, setup.timeout, reads});
}

}  // namespace weir::processor
