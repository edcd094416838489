#include <dlfcn.h>
#include <libpq-fe.h>

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "processor/expr/flat_json.h"
#include "processor/sinks/target.h"
#include "processor/sql/passwords.h"

namespace weir::processor {
namespace {

/// The functions of libpq that are needed here. It is loaded when the first job writes to PostgreSQL, since it brings
/// twenty more libraries, which every other start would wait for.
struct Libpq {
  /// Null if the library is missing.
  static const Libpq* get() {
    static const Libpq kLibrary;
    return kLibrary.complete ? &kLibrary : nullptr;
  }

  void* library = ::dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL);
  bool complete = library != nullptr;
  template <class Function>
  Function load(const char* name) {
    void* found = complete ? ::dlsym(library, name) : nullptr;
    complete = found != nullptr;
    return reinterpret_cast<Function>(found);
  }
#define WEIR_PQ_FUNCTION(name) decltype(&::name) name = load<decltype(&::name)>(#name)
  WEIR_PQ_FUNCTION(PQconnectdbParams);
  WEIR_PQ_FUNCTION(PQconninfoParse);
  WEIR_PQ_FUNCTION(PQconninfoFree);
  WEIR_PQ_FUNCTION(PQstatus);
  WEIR_PQ_FUNCTION(PQerrorMessage);
  WEIR_PQ_FUNCTION(PQfinish);
  WEIR_PQ_FUNCTION(PQexecParams);
  WEIR_PQ_FUNCTION(PQresultStatus);
  WEIR_PQ_FUNCTION(PQresultErrorField);
  WEIR_PQ_FUNCTION(PQntuples);
  WEIR_PQ_FUNCTION(PQgetvalue);
  WEIR_PQ_FUNCTION(PQclear);
  WEIR_PQ_FUNCTION(PQescapeIdentifier);
  WEIR_PQ_FUNCTION(PQfreemem);
  WEIR_PQ_FUNCTION(PQcmdTuples);
  WEIR_PQ_FUNCTION(PQtransactionStatus);
#undef WEIR_PQ_FUNCTION
};

constexpr const char* kOutputsTable = "weir_job_outputs";

/// Rows of a table in PostgreSQL. The last rows written, and the epoch of their writer, lie in a table beside it and
/// change in the same transaction.
class PostgresTarget final : public Target {
 public:
  PostgresTarget(const Table& table, std::string password, FileAccess access)
      : access_(std::move(access)),
        url_(table.outside->option("url")),
        table_name_(table.outside->option("table-name")),
        user_(table.outside->option("username")),
        password_(std::move(password)),
        keys_(table.key_columns) {
    for (const RecordField& f : table.value_fields()) columns_.push_back(f.name);
  }
  ~PostgresTarget() override { disconnect(); }

  Result<LastRows> take_over(const TargetWriter& writer) override {
    writer_ = writer;
    TRY(connect());
    const std::string create = fmt::format(
        "CREATE TABLE IF NOT EXISTS {} (output text PRIMARY KEY, epoch bigint NOT NULL, last_rows jsonb NOT NULL)",
        kOutputsTable);
    // The first attempt fails if somebody else creates the table at the same time.
    if (!run(create)) TRY(run(create));
    // Of two hosts, the newer one wins, whichever comes first.
    TRY_ASSIGN(const Rows found,
               run(fmt::format("INSERT INTO {0} AS known VALUES ($1, $2, '{{}}') ON CONFLICT (output) DO UPDATE SET "
                               "epoch = EXCLUDED.epoch, last_rows = CASE WHEN {1} AND known.epoch < EXCLUDED.epoch "
                               "THEN '{{}}' ELSE known.last_rows END "
                               "WHERE known.epoch <= EXCLUDED.epoch RETURNING last_rows",
                               kOutputsTable, writer.updating ? "true" : "false"),
                   {writer.output, std::to_string(writer.epoch)}));
    if (found.text.empty()) return fenced();
    TRY_ASSIGN(const std::vector<JsonField> lanes, parse_flat_json(found.text[0]));
    LastRows out;
    for (const JsonField& f : lanes) out[number(f.name)] = number(f.text);
    return out;
  }

  Status write(std::span<const OutputRow> rows) override {
    Status written = write_in_transaction(rows);
    if (!written && pq_ && connection_ && pq_->PQtransactionStatus(connection_) != PQTRANS_IDLE) (void)run("ROLLBACK");
    return written;
  }

 private:
  struct Rows {
    std::vector<std::string> text;  // first column
    int64_t changed = 0;
  };

  static int64_t number(const std::string& text) {
    int64_t out = 0;
    std::from_chars(text.data(), text.data() + text.size(), out);
    return out;
  }
  static Error fenced() { return {ErrorCode::invalid_producer_epoch, "PostgreSQL", "another node writes these rows"}; }

