#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "processor/expr/text.h"
#include "processor/sinks/jdbc_dialect.h"
#include "processor/sinks/postgres_connection.h"
#include "processor/sinks/postgres_values.h"
#include "processor/sql/options/jdbc_url.h"

namespace weir::processor {
namespace {

/// Rows go as one JSON parameter, in which each is an array of two objects. The server reads the members of the first
/// as the types of their columns. The second has the texts of the values that need a cast (postgres_values.h).
class PostgresDialect final : public JdbcDialect {
 public:
  PostgresDialect(const TargetSetup& setup, DatabaseConnection::Settings settings, PostgresParameters parameters)
      : JdbcDialect("PostgreSQL", setup),
        timeout_(setup.timeout),
        reads_(settings.reads),
        values_(job_, parameters),
        server_(std::move(settings)) {
    for (const RecordField& field : setup.table.value_fields()) types_[field.name] = field.column->type;
  }

  DatabaseConnection& server() override { return server_; }
  std::string quoted(std::string_view name) const override { return enclosed(name, '"'); }
  std::string text_literal(std::string_view text) const override { return "E" + escaped(text, "\\000"); }

  /// For each transaction, because a pool of connections may be in between.
  std::string reading_settings() const override {
    return fmt::format(
        "SET LOCAL TimeZone = 'UTC'; SET LOCAL DateStyle = ISO; SET LOCAL bytea_output = hex; SET LOCAL "
        "extra_float_digits = 3; SET LOCAL lock_timeout = 3000; SET LOCAL statement_timeout = {}; {}",
        timeout_.count(), is_query_ ? "SET LOCAL transaction_read_only = on; " : "");
  }
  std::string selected(const Column& column, Type type) const override {
    return type.is_collection() || type.kind == TypeKind::row ? "to_json(" + quoted(column.name) + ")"
                                                              : quoted(column.name);
  }
  Clock clock(const Column& column, Type /*type*/, bool /*writes*/) const override {
    return column.type.starts_with("timestamp with time zone") ? Clock(nullptr) : std::nullopt;
  }

  /// IF NOT EXISTS alone needs the right to create tables, even if this one exists.
  Status create_outputs_table() override {
    TRY_ASSIGN(const std::string found, relation(kOutputsTable));
    if (!found.empty()) return {};
    TRY(server_.run(fmt::format(
        "CREATE TABLE IF NOT EXISTS {} (output text PRIMARY KEY, epoch bigint NOT NULL, last_rows jsonb NOT NULL)",
        kOutputsTable)));
    return {};
  }
  const char* unless_known() const override { return "ON CONFLICT DO NOTHING"; }

  Status add(std::string& list, const TypedRow& row, bool /*deletes*/) override {
    list += list.empty() ? "[[{" : ",[{";
    std::string texts = "},{";
    for (const TypedValue& v : row.values()) {
      const Column& column = columns_.at(v.name);
      const bool is_cast = casts_.contains(v.name);
      std::string& out = is_cast ? texts : list;
      if (out.back() != '{') out += ',';
      append_json_string(out, column.name);
      out += ':';
      if (v.is_null())
        out += "null";
      else if (is_cast)
        PostgresValues::append_text(out, v);
      else
        values_.append_json(out, v, column);
      if (!is_cast && warning_.empty()) warning_ = PostgresValues::warning_about(v, column);
    }
    list += texts;
    list += "}]";
    return {};
  }
  std::string warning() const override { return warning_; }

  Status write(const std::string& list, bool deletes) override {
    return server_.run_with(deletes ? delete_statement() : insert_statement(), list + "]");
  }

  bool refuses_all(const Error& refusal) override {
    if (!server_.begin()) return false;
    const bool all = write("[", false).code() == ErrorCode::invalid_record || names_missing_column(refusal.detail);
    server_.roll_back();
    return all;
  }

 private:
  using Rows = DatabaseConnection::Rows;

