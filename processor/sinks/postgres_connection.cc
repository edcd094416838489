#include "processor/sinks/postgres_connection.h"

#include <libpq-fe.h>
#include <poll.h>

#include <cstdlib>
#include <memory>

#include <fmt/format.h>
#include <re2/re2.h>

#include "processor/expr/text.h"
#include "processor/sql/options/jdbc_url.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::processor {

struct Libpq : ClientLibrary {
  Libpq() : ClientLibrary("libpq.so.5") {}
  WEIR_CLIENT_FUNCTION(PQconnectdbParams);
  WEIR_CLIENT_FUNCTION(PQconninfoParse);
  WEIR_CLIENT_FUNCTION(PQconninfoFree);
  WEIR_CLIENT_FUNCTION(PQstatus);
  WEIR_CLIENT_FUNCTION(PQerrorMessage);
  WEIR_CLIENT_FUNCTION(PQfinish);
  WEIR_CLIENT_FUNCTION(PQreset);
  WEIR_CLIENT_FUNCTION(PQsetErrorVerbosity);
  WEIR_CLIENT_FUNCTION(PQsetNoticeProcessor);
  WEIR_CLIENT_FUNCTION(PQsetnonblocking);
  WEIR_CLIENT_FUNCTION(PQsendQuery);
  WEIR_CLIENT_FUNCTION(PQsendQueryParams);
  WEIR_CLIENT_FUNCTION(PQflush);
  WEIR_CLIENT_FUNCTION(PQsocket);
  WEIR_CLIENT_FUNCTION(PQconsumeInput);
  WEIR_CLIENT_FUNCTION(PQisBusy);
  WEIR_CLIENT_FUNCTION(PQgetResult);
  WEIR_CLIENT_FUNCTION(PQnfields);
  WEIR_CLIENT_FUNCTION(PQfname);
  WEIR_CLIENT_FUNCTION(PQftype);
  WEIR_CLIENT_FUNCTION(PQresultStatus);
  WEIR_CLIENT_FUNCTION(PQresultErrorField);
  WEIR_CLIENT_FUNCTION(PQntuples);
  WEIR_CLIENT_FUNCTION(PQgetvalue);
  WEIR_CLIENT_FUNCTION(PQclear);
  WEIR_CLIENT_FUNCTION(PQfreemem);
  WEIR_CLIENT_FUNCTION(PQcmdTuples);
  WEIR_CLIENT_FUNCTION(PQtransactionStatus);
  WEIR_CLIENT_FUNCTION(PQsetSingleRowMode);
  WEIR_CLIENT_FUNCTION(PQgetisnull);
};

namespace {

constexpr std::chrono::seconds kServerGrace(2);  // the server's own timeout gives the better message
constexpr int kLookForStopMs = 200;
constexpr const char* kNoFile = "/dev/null/none";

/// Whether the next attempt to connect would fail, too: a refused login, an unknown database or setting, a certificate
/// that is not trusted. `message` has the SQLSTATE of the server's errors; libpq's own have none.
bool is_lasting_connect_error(const std::string& message) {
  static const RE2 kLasting(
      R"(:  (28...|3D000|42...|22023|55P02): |authentication failed|no password supplied|certificate|private key file)"
      R"(|does not support SSL|invalid \w+ value|invalid port number|received invalid response)",
      RE2::Latin1);
  return RE2::PartialMatch(message, kLasting);
}

/// The JDBC driver verifies the certificate only in the modes verify-ca and verify-full. libpq does so in each mode if
/// it finds a root certificate, and with `prefer` then falls back to plain text.
bool ignores_certificate(const std::string& url, const char* root_certificate) {
  std::string mode = postgres_parameters(url).ssl_mode;
  if (const char* of_node = std::getenv("PGSSLMODE"); of_node != nullptr && mode.empty()) mode = of_node;
  const bool trusts_system = root_certificate != nullptr && std::string_view(root_certificate) == "system";
  return url.starts_with("jdbc:") && !mode.starts_with("verify-") && !trusts_system;
}

std::string certificate_advice(const std::string& url, const std::string& why) {
  if (postgres_parameters(url).ssl_mode != "verify-full" || !why.contains("certificate")) return "";
  return "; ssl=true and sslmode=verify-full in 'url' verify the server: name its CA with sslrootcert=FILE, or accept "
         "any certificate with sslmode=require";
}

}  // namespace

