#include <algorithm>
#include <cmath>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "processor/expr/text.h"
#include "processor/sinks/jdbc_dialect.h"
#include "processor/sinks/mysql_connection.h"

namespace weir::processor {
namespace {

/// The session's time zone that 'url' asks for; "" if it keeps the server's. Most servers know no names of zones, so a
/// zone whose offset never changes is given by that offset.
Result<std::string> mysql_session_zone(const MysqlAddress& address, const TimeZone* of_job) {
  if (!address.sets_session_zone || address.zone_name == "SERVER") return std::string();
  const std::unique_ptr<TimeZone> named = TimeZone::compile(address.zone_name);
  const TimeZone* zone = address.zone_name.empty() ? of_job : named.get();
  constexpr int64_t kStepMs = int64_t{90} * 86'400'000, kSteps = 280;  // from 1970 to 2039
  const int64_t offset_ms = zone ? zone->to_local(0) : 0;
  bool is_fixed = zone || address.zone_name.empty();
  for (int64_t at = 0; zone && is_fixed && at < kSteps * kStepMs; at += kStepMs)
    is_fixed = zone->to_local(at) - at == offset_ms;
  const int64_t minutes = std::abs(offset_ms) / 60'000;
  if (is_fixed) return fmt::format("{}{:02}:{:02}", offset_ms < 0 ? '-' : '+', minutes / 60, minutes % 60);
  if (named) return address.zone_name;
  return Error(ErrorCode::invalid_config, "MySQL",
               "forceConnectionTimeZoneToSession in 'url' needs connectionTimeZone, such as Europe/Berlin");
}

/// MySQL and MariaDB. Values go as literals. As with the JDBC driver, the session has the server's time zone by
/// default.
class MysqlDialect final : public JdbcDialect {
 public:
  MysqlDialect(const TargetSetup& setup, DatabaseConnection::Settings settings, const MysqlAddress& address,
               const std::string& zone)
      : JdbcDialect("MySQL", setup),
        address_(address),
        server_(std::move(settings), address, zone.empty() ? "" : escaped(zone, "")) {
    std::string name = table_name_;
    if (name.starts_with('`')) std::erase(name, '`');
    const size_t dot = name.find('.');
    database_ = dot == std::string::npos ? address.database : name.substr(0, dot);
    name_ = name.substr(dot + 1);
  }

  DatabaseConnection& server() override { return server_; }
  std::string quoted(std::string_view name) const override { return enclosed(name, '`'); }
  std::string text_literal(std::string_view text) const override { return escaped(text, "\\0"); }

  int64_t rows_max() const override { return address_.rows_max; }
  std::string selected(const Column& column, Type type) const override {
    std::string value = quoted(column.name);
    if (column.type.starts_with("bit(") && type.kind != TypeKind::bytes) return value + " + 0";
    if (type.kind == TypeKind::date && holds_years(column)) return "MAKEDATE(" + value + ", 1)";
    if (address_.pads_chars && type.is_text() && column.type.starts_with("char("))
      return fmt::format("RPAD({}, {}, ' ')", value,
                         parse_int(column.type.substr(5, column.type.find(')') - 5)).value_or(0));
    if (type.is_instant() && holds_instants(column))  // its local time may occur twice
      return "TIMESTAMP '1970-01-01 00:00:00' + INTERVAL NULLIF(UNIX_TIMESTAMP(" + value + "), 0) SECOND";
    if (address_.zero_dates_are_null && (holds_instants(column) || column.type.starts_with("date")))
      value = fmt::format("IF({0} + 0 = 0, NULL, {0})", value);
    return value;
  }

  /// The driver converts every TIMESTAMP that it writes to its serverTimezone, but by default reads a DATETIME as it
  /// is.
  Clock clock(const Column& column, Type type, bool writes) const override {
    const TimeZone* zone = address_.zone.get();
    if (type.is_instant()) return holds_instants(column) ? nullptr : zone ? zone : job_.zone.get();
    const bool converts = holds_instants(column) ||
                          (address_.converts_datetimes && column.type.starts_with("datetime"));
    return zone && (writes || converts) ? Clock(zone) : std::nullopt;
  }

  /// IF NOT EXISTS alone needs the right to create tables, even if this one exists.
  Status create_outputs_table() override {
    if (server_.run(fmt::format("SELECT 1 FROM {} LIMIT 0", kOutputsTable))) return {};
    TRY(
        server_.run(fmt::format("CREATE TABLE IF NOT EXISTS {} (output VARBINARY(255) PRIMARY KEY, epoch BIGINT NOT "
                                "NULL, last_rows MEDIUMTEXT NOT NULL) ENGINE = InnoDB",
                                kOutputsTable)));
    return {};
  }
  const char* unless_known() const override { return "ON DUPLICATE KEY UPDATE epoch = epoch"; }