  /// libpq's parameters can name files, which are subject to the same rule as 'password-file'. Returns the path of
  /// the client's key; "" if the URL names none.
  Result<std::string> check_files(const std::string& database) const {
    const bool has_parameters = database.find('=') != std::string::npos || database.starts_with("postgresql://") ||
                                database.starts_with("postgres://");
    if (!has_parameters) return std::string();
    char* message = nullptr;
    const std::unique_ptr<PQconninfoOption, decltype(pq_->PQconninfoFree)> parameters(
        pq_->PQconninfoParse(database.c_str(), &message), pq_->PQconninfoFree);
    if (!parameters) {
      // The message quotes the part that is wrong, which may be the password.
      const std::string why = message && hide_url_passwords(database) == database ? ": " + trimmed(message) : "";
      pq_->PQfreemem(message);
      return Error(ErrorCode::invalid_argument, "PostgreSQL",
                   "'url' does not have the form jdbc:postgresql://HOST:PORT/DATABASE" + why);
    }
    std::string key;
    for (const PQconninfoOption* p = parameters.get(); p->keyword && !access_.any_secret; ++p) {
      const std::string name = p->keyword;
      if (!p->val || !*p->val) continue;
      if (name == "passfile" || name == "service" || name == "sslkeylogfile")
        return Error(ErrorCode::invalid_config, "PostgreSQL",
                     "`" + name + "` in 'url' would use a file of the node; remove it, and give the password with " +
                         "'password-file'");
      if (name == "sslkey") {
        TRY_ASSIGN(key, access_.secret_path(name, p->val));
      }
    }
    return key;
  }

  Status connect() {
    disconnect();
    pq_ = Libpq::get();
    if (!pq_) return Error(ErrorCode::unsupported, "PostgreSQL", "libpq.so.5 is missing on this node: install libpq5");
    std::vector<const char*> names, values;
    auto set = [&](const char* name, const std::string& value) {
      if (value.empty()) return;
      names.push_back(name);
      values.push_back(value.c_str());
    };
    const std::string database = url_.starts_with("jdbc:") ? url_.substr(5) : url_;
    TRY_ASSIGN(const std::string key, check_files(database));
    // Later values replace earlier ones. Without any password, libpq would send the node's own, from ~/.pgpass or
    // PGPASSWORD, to a server that the job chooses.
    static const std::string kNoPassword = "none";
    if (!access_.any_secret) set("password", kNoPassword);
    set("dbname", database);
    set("sslkey", key);
    set("user", user_);
    set("password", password_);
    static const std::string kName = "weir", kTimeout = "5", kLost = "10000";
    set("application_name", kName);
    set("connect_timeout", kTimeout);
    set("tcp_user_timeout", kLost);
    names.push_back(nullptr);
    values.push_back(nullptr);
    connection_ = pq_->PQconnectdbParams(names.data(), values.data(), 1);
    if (connection_ && pq_->PQstatus(connection_) == CONNECTION_OK) return {};
    return Error(ErrorCode::connection_failed, "PostgreSQL",
                 connection_ ? hide_url_passwords(trimmed(pq_->PQerrorMessage(connection_))) : "");
  }
  void disconnect() {
    if (connection_) pq_->PQfinish(connection_);
    connection_ = nullptr;
  }

  static std::string trimmed(std::string text) {
    while (!text.empty() && (text.back() == '\n' || text.back() == ' ')) text.pop_back();
    return text;
  }

  std::string quoted(const std::string& name) const {
    char* text = pq_->PQescapeIdentifier(connection_, name.data(), name.size());
    std::string out = text ? text : "\"\"";
    pq_->PQfreemem(text);
    return out;
  }
  /// "SCHEMA.TABLE" is two names.
  std::string quoted_table() const {
    const size_t dot = table_name_.find('.');
    if (dot == std::string::npos) return quoted(table_name_);
    return quoted(table_name_.substr(0, dot)) + "." + quoted(table_name_.substr(dot + 1));
  }

  Result<Rows> run(const std::string& command, const std::vector<std::string>& values = {}) {
    std::vector<const char*> texts;
    for (const std::string& v : values) texts.push_back(v.c_str());
    PGresult* result = pq_->PQexecParams(connection_, command.c_str(), static_cast<int>(texts.size()), nullptr,
                                         texts.data(), nullptr, nullptr, 0);
    const std::unique_ptr<PGresult, decltype(pq_->PQclear)> keep(result, pq_->PQclear);
    const ExecStatusType status = pq_->PQresultStatus(result);
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) return failure(result);
    Rows out;
    for (int r = 0; r < pq_->PQntuples(result); ++r) out.text.emplace_back(pq_->PQgetvalue(result, r, 0));
    out.changed = number(pq_->PQcmdTuples(result));
    return out;
  }