/// Later values replace earlier ones.
Result<PostgresConnection::Parameters> PostgresConnection::parameters() const {
  const FileAccess& access = settings_.access;
  TRY_ASSIGN(const std::string database, libpq_url(settings_.url));
  // libpq would take the end of the password for the host, and ask the name servers for it.
  static const RE2 kTwoAts("^\\w+://[^/@]*@[^/@?]+@", RE2::Latin1);
  if (RE2::PartialMatch(database, kTwoAts))
    return Error(ErrorCode::invalid_config, "PostgreSQL",
                 "the login in 'url' has an `@`; write it as %40, or use 'username' and 'password'");
  Parameters out{{"application_name", "weir"}};
  // Without any password, libpq would send the node's own, from ~/.pgpass or PGPASSWORD, to a server that the job
  // chooses.
  if (!access.any_secret) out.emplace_back("password", "none");
  // A reader does not log in as the node in other ways either: by its default certificate, or over a local socket.
  const bool as_guest = settings_.reads && access.on_node;
  if (as_guest) out.insert(out.end(), {{"sslcert", kNoFile}, {"sslkey", kNoFile}});
  const Error needs_host(ErrorCode::invalid_config, "PostgreSQL",
                         "a table is read over TCP; 'url' has the form jdbc:postgresql://HOST:PORT/DATABASE");
  out.insert(out.end(), {{"dbname", database},
                         {"user", settings_.user},
                         {"password", settings_.password},
                         {"client_encoding", settings_.utf8 ? "UTF8" : ""},
                         {"connect_timeout", "5"},
                         {"passfile", access.any_secret ? "" : kNoFile},
                         {"gssencmode", as_guest ? "disable" : ""},
                         {"tcp_user_timeout", "10000"}});
  if (database.find('=') == std::string::npos && database.find("://") == std::string::npos)
    return as_guest ? Result<Parameters>(needs_host) : out;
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
    static const RE2 kHosts("[^/@,][^,]*(,[^/@,][^,]*)*");
    if (as_guest && name == "host" && !RE2::FullMatch(p->val ? p->val : "", kHosts)) return needs_host;
    if (as_guest && name == "sslkey" && p->val && !*p->val) out.emplace_back("sslkey", kNoFile);
    if (name == "sslrootcert" && ignores_certificate(settings_.url, p->val)) out.emplace_back("sslrootcert", kNoFile);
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
  static const Libpq kLibrary;
  pq_ = &kLibrary;
  if (!pq_->complete)
    return Error(ErrorCode::unsupported, "PostgreSQL", "libpq.so.5 is missing on this node: install libpq5");
  TRY_ASSIGN(const Parameters all, parameters());
  std::vector<const char*> names, values;
  for (const auto& [name, value] : all) {
    if (!value.empty()) {
      names.push_back(name);
      values.push_back(value.c_str());
    }
  }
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
                 hide_url_passwords(why) + certificate_advice(settings_.url, why));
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
  TRY(
      run(fmt::format("BEGIN; SET LOCAL lock_timeout = 3000; SET LOCAL statement_timeout = {}; "
                      "SET LOCAL idle_in_transaction_session_timeout = 30000",
                      settings_.timeout.count())));
  return {};
}

Status PostgresConnection::commit() {
  TRY(run("COMMIT"));
  return {};
}

void PostgresConnection::roll_back() {
  if (connection_ && pq_->PQtransactionStatus(connection_) != PQTRANS_IDLE && !run("ROLLBACK")) close();
}

Status PostgresConnection::run_with(const std::string& statement, const std::string& value) {
  TRY(exchange(statement, value.c_str(), [](std::span<const Cell>) { return Status(); }));
  return {};
}

Result<std::vector<PostgresConnection::Field>> PostgresConnection::fields_of(const std::string& statement) {
  const auto skip = [](std::span<const Cell>) { return Status(); };
  std::vector<Field> out;
  TRY(exchange(statement, nullptr, skip, &out));
  return out;
}

Result<int64_t> PostgresConnection::exchange(const std::string& statement, const char* value, const TakeCells& take,
                                             std::vector<Field>* fields) {
  if (!connection_ || stop_.stop_requested()) return Error(ErrorCode::connection_failed, "PostgreSQL", "not connected");
  const int sent = value
                       ? pq_->PQsendQueryParams(connection_, statement.c_str(), 1, nullptr, &value, nullptr, nullptr, 0)
                       : pq_->PQsendQuery(connection_, statement.c_str());
  if (sent == 0) return Error(ErrorCode::connection_failed, "PostgreSQL", last_error());
  const auto deadline = std::chrono::steady_clock::now() + settings_.timeout + kServerGrace;
  pq_->PQsetSingleRowMode(connection_);
  std::vector<Cell> cells;
  int64_t changed = 0;
  Status outcome;
  for (;;) {
    TRY(await_result(deadline));
    const std::unique_ptr<PGresult, decltype(pq_->PQclear)> result(pq_->PQgetResult(connection_), pq_->PQclear);
    if (!result) break;
    const ExecStatusType status = pq_->PQresultStatus(result.get());
    if (outcome && status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK && status != PGRES_SINGLE_TUPLE)
      outcome = failure(result.get());
    if (fields && status == PGRES_TUPLES_OK) {
      fields->clear();
      for (int c = 0; c < pq_->PQnfields(result.get()); ++c)
        fields->push_back({pq_->PQfname(result.get(), c), pq_->PQftype(result.get(), c)});
    }
    for (int r = 0; r < pq_->PQntuples(result.get()); ++r) {
      cells.clear();
      for (int c = 0; c < pq_->PQnfields(result.get()); ++c)
        cells.push_back(pq_->PQgetisnull(result.get(), r, c) ? Cell() : pq_->PQgetvalue(result.get(), r, c));
      if (const Status taken = take(cells); !taken) {
        close();
        return taken.error();
      }
    }
    changed = parse_int(pq_->PQcmdTuples(result.get())).value_or(0);
  }
  if (!outcome) return outcome.error();
  return changed;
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
