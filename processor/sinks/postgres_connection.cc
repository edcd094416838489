#include "processor/sinks/postgres_connection.h"

#include <dlfcn.h>
#include <libpq-fe.h>
#include <poll.h>

#include <memory>

#include <fmt/format.h>
#include <re2/re2.h>

#include "processor/expr/text.h"
#include "processor/sql/outside_options.h"
#include "processor/sql/passwords.h"

namespace weir::processor {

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
#define WEIR_PQ_FUNCTION(name) \
  decltype(&::name) name = load<decltype(&::name)>(#name)  // NOLINT(bugprone-macro-parentheses)
  WEIR_PQ_FUNCTION(PQconnectdbParams);
  WEIR_PQ_FUNCTION(PQconninfoParse);
  WEIR_PQ_FUNCTION(PQconninfoFree);
  WEIR_PQ_FUNCTION(PQstatus);
  WEIR_PQ_FUNCTION(PQerrorMessage);
  WEIR_PQ_FUNCTION(PQfinish);
  WEIR_PQ_FUNCTION(PQreset);
  WEIR_PQ_FUNCTION(PQsetErrorVerbosity);
  WEIR_PQ_FUNCTION(PQsetNoticeProcessor);
  WEIR_PQ_FUNCTION(PQsetnonblocking);
  WEIR_PQ_FUNCTION(PQsendQuery);
  WEIR_PQ_FUNCTION(PQsendQueryParams);
  WEIR_PQ_FUNCTION(PQflush);
  WEIR_PQ_FUNCTION(PQsocket);
  WEIR_PQ_FUNCTION(PQconsumeInput);
  WEIR_PQ_FUNCTION(PQisBusy);
  WEIR_PQ_FUNCTION(PQgetResult);
  WEIR_PQ_FUNCTION(PQnfields);
  WEIR_PQ_FUNCTION(PQresultStatus);
  WEIR_PQ_FUNCTION(PQresultErrorField);
  WEIR_PQ_FUNCTION(PQntuples);
  WEIR_PQ_FUNCTION(PQgetvalue);
  WEIR_PQ_FUNCTION(PQclear);
  WEIR_PQ_FUNCTION(PQfreemem);
  WEIR_PQ_FUNCTION(PQcmdTuples);
  WEIR_PQ_FUNCTION(PQtransactionStatus);
#undef WEIR_PQ_FUNCTION
};

namespace {

constexpr std::chrono::seconds kServerGrace(2);  // the server's own timeout gives the better message
constexpr int kLookForStopMs = 200;

/// Whether the next attempt to connect would fail, too: a refused login, an unknown database or setting, a certificate
/// that is not trusted. `message` has the SQLSTATE of the server's errors; libpq's own have none.
bool is_lasting_connect_error(const std::string& message) {
  static const RE2 kLasting(
      R"(:  (28...|3D000|42...|22023|55P02): |authentication failed|no password supplied|certificate|private key file)"
      R"(|does not support SSL|invalid \w+ value|invalid port number|received invalid response)",
      RE2::Latin1);
  return RE2::PartialMatch(message, kLasting);
}

}  // namespace

/// Later values replace earlier ones.
Result<PostgresConnection::Parameters> PostgresConnection::parameters() const {
  const FileAccess& access = settings_.access;
  TRY_ASSIGN(const std::string database, libpq_url(settings_.url));
  Parameters out{{"application_name", "weir"}};
  // Without any password, libpq would send the node's own, from ~/.pgpass or PGPASSWORD, to a server that the job
  // chooses.
  if (!access.any_secret) out.emplace_back("password", "none");
  out.insert(out.end(), {{"dbname", database},
                         {"user", settings_.user},
                         {"password", settings_.password},
                         {"client_encoding", settings_.utf8 ? "UTF8" : ""},
                         {"connect_timeout", "5"},
                         {"tcp_user_timeout", "10000"}});
  if (database.find('=') == std::string::npos && database.find("://") == std::string::npos) return out;
  char* message = nullptr;
  const std::unique_ptr<PQconninfoOption, decltype(pq_->PQconninfoFree)> given(
      pq_->PQconninfoParse(database.c_str(), &message), pq_->PQconninfoFree);
  if (!given) {
    // The message quotes the part that is wrong, which may be the password.
    const std::string why = message && hide_url_passwords(database) == database
                                ? ": " + std::string(trim_blanks(message))
                                : "";
    pq_->PQfreemem(message);
    return Error(ErrorCode::invalid_argument, "PostgreSQL",
                 "'url' does not have the form jdbc:postgresql://HOST:PORT/DATABASE" + why);
  }
  for (const PQconninfoOption* p = given.get(); p->keyword; ++p) {
    const std::string name = p->keyword;
    if (!p->val || !*p->val) continue;
    if (name == "connect_timeout" && parse_int(p->val) > 0) out.emplace_back("connect_timeout", p->val);
    // Parameters that name files are subject to the same rule as 'password-file'.
    if (access.any_secret) continue;
    if (name == "passfile" || name == "service" || name == "sslkeylogfile") {
      return Error(ErrorCode::invalid_config, "PostgreSQL",
                   "`" + name + "` in 'url' would use a file of the node; remove it, and give the password with " +
                       "'password-file'");
    }
    if (name == "sslkey") {
      TRY_ASSIGN(std::string key, access.secret_path(name, p->val));
      out.emplace_back("sslkey", std::move(key));
    }
  }
  return out;
}

Status PostgresConnection::open(std::stop_token stop) {
  close();
  stop_ = std::move(stop);
  pq_ = Libpq::get();
  if (!pq_) return Error(ErrorCode::unsupported, "PostgreSQL", "libpq.so.5 is missing on this node: install libpq5");
  TRY_ASSIGN(const Parameters all, parameters());
  std::vector<const char*> names, values;
  for (const auto& [name, value] : all)
    if (!value.empty()) names.push_back(name), values.push_back(value.c_str());
  names.push_back(nullptr);
  values.push_back(nullptr);
  connection_ = pq_->PQconnectdbParams(names.data(), values.data(), 1);
  if (!connection_) return Error(ErrorCode::connection_failed, "PostgreSQL", "out of memory");
  if (pq_->PQstatus(connection_) != CONNECTION_OK) {
    const std::string why = last_error();
    // The server's message may be in any language, and libpq tells its SQLSTATE only in a verbose one.
    if (why.find(":  ") != std::string::npos) {
      pq_->PQsetErrorVerbosity(connection_, PQERRORS_VERBOSE);
      pq_->PQreset(connection_);
    }
    const bool lasts = is_lasting_connect_error(last_error());
    close();
    return Error(lasts ? ErrorCode::invalid_config : ErrorCode::connection_failed, "PostgreSQL",
                 hide_url_passwords(why));
  }
  pq_->PQsetNoticeProcessor(
      connection_, [](void*, const char*) {}, nullptr);  // or they go to the node's log, unescaped
  pq_->PQsetnonblocking(connection_, 1);
  return {};
}

void PostgresConnection::close() {
  if (connection_) pq_->PQfinish(connection_);
  connection_ = nullptr;
}

Status PostgresConnection::begin() {
  // The last setting frees the locks of a host that stands still, for the one that takes over.
  TRY(
      run(fmt::format("BEGIN; SET LOCAL lock_timeout = 3000; SET LOCAL statement_timeout = {}; "
                      "SET LOCAL idle_in_transaction_session_timeout = 30000",
                      settings_.timeout.count())));
  return {};
}

void PostgresConnection::roll_back() {
  if (connection_ && pq_->PQtransactionStatus(connection_) != PQTRANS_IDLE && !run("ROLLBACK")) close();
}

Result<PostgresConnection::Rows> PostgresConnection::run(const std::string& command,
                                                         const std::vector<std::string>& values) {
  if (!connection_ || stop_.stop_requested()) return Error(ErrorCode::connection_failed, "PostgreSQL", "not connected");
  std::vector<const char*> texts;
  texts.reserve(values.size());
  for (const std::string& v : values) texts.push_back(v.c_str());
  const int sent = texts.empty() ? pq_->PQsendQuery(connection_, command.c_str())
                                 : pq_->PQsendQueryParams(connection_, command.c_str(), static_cast<int>(texts.size()),
                                                          nullptr, texts.data(), nullptr, nullptr, 0);
  if (sent == 0) return Error(ErrorCode::connection_failed, "PostgreSQL", last_error());
  const auto deadline = std::chrono::steady_clock::now() + settings_.timeout + kServerGrace;
  Rows out;
  Status outcome;
  for (;;) {
    TRY(await_result(deadline));
    const std::unique_ptr<PGresult, decltype(pq_->PQclear)> result(pq_->PQgetResult(connection_), pq_->PQclear);
    if (!result) break;
    const ExecStatusType status = pq_->PQresultStatus(result.get());
    if (outcome && status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) outcome = failure(result.get());
    for (int r = 0; r < pq_->PQntuples(result.get()); ++r) {
      std::vector<std::string>& row = out.cells.emplace_back();
      for (int c = 0; c < pq_->PQnfields(result.get()); ++c) row.emplace_back(pq_->PQgetvalue(result.get(), r, c));
    }
    out.changed = parse_int(pq_->PQcmdTuples(result.get())).value_or(0);
  }
  if (!outcome) return outcome.error();
  return out;
}

Status PostgresConnection::await_result(std::chrono::steady_clock::time_point deadline) {
  for (;;) {
    const int unsent = pq_->PQflush(connection_);
    if (unsent == 0 && pq_->PQisBusy(connection_) == 0) return {};
    if (stop_.stop_requested() || std::chrono::steady_clock::now() >= deadline) {
      close();
      return Error(ErrorCode::request_timed_out, "PostgreSQL", "no answer within the table's 'timeout'");
    }
    pollfd socket{pq_->PQsocket(connection_), static_cast<short>(unsent > 0 ? POLLIN | POLLOUT : POLLIN), 0};
    if (unsent >= 0) ::poll(&socket, 1, kLookForStopMs);
    if (unsent < 0 || pq_->PQconsumeInput(connection_) == 0) {
      const Error lost(ErrorCode::connection_failed, "PostgreSQL", last_error());
      close();
      return lost;
    }
  }
}

/// As one line.
std::string PostgresConnection::last_error() const {
  static const RE2 kBreak(R"(\s*\n\s*)", RE2::Latin1);
  std::string text(trim_blanks(pq_->PQerrorMessage(connection_)));
  RE2::GlobalReplace(&text, kBreak, " ");
  return text;
}

/// https://www.postgresql.org/docs/current/errcodes-appendix.html
Error PostgresConnection::failure(const PGresult* result) const {
  const char* state = pq_->PQresultErrorField(result, PG_DIAG_SQLSTATE);
  const std::string code = state ? state : "";
  if (code == "55P03")
    return {ErrorCode::request_timed_out, "PostgreSQL", "another session holds a lock: " + last_error()};
  // Lost connections, a server that stops, is full or is a standby for now, and conflicts of transactions.
  static const RE2 kPasses("|(08|40|53|57|58)...|55006|25006|25P03");
  // Wrong values, violated constraints, RAISE in a trigger, keys that are equal only to the server. The rest is about
  // the table, not about a row.
  static const RE2 kAboutRows("(21|22|23|44|54|P0)...");
  return {RE2::FullMatch(code, kPasses)      ? ErrorCode::connection_failed
          : RE2::FullMatch(code, kAboutRows) ? ErrorCode::invalid_record
                                             : ErrorCode::invalid_config,
          "PostgreSQL", last_error()};
}

}  // namespace weir::processor