  Status check_writable() override {
    TRY_ASSIGN(const auto engine,
               server_.run(fmt::format("SELECT transactions FROM information_schema.tables JOIN information_schema."
                                       "engines USING (engine) WHERE table_schema = {} AND table_name = {}",
                                       text_literal(database_), text_literal(name_)),
                           {.columns = 1}));
    if (engine.cells.empty()) return {};  // a view
    if (!key_names_.empty()) return check_key();
    if (engine.cells[0].at(0) == "YES") return {};
    return Error(
        ErrorCode::invalid_config, system,
        fmt::format("{0} has no transactions, so rows could be doubled; ALTER TABLE {0} ENGINE = InnoDB", table_));
  }

  Status add(std::string& list, const TypedRow& row, bool deletes) override {
    if (!list.empty()) list += deletes ? " OR " : ",";
    if (deletes) {
      list += has_key(row, true);
      return Status();
    }
    for (const TypedValue& v : row.values()) {
      if (!v.is_null() && v.type().is_float() && !std::isfinite(v.vector.reals[0]))
        return Error(ErrorCode::invalid_record, system, "column `" + v.name + "` cannot hold " + v.text());
      (list += &v == row.values().data() ? '(' : ',') += literal(v, true);
    }
    list += ')';
    return {};
  }

  Status write(const std::string& list, bool deletes) override {
    std::vector<std::string> names, updates;
    for (const std::string& name : names_) {
      names.push_back(quoted(column(name).name));
      if (!key_names_.empty()) updates.push_back(fmt::format("{0} = VALUES({0})", names.back()));
    }
    TRY(server_.run(deletes
                        ? fmt::format("DELETE FROM {} WHERE {}", table_, list)
                        : fmt::format("INSERT INTO {} ({}) VALUES {}{}{}", table_, fmt::join(names, ", "), list,
                                      updates.empty() ? "" : " ON DUPLICATE KEY UPDATE ", fmt::join(updates, ", "))));
    return {};
  }

 private:
  static bool holds_instants(const Column& column) { return column.type.starts_with("timestamp"); }
  static bool holds_years(const Column& column) { return column.type.starts_with("year"); }

  Status find_table() override {
    table_ = quoted(database_) + "." + quoted(name_);
    const auto columns = server_.run("SHOW COLUMNS FROM " + table_, {.columns = 2});
    if (columns.code() == ErrorCode::invalid_config && trim_blanks(table_name_).starts_with('('))
      return Error(ErrorCode::invalid_config, system,
                   "as in Flink, 'table-name' cannot be a subquery with this database; create a view, and name it");
    if (!columns) return columns.error();
    for (const auto& row : columns->cells) found_[ascii_lower(row.at(0))] = {row.at(0), row.at(1)};
    return {};
  }

  /// Without such a key, the server would add each change as another row.
  Status check_key() {
    TRY(server_.run("SET sql_mode = CONCAT(@@sql_mode, ',NO_AUTO_VALUE_ON_ZERO')"));  // 0 is a key like any other
    TRY_ASSIGN(const auto parts, server_.run("SHOW INDEX FROM " + table_, {.columns = 5}));
    std::map<std::string, std::set<std::string>> unique;  // the columns of each index
    for (const auto& part : parts.cells)
      if (part.at(1) == "0") unique[part.at(2)].insert(quoted(part.at(4)));
    std::set<std::string> key;
    for (const std::string& name : key_names_) key.insert(quoted(column(name).name));
    if (std::ranges::any_of(unique, [&](const auto& index) { return index.second == key; })) return {};
    return Error(ErrorCode::invalid_config, system,
                 fmt::format("{0} lacks the script's PRIMARY KEY, so rows would not replace each other; ALTER TABLE "
                             "{0} ADD UNIQUE ({1})",
                             table_, fmt::join(key, ", ")));
  }

  std::string bytes_literal(const std::string& hex) const override { return "X'" + hex + "'"; }
  std::string time_literal(const std::string& text, const Column& column, Type type) const override {
    // A YEAR is read as its first day. The server refuses to store any other day.
    if (type.kind == TypeKind::date && holds_years(column) && text.ends_with("-01-01"))
      return text_literal(text.substr(0, text.size() - 6));
    const bool fractions = type.kind == TypeKind::time ? address_.time_fractions : address_.timestamp_fractions;
    const std::string time = text_literal(fractions ? text : text.substr(0, text.find('.')));
    return type.is_instant() && holds_instants(column) ? "CONVERT_TZ(" + time + ", '+00:00', @@time_zone)" : time;
  }

  const MysqlAddress address_;
  MysqlConnection server_;
  std::string database_, name_;
};

}  // namespace

MadeDialect make_mysql_dialect(const TargetSetup& setup, DatabaseConnection::Settings settings) {
  TRY_ASSIGN(const MysqlAddress address, mysql_address(settings.url));
  TRY_ASSIGN(const std::string zone, mysql_session_zone(address, setup.job.zone.get()));
  return std::unique_ptr<JdbcDialect>(std::make_unique<MysqlDialect>(setup, std::move(settings), address, zone));
}

}  // namespace weir::processor