  std::string bytes_literal(const std::string& hex) const override { return text_literal("\\x" + hex); }

  /// The table's name for statements; "" if there is no such table.
  Result<std::string> relation(const std::string& name) {
    TRY_ASSIGN(const Rows found,
               server_.run("SELECT to_regclass(" + text_literal(name) + ")", {.rows = 1, .columns = 1}));
    return found.cells.at(0).at(0);
  }

  /// Finds the table by its exact name, or else as Flink does, which puts no quotes around it. So it may be whatever
  /// can follow FROM.
  Status find_table() override {
    const size_t dot = table_name_.find('.');
    const std::string exact = dot == std::string::npos
                                  ? quoted(table_name_)
                                  : quoted(table_name_.substr(0, dot)) + "." + quoted(table_name_.substr(dot + 1));
    TRY_ASSIGN(std::string table, relation(exact));
    is_query_ = table.empty() && !is_name(table_name_);
    if (is_query_) return find_query();
    if (table.empty()) {
      TRY_ASSIGN(table, relation(table_name_));
    }
    if (table.empty()) {
      return Error(ErrorCode::invalid_config, system,
                   "relation \"" + table_name_ + "\" does not exist; create it, or correct 'table-name'");
    }
    table_ = table;
    TRY(find_columns(
        "SELECT attname, atttypid FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped AND attrelid = " +
        text_literal(table) + "::regclass"));
    casts_.clear();
    for (const auto& [name, type] : types_) {
      TRY_ASSIGN(Column column, find_column(name));
      column.is_key = std::ranges::count(key_names_, name) > 0;
      if (std::string cast = values_.cast_from(type, column); !cast.empty()) casts_[name] = std::move(cast);
    }
    return {};
  }

