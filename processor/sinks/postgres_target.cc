#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "processor/expr/collection.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/formats/typed_row.h"
#include "processor/sinks/postgres_connection.h"
#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

constexpr const char* kOutputsTable = "weir_job_outputs";

std::string postgres_quoted(std::string_view name) {
  std::string out = "\"";
  for (const char c : name) out.append(c == '"' ? 2 : 1, c);
  return out + '"';
}

/// What a name without quotes stands for.
std::string postgres_folded(std::string name) {
  for (char& c : name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return name;
}

/// Rows of a table in PostgreSQL. The last rows written, and the epoch of their writer, lie in a table beside it and
/// change in the same transaction.
///
/// Rows go as one JSON parameter, which the server converts to the types of its columns. In the keys of a released job,
/// text, bytes and times keep the form that its release gave them, or its rows would no longer replace the old ones.
class PostgresTarget final : public Target {
 public:
  explicit PostgresTarget(const TargetSetup& setup)
      : job_(setup.job),
        table_name_(setup.option("table-name")),
        key_(setup.table.key_fields()),
        value_(setup.table.value_fields()),
        server_({setup.option("url"), setup.option("username"), setup.secret, setup.access, setup.timeout,
                 !job_.released ||
                     std::ranges::none_of(key_.values(), [](const TypedValue& v) { return v.type().is_text(); })}) {}

  Result<LastRows> take_over(const TargetWriter& writer) override {
    writer_ = writer;
    table_.clear();
    TRY(server_.open(writer.stop));
    // The first attempt fails if somebody else creates the table at the same time.
    if (!create_outputs_table()) TRY(create_outputs_table());
    TRY(server_.begin());
    // Of two hosts, the newer one wins, whichever comes first.
    TRY_ASSIGN(
        const Rows mine,
        server_.run(fmt::format("INSERT INTO {0} AS known VALUES ($1, $2, '{{}}') ON CONFLICT (output) DO UPDATE "
                                "SET epoch = EXCLUDED.epoch, last_rows = CASE WHEN {1} AND known.epoch < "
                                "EXCLUDED.epoch THEN '{{}}' ELSE known.last_rows END "
                                "WHERE known.epoch <= EXCLUDED.epoch",
                                kOutputsTable, writer.updating),
                    {writer.output, std::to_string(writer.epoch)}));
    TRY_ASSIGN(const Rows lanes,
               server_.run(fmt::format("SELECT key, value FROM {}, jsonb_each_text(last_rows) WHERE output = $1",
                                       kOutputsTable),
                           {writer.output}));
    TRY(server_.run("COMMIT"));
    if (mine.changed != 1) return fenced();
    LastRows out;
    for (const auto& lane : lanes.cells) out[parse_int(lane[0]).value_or(0)] = parse_int(lane[1]).value_or(0);
    return out;
  }

  Status write(std::span<const OutputRow> rows) override {
    Status written = write_in_transaction(rows);
    if (!written) server_.roll_back();
    return written;
  }

  bool refuses_all(const Error& refusal) override {
    if (table_.empty()) return true;  // it was describe() that failed
    if (!server_.begin()) return false;
    const bool all = server_.run(insert_statement(), {"[]"}).code() == ErrorCode::invalid_record ||
                     names_missing_column(refusal.detail);
    server_.roll_back();
    return all;
  }

  void make_readable(OutputRow& row) override {
    value_.make_json(row.value);
    if (row.key) key_.make_json(*row.key);
  }

 private:
  using Rows = PostgresConnection::Rows;
  /// A column on the server.
  struct Column {
    std::string name, type;
    bool is_key = false;
  };

  static Error fenced() { return {ErrorCode::invalid_producer_epoch, "PostgreSQL", "another node writes these rows"}; }

  /// The table's name for statements; "" if there is no such table.
  Result<std::string> find_table(const std::string& name) {
    TRY_ASSIGN(const Rows found, server_.run("SELECT to_regclass($1)", {name}));
    return found.cells.at(0).at(0);
  }

  /// IF NOT EXISTS alone needs the right to create tables, even if this one exists.
  Status create_outputs_table() {
    TRY_ASSIGN(const std::string found, find_table(kOutputsTable));
    if (!found.empty()) return {};
    TRY(server_.run(fmt::format(
        "CREATE TABLE IF NOT EXISTS {} (output text PRIMARY KEY, epoch bigint NOT NULL, last_rows jsonb NOT NULL)",
        kOutputsTable)));
    return {};
  }

  /// Looks up the table and its columns: by their exact names, or else as Flink does, which puts no quotes around them.
  Status describe() {
    const size_t dot = table_name_.find('.');
    const std::string exact = dot == std::string::npos ? postgres_quoted(table_name_)
                                                       : postgres_quoted(table_name_.substr(0, dot)) + "." +
                                                             postgres_quoted(table_name_.substr(dot + 1));
    TRY_ASSIGN(std::string table, find_table(exact));
    if (table.empty()) {
      TRY_ASSIGN(table, find_table(table_name_));
    }
    if (table.empty()) {
      return Error(ErrorCode::invalid_config, "PostgreSQL",
                   "relation \"" + table_name_ + "\" does not exist; create it, or correct 'table-name'");
    }
    TRY_ASSIGN(const Rows found,
               server_.run("SELECT attname, format_type(coalesce(nullif(typbasetype, 0), atttypid), NULL) FROM "
                           "pg_attribute JOIN pg_type ON pg_type.oid = atttypid WHERE attrelid = $1::regclass AND "
                           "attnum > 0 AND NOT attisdropped",
                           {table}));
    std::map<std::string, std::string> types;
    for (const auto& column : found.cells) types[column[0]] = column[1];
    for (const TypedValue& v : value_.values()) {
      const auto column = types.find(types.contains(v.name) ? v.name : postgres_folded(v.name));
      if (column == types.end()) {
        return Error(
            ErrorCode::invalid_config, "PostgreSQL",
            fmt::format("column \"{}\" of relation {} does not exist; add it, or correct the script", v.name, table));
      }
      columns_[v.name] = {column->first, column->second,
                          std::ranges::count(key_.values(), v.name, &TypedValue::name) > 0};
    }
    table_ = table;
    return {};
  }

  /// Whether an error is about a column that needs a value, which neither the script, a default nor a trigger gives.
  bool names_missing_column(const std::string& error) {
    const Result<Rows> required = server_.run(
        "SELECT attname FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid WHERE attrelid = $1::regclass AND "
        "attnum > 0 AND attnotnull AND NOT atthasdef AND attidentity = '' AND typdefault IS NULL AND NOT EXISTS "
        "(SELECT FROM pg_trigger WHERE tgrelid = attrelid AND NOT tgisinternal)",
        {table_});
    return required && std::ranges::any_of(required->cells, [&](const auto& row) {
             return error.find(row[0]) != std::string::npos &&
                    std::ranges::none_of(columns_, [&](const auto& column) { return column.second.name == row[0]; });
           });
  }

  Status write_in_transaction(std::span<const OutputRow> rows) {
    std::map<int64_t, int64_t> last;
    for (const OutputRow& r : rows) last[r.lane] = r.sequence;
    std::string lanes;
    for (const auto& [lane, sequence] : last)
      lanes += fmt::format("{}\"{}\":{}", lanes.empty() ? "" : ",", lane, sequence);
    TRY(server_.begin());
    if (table_.empty()) TRY(describe());
    TRY_ASSIGN(
        const Rows mine,
        server_.run(fmt::format("UPDATE {} SET last_rows = last_rows || $1::jsonb WHERE output = $2 AND epoch = $3",
                                kOutputsTable),
                    {"{" + lanes + "}", writer_.output, std::to_string(writer_.epoch)}));
    if (mine.changed != 1) return fenced();
    TRY(write_rows(rows));
    TRY(server_.run("COMMIT"));
    return {};
  }

  Status write_rows(std::span<const OutputRow> rows) {
    // Of several rows with one key, only the last one counts; a statement may not change a row twice.
    std::map<std::string_view, const OutputRow*> latest;
    for (const OutputRow& r : rows)
      if (r.key) latest[*r.key] = &r;
    std::string changed, deleted;
    for (const OutputRow& r : rows) {
      if (r.key && latest[*r.key] != &r) continue;
      TypedRow& row = r.deletes ? key_ : value_;
      TRY(row.read(r.deletes ? *r.key : r.value));
      append_row(r.deletes ? deleted : changed, row);
    }
    if (!deleted.empty()) TRY(server_.run(delete_statement(), {deleted + "]"}));
    if (!changed.empty()) TRY(server_.run(insert_statement(), {changed + "]"}));
    return {};
  }

  void append_row(std::string& list, const TypedRow& row) {
    list += list.empty() ? '[' : ',';
    for (const TypedValue& v : row.values()) {
      const Column& column = columns_.at(v.name);
      append_json_string(list += &v == row.values().data() ? '{' : ',', column.name);
      list += ':';
      if (v.is_null() || (job_.released && column.is_key) || !append_converted(list, v.vector, column.type))
        v.append_json(list);
    }
    list += '}';
  }

  /// Appends a value whose JSON the server would take for something else. False for all others.
  bool append_converted(std::string& out, const Vector& v, std::string_view to) const {
    if (v.type.kind == TypeKind::bytes && to == "bytea") {
      out += R"("\\x)";
      for (const unsigned char c : v.strings[0]) out += {"0123456789abcdef"[c >> 4], "0123456789abcdef"[c & 15]};
      out += '"';
    } else if (v.type.is_any_timestamp() && !v.type.is_instant() && to == "timestamp with time zone") {
      FineTime time = v.type.is_timestamp() ? FineTime{truncate_millis(v.ints[0], v.type.precision), 0}
                                            : load_fine_time(v.strings[0]);
      if (job_.zone) time.millis = job_.zone->to_utc(time.millis);
      append_fine_time(out += '"', time, ' ');
      out += "Z\"";
    } else if (v.type.is_float() && v.reals[0] == 0 && std::signbit(v.reals[0]) &&
               (to == "double precision" || to == "real")) {
      out += R"("-0")";  // a number of jsonb has no negative zero
    } else if (v.type.is_decimal() && to == "numeric") {
      append_json_value(out, v, 0, {.plain_decimals = true});
    } else if (v.type.kind == TypeKind::array && (to == "bytea[]" || to == "timestamp with time zone[]")) {
      Vector element(v.type.element_type(), 1);
      Arena arena;
      out += '[';
      for (Elements each(v.strings[0]); each.next();) {
        if (out.back() != '[') out += ',';
        store_element(each.value(), element, 0, arena);
        if (element.null[0] || !append_converted(out, element, to.substr(0, to.size() - 2))) out += each.value();
      }
      out += ']';
    } else {
      return false;
    }
    return true;
  }

  std::string insert_statement() const {
    std::vector<std::string> names, keys, updates;
    for (const TypedValue& v : value_.values()) {
      const Column& column = columns_.at(v.name);
      const std::string& name = names.emplace_back(postgres_quoted(column.name));
      column.is_key ? keys.push_back(name) : updates.push_back(name + " = EXCLUDED." + name);
    }
    std::string out = fmt::format("INSERT INTO {0} ({1}) SELECT {1} FROM jsonb_populate_recordset(NULL::{0}, $1)",
                                  table_, fmt::to_string(fmt::join(names, ", ")));
    if (keys.empty()) return out;
    return out + fmt::format(" ON CONFLICT ({}) DO {}{}", fmt::join(keys, ", "),
                             updates.empty() ? "NOTHING" : "UPDATE SET ", fmt::join(updates, ", "));
  }

  std::string delete_statement() const {
    std::vector<std::string> same;
    for (const TypedValue& v : key_.values())
      same.push_back(fmt::format("old.{0} = gone.{0}", postgres_quoted(columns_.at(v.name).name)));
    return fmt::format("DELETE FROM {0} AS old USING jsonb_populate_recordset(NULL::{0}, $1) AS gone WHERE {1}", table_,
                       fmt::join(same, " AND "));
  }

  const TargetJob job_;
  const std::string table_name_;
  TypedRow key_, value_;
  PostgresConnection server_;
  TargetWriter writer_;
  std::string table_;                      // as the server names it; "" until describe()
  std::map<std::string, Column> columns_;  // by their names in the script
};

}  // namespace

MadeTarget make_postgres_target(const TargetSetup& setup) {
  return std::unique_ptr<Target>(std::make_unique<PostgresTarget>(setup));
}

}  // namespace weir::processor