  /// What another attempt may cure: lost connections, a server that stops or is full, and conflicts of transactions.
  Error failure(const PGresult* result) const {
    const char* state = pq_->PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const std::string code = state ? state : "";
    const bool passes = code.empty() || code.starts_with("08") || code.starts_with("40") || code.starts_with("53") ||
                        code.starts_with("55") || code.starts_with("57") || code.starts_with("58");
    // Wrong values, violated constraints, RAISE in a trigger. The rest is about the table, not about a row.
    const bool about_rows = code.starts_with("22") || code.starts_with("23") || code.starts_with("44") ||
                            code.starts_with("54") || code.starts_with("P0");
    return {passes       ? ErrorCode::connection_failed
            : about_rows ? ErrorCode::invalid_record
                         : ErrorCode::invalid_config,
            "PostgreSQL", trimmed(pq_->PQerrorMessage(connection_))};
  }

  Status write_in_transaction(std::span<const OutputRow> rows) {
    std::map<int64_t, int64_t> last;
    for (const OutputRow& r : rows) last[r.lane] = r.sequence;
    std::string lanes;
    for (const auto& [lane, sequence] : last)
      lanes += fmt::format("{}\"{}\":{}", lanes.empty() ? "" : ",", lane, sequence);
    TRY(run("BEGIN"));
    TRY_ASSIGN(const Rows mine,
               run(fmt::format("UPDATE {} SET last_rows = last_rows || $1::jsonb WHERE output = $2 AND epoch = $3",
                               kOutputsTable),
                   {"{" + lanes + "}", writer_.output, std::to_string(writer_.epoch)}));
    if (mine.changed != 1) return fenced();
    TRY(write_rows(rows));
    TRY(run("COMMIT"));
    return {};
  }

  Status write_rows(std::span<const OutputRow> rows) {
    if (keys_.empty()) {
      std::string all;
      for (const OutputRow& r : rows) all.append(all.empty() ? "[" : ",").append(r.value);
      return insert(all + "]");
    }
    // Of several rows with one key, only the last one counts; a statement may not change a row twice.
    std::map<std::string_view, const OutputRow*> latest;
    for (const OutputRow& r : rows) latest[*r.key] = &r;
    std::string changed, deleted;
    for (const auto& [key, row] : latest) {
      std::string& list = row->deletes ? deleted : changed;
      list.append(list.empty() ? "[" : ",").append(row->deletes ? key : std::string_view(row->value));
    }
    if (!deleted.empty()) TRY(erase(deleted + "]"));
    return changed.empty() ? Status() : insert(changed + "]");
  }

  /// The server converts the JSON to the types of its columns.
  Status insert(const std::string& rows) {
    std::string names, updates, keys;
    for (const std::string& c : columns_) {
      const std::string name = quoted(c);
      names.append(names.empty() ? "" : ", ").append(name);
      if (std::find(keys_.begin(), keys_.end(), c) == keys_.end())
        updates.append(updates.empty() ? "" : ", ").append(name + " = EXCLUDED." + name);
    }
    for (const std::string& k : keys_) keys.append(keys.empty() ? "" : ", ").append(quoted(k));
    const std::string table = quoted_table();
    std::string command = fmt::format("INSERT INTO {0} ({1}) SELECT {1} FROM jsonb_populate_recordset(NULL::{0}, $1)",
                                      table, names);
    if (!keys.empty())
      command += " ON CONFLICT (" + keys + ") DO " + (updates.empty() ? "NOTHING" : "UPDATE SET " + updates);
    TRY(run(command, {rows}));
    return {};
  }

  Status erase(const std::string& keys) {
    std::string same;
    for (const std::string& k : keys_) {
      const std::string name = quoted(k);
      same.append(same.empty() ? "" : " AND ").append("old." + name + " = gone." + name);
    }
    const std::string table = quoted_table();
    TRY(run(fmt::format("DELETE FROM {0} AS old USING jsonb_populate_recordset(NULL::{0}, $1) AS gone WHERE {1}", table,
                        same),
            {keys}));
    return {};
  }

  const FileAccess access_;
  const std::string url_, table_name_, user_, password_;
  const std::vector<std::string> keys_;
  std::vector<std::string> columns_;
  const Libpq* pq_ = nullptr;
  PGconn* connection_ = nullptr;
  TargetWriter writer_;
};

}  // namespace

MadeTarget make_postgres_target(const Table& table, const std::string& secret, const FileAccess& access) {
  return std::unique_ptr<Target>(std::make_unique<PostgresTarget>(table, secret, access));
}

}  // namespace weir::processor