  static bool is_name(const std::string& text) {
    static const std::string kPart = R"(\s*(?:(?:"[^"]*")+|[^\s"(),.;]+)\s*)";
    static const RE2 kName(kPart + "(?:\\." + kPart + ")*", RE2::Latin1);
    return RE2::FullMatch(text, kName);
  }

  /// Without `;` it stays one statement, which reading_settings() keeps from writing.
  Status find_query() {
    const auto refusal = [&](const std::string& why) {
      return Error(ErrorCode::invalid_config, system, "'table-name' is not the name of a table, " + why);
    };
    if (!reads_) return refusal("and a subquery can only be read; name a table or a view");
    if (table_name_.find(';') != std::string::npos)
      return refusal("and a subquery cannot contain `;`; write chr(59), or create a view");
    table_ = "(SELECT * FROM " + table_name_ + "\n) AS found";  // the line may end with a comment
    const auto fields = server_.fields_of(reading_settings() + "SELECT * FROM " + table_ + " LIMIT 0");
    if (fields.code() == ErrorCode::invalid_config)
      return refusal("nor a valid subquery such as (SELECT …) AS t: " + fields.error().detail);
    if (!fields) return fields.error();
    std::vector<std::string> rows;
    for (const auto& [name, type] : *fields) rows.push_back(fmt::format("({}, {}::oid)", text_literal(name), type));
    return rows.empty() ? Status() : find_columns(fmt::format("VALUES {}", fmt::join(rows, ", ")));
  }

  /// `query` gives their names and the oids of their types. A domain counts as the type that it is based on.
  Status find_columns(const std::string& query) {
    TRY_ASSIGN(const Rows found,
               server_.run("WITH RECURSIVE c(name, id) AS ((" + query +
                               ") UNION ALL SELECT name, typbasetype FROM c JOIN pg_type t ON t.oid = id WHERE "
                               "typbasetype <> 0) SELECT name, format_type(id, NULL) FROM c JOIN pg_type t ON t.oid = "
                               "id WHERE typbasetype = 0",
                           {.columns = 2}));
    for (const auto& column : found.cells) found_[column.at(0)] = {column.at(0), column.at(1)};
    return {};
  }

  /// Whether an error is about a column that needs a value, which neither the script, a default nor a trigger gives.
  bool names_missing_column(const std::string& error) {
    const Result<Rows> required = server_.run(
        "SELECT attname FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid WHERE "
        "attnum > 0 AND attnotnull AND NOT atthasdef AND attidentity = '' AND typdefault IS NULL AND NOT EXISTS "
        "(SELECT FROM pg_trigger WHERE tgrelid = attrelid AND NOT tgisinternal) AND attrelid = " +
            text_literal(table_) + "::regclass",
        {.columns = 1});
    return required && std::ranges::any_of(required->cells, [&](const auto& row) {
             return error.find(row[0]) != std::string::npos &&
                    std::ranges::none_of(columns_, [&](const auto& column) { return column.second.name == row[0]; });
           });
  }

  /// The rows of `$1`. A member that is missing keeps the NULL of the first argument, which no domain checks.
  std::string given_rows() const {
    return fmt::format(
        "jsonb_array_elements($1) AS e(pair), jsonb_populate_record(ROW((NULL::{0}).*)::{0}, e.pair->0) AS given",
        table_);
  }

  /// The value of a column of the script in given_rows().
  std::string given_value(const std::string& name) const {
    const auto cast = casts_.find(name);
    if (cast == casts_.end()) return "given." + quoted(column(name).name);
    return fmt::format("(e.pair->1->>{})::{}", text_literal(column(name).name), cast->second);
  }

  std::string insert_statement() const {
    std::vector<std::string> names, values, keys, updates;
    for (const std::string& declared : names_) {
      const Column& column = columns_.at(declared);
      const std::string& name = names.emplace_back(quoted(column.name));
      values.push_back(given_value(declared));
      column.is_key ? keys.push_back(name) : updates.push_back(name + " = EXCLUDED." + name);
    }
    std::string out = fmt::format("INSERT INTO {} ({}) SELECT {} FROM {}", table_, fmt::join(names, ", "),
                                  fmt::join(values, ", "), given_rows());
    if (keys.empty()) return out;
    return out + fmt::format(" ON CONFLICT ({}) DO {}{}", fmt::join(keys, ", "),
                             updates.empty() ? "NOTHING" : "UPDATE SET ", fmt::join(updates, ", "));
  }

  /// A key is cast as the INSERT has cast it, or 2.4 would not find the row that it has become.
  std::string delete_statement() const {
    std::vector<std::string> same;
    same.reserve(key_names_.size());
    for (const std::string& name : key_names_)
      same.push_back(fmt::format("old.{} = {}{}", quoted(column(name).name), given_value(name),
                                 casts_.contains(name) ? "::" + column(name).type : ""));
    return fmt::format("DELETE FROM {} AS old USING {} WHERE {}", table_, given_rows(), fmt::join(same, " AND "));
  }

  const std::chrono::milliseconds timeout_;
  const bool reads_;
  const PostgresValues values_;
  PostgresConnection server_;
  std::map<std::string, Type> types_;         // Holds the types of the script's columns.
  std::map<std::string, std::string> casts_;  // by the same names; see PostgresValues::cast_from()
  bool is_query_ = false;
  std::string warning_;
};

}  // namespace

MadeDialect make_postgres_dialect(const TargetSetup& setup, DatabaseConnection::Settings settings) {
  const PostgresParameters parameters = postgres_parameters(settings.url);
  if (parameters.read_only && !settings.reads)
    return Error(ErrorCode::invalid_config, "PostgreSQL", "'url' has readOnly=true; remove it to write to the table");
  const auto is_text = [](const RecordField& f) { return f.column->type.is_text(); };
  settings.utf8 = !setup.job.released || std::ranges::none_of(setup.table.key_fields(), is_text);
  return std::unique_ptr<JdbcDialect>(std::make_unique<PostgresDialect>(setup, std::move(settings), parameters));
}

}  // namespace weir::processor
