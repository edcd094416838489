#include "processor/sinks/cassandra/statements.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "processor/sinks/cassandra/values.h"

namespace weir::processor::cassandra {
namespace {

constexpr size_t kCqlRowBytesMax = 15 << 20;  // Cassandra's default limit for a frame is 16 MiB

Error tables_differ(std::string why) { return {ErrorCode::invalid_config, kSystem, std::move(why)}; }

std::string cql_name(std::string_view name) {
  std::string out = "\"";
  for (const char c : name) out.append(c == '"' ? 2 : 1, c);
  return out + '"';
}

/// What the name of a keyspace or table may stand for, in the order of preference.
std::vector<std::string> spellings_of(const std::string& name) {
  if (name.size() > 2 && name.front() == '"' && name.back() == '"') return {name.substr(1, name.size() - 2)};
  return {name, ascii_lower(name)};
}

}  // namespace

Statements::Statements(const TargetSetup& setup, uint16_t consistency)
    : table_(setup.table), zone_(setup.job.zone), consistency_(consistency) {}

Status Statements::prepare(Connection& node) {
  TRY(describe(node));
  if (std::ranges::count(columns_, "counter", &Column::type) > 0)
    return tables_differ(name_ +
                         " has counters, which would count a row twice after a failure; sum in the job, and "
                         "write to a table with bigint columns");
  TRY(find_columns(upsert_));
  TRY(find_columns(deletion_));
  TRY(check_key());
  TRY(prepare(node, upsert_,
              fmt::format("INSERT INTO {} ({}) VALUES ({})", name_, joined(upsert_.columns, "", ", "),
                          fmt::join(std::string(upsert_.columns.size(), '?'), ", "))));
  const std::string deletes = "DELETE FROM " + name_ + " WHERE ";
  if (!deletion_.fields.empty()) TRY(prepare(node, deletion_, deletes + joined(deletion_.columns, " = ?", " AND ")));
  // This deletes nothing, but meets the errors that every row would: of permissions, and of the consistency.
  TRY_ASSIGN(const Prepared trial, node.prepare(deletes + joined(key_columns(), " IN ()", " AND "), 0));
  TRY(node.ask(trial.execute(consistency_)));
  return {};
}

Status Statements::describe(Connection& node) {
  constexpr const char*
      kColumns = "SELECT column_name, kind, type FROM system_schema.columns WHERE keyspace_name = ? AND table_name = ?";
  const std::string &given_keyspace = table_.outside->option("keyspace"), &given = table_.outside->option("table-name");
  column_names_.clear();
  columns_.clear();
  for (const std::string& keyspace : spellings_of(given_keyspace)) {
    for (const std::string& table : spellings_of(given)) {
      TRY_ASSIGN(const Response found, node.ask(Request::query(kColumns, {keyspace, table})));
      for (const std::vector<std::string>& row : found.rows) {
        if (row.size() != 3) return unexpected_response();
        column_names_.push_back(row[0]);
        columns_.push_back({cql_name(row[0]), row[2], row[1] == "partition_key" || row[1] == "clustering"});
      }
      keyspace_ = cql_name(keyspace);
      name_ = keyspace_ + "." + cql_name(table);
      if (!columns_.empty()) return {};
    }
  }
  return tables_differ(fmt::format("table {}.{} does not exist; create it, or correct 'keyspace' and 'table-name'",
                                   given_keyspace, given));
}

Status Statements::find_columns(Statement& statement) const {
  statement.columns.clear();
  for (const RecordField& field : statement.fields) {
    const std::optional<size_t> found = find_name(column_names_, field.name);
    if (!found)
      return tables_differ(fmt::format("{} has no column `{}`; add it, or correct the script", name_, field.name));
    statement.columns.push_back(*found);
  }
  return {};
}

/// With a longer key than Cassandra's, rows would replace and delete each other; with a shorter one, old versions of a
/// row would stay.
Status Statements::check_key() const {
  const std::vector<size_t> key = key_columns();
  const std::string has = fmt::format("the primary key of {} has the columns {}; ", name_, joined(key, "", ", "));
  if (std::ranges::any_of(key, [&](size_t c) { return std::ranges::count(upsert_.columns, c) == 0; }))
    return tables_differ(has + "give the script's table all of them");
  if (!deletion_.columns.empty() && !std::ranges::is_permutation(key, deletion_.columns))
    return tables_differ(has + "give the script's PRIMARY KEY the same ones");
  return {};
}

Status Statements::prepare(Connection& node, Statement& statement, const std::string& text) const {
  TRY_ASSIGN(statement.prepared, node.prepare(text, statement.fields.size()));
  for (size_t f = 0; f < statement.fields.size(); ++f) {
    const RecordField& field = statement.fields[f];
    const CqlType& to = statement.prepared.variables[f];
    if (converts(*field.column, to)) continue;
    return tables_differ(fmt::format("column `{}` is {} in the script and {} in {}; change one of them{}", field.name,
                                     type_name(field.column->type), columns_[statement.columns[f]].type, name_,
                                     to.parts.empty() ? "" : ", so that all elements and fields match"));
  }
  return {};
}

std::string Statements::joined(const std::vector<size_t>& columns, const char* suffix, const char* separator) const {
  std::string out;
  for (const size_t c : columns) out += (out.empty() ? "" : separator) + columns_[c].quoted + suffix;
  return out;
}

std::vector<size_t> Statements::key_columns() const {
  std::vector<size_t> out;
  for (size_t c = 0; c < columns_.size(); ++c)
    if (columns_[c].in_key) out.push_back(c);
  return out;
}

bool Statements::writes_lists() const {
  return std::ranges::any_of(upsert_.columns, [this](size_t c) { return columns_[c].type.starts_with("list<"); });
}

Result<Request> Statements::request(std::string_view row, bool deletes, int64_t timestamp_us) {
  Statement& statement = deletes ? deletion_ : upsert_;
  TRY(statement.row.read(row));
  std::string values;
  values.reserve(row.size() + statement.fields.size() * sizeof(int32_t));
  for (size_t f = 0; f < statement.fields.size(); ++f) {
    const TypedValue& value = statement.row.values()[f];
    const Status put = put_value(values, value, *statement.fields[f].column, statement.prepared.variables[f],
                                 zone_.get());
    if (put) continue;
    return Error(put.code(), kSystem,
                 fmt::format("column `{}` is {} in Cassandra, and {}", value.name, columns_[statement.columns[f]].type,
                             put.error().detail));
  }
  if (values.size() > kCqlRowBytesMax) return Error(ErrorCode::invalid_record, kSystem, "a row has more than 15 MiB");
  return statement.prepared.execute(consistency_, values, timestamp_us);
}

void Statements::make_readable(OutputRow& row) {
  upsert_.row.make_json(row.value);
  if (row.key) deletion_.row.make_json(*row.key);
}

}  // namespace weir::processor::cassandra
