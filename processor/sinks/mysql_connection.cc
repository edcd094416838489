#include "processor/sinks/mysql_connection.h"

#include <fcntl.h>
#include <mariadb/errmsg.h>
#include <mariadb/mysql.h>
#include <openssl/x509.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <system_error>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text/ascii.h"
#include "base/tls/socket.h"
#include "processor/expr/text.h"

// libmariadb exports it for its tracing plugins, but installs no header with it.
extern "C" int ma_pvio_register_callback(my_bool add, void (*callback)(int, MYSQL*, const unsigned char*, size_t));

namespace weir::processor {
namespace {

/// Runs once, when the login on this thread has written its first packet.
thread_local std::function<void()> after_first_mysql_packet;

void on_mysql_transfer(int is_write, MYSQL* /*connection*/, const unsigned char* /*bytes*/, size_t /*size*/) {
  if (is_write != 0 && after_first_mysql_packet) std::exchange(after_first_mysql_packet, nullptr)();
}

}  // namespace

struct Libmariadb : ClientLibrary {
  Libmariadb() : ClientLibrary("libmariadb.so.3") {
    if (complete) complete = ma_pvio_register_callback(1, on_mysql_transfer) == 0;
    Dl_info found{};
    if (!complete || ::dladdr(reinterpret_cast<void*>(mysql_init), &found) == 0) return;
    file = found.dli_fname;
    const std::filesystem::path folder = std::filesystem::path(file).parent_path();
    if (::access((folder / "caching_sha2_password.so").c_str(), R_OK) == 0) plugins = folder;
  }

  std::string file;     // the library's
  std::string plugins;  // their folder, if they lie next to the library as in Weir's tarball
  WEIR_CLIENT_FUNCTION(ma_pvio_register_callback);
  WEIR_CLIENT_FUNCTION(mysql_get_client_version);
  WEIR_CLIENT_FUNCTION(mysql_init);
  WEIR_CLIENT_FUNCTION(mysql_options);
  WEIR_CLIENT_FUNCTION(mysql_real_connect);
  WEIR_CLIENT_FUNCTION(mysql_get_socket);
  WEIR_CLIENT_FUNCTION(mysql_get_ssl_cipher);
  WEIR_CLIENT_FUNCTION(mysql_real_query);
  WEIR_CLIENT_FUNCTION(mysql_field_count);
  WEIR_CLIENT_FUNCTION(mysql_affected_rows);
  WEIR_CLIENT_FUNCTION(mysql_use_result);
  WEIR_CLIENT_FUNCTION(mysql_fetch_row);
  WEIR_CLIENT_FUNCTION(mysql_fetch_lengths);
  WEIR_CLIENT_FUNCTION(mysql_free_result);
  WEIR_CLIENT_FUNCTION(mysql_errno);
  WEIR_CLIENT_FUNCTION(mysql_error);
  WEIR_CLIENT_FUNCTION(mysql_sqlstate);
  WEIR_CLIENT_FUNCTION(mysql_close);
};

namespace {

/// The library names no port, and gives the cause only as an errno. That is EINPROGRESS if the attempt was refused or
/// found no route, so a second attempt has to tell.
Error mysql_unreachable(const MysqlAddress& address, int number) {
  std::string cause = ascii_lower(std::generic_category().message(number));
  if (number == EINPROGRESS) {
    const Result<int> socket = tls::connect_socket(address.host, static_cast<uint16_t>(address.port), 1000);
    if (socket) ::close(*socket);
    cause = socket ? "connection refused" : socket.error().detail;
  }
  return {ErrorCode::connection_failed, "MySQL",
          fmt::format("cannot connect to {}, port {}: {}; start the server, or correct 'url'", address.host,
                      address.port, cause)};
}

/// Empty if this system has none in a usual place.
std::string system_ca_bundle() {
  const char* const places[] = {std::getenv(X509_get_default_cert_file_env()), X509_get_default_cert_file(),
                                "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"};
  for (const char* place : places)
    if (place != nullptr && ::access(place, R_OK) == 0) return place;
  return "";
}

}  // namespace

/// These are not refused with the script, so that a stored job still compiles.
Status MysqlConnection::check_protections() const {
  const auto refuse = [](const std::string& why) { return Error(ErrorCode::invalid_config, "MySQL", why); };
  if (!address_.unmet.empty())
    return refuse(address_.unmet + " in 'url' is not supported; remove it, and protect the login with sslMode");
  // The library would ignore a list in which it knows no version.
  const std::string& versions = address_.tls_versions;
  if (!versions.empty() && !versions.contains("TLSv1.2") && !versions.contains("TLSv1.3"))
    return refuse("the versions of TLS in 'url' must include TLSv1.2 or TLSv1.3");
  return {};
}

/// The library has one switch for requiring TLS and for verifying the host's name. Without it, the login goes to a
/// server that lacks TLS, and caching_sha2_password even sends the password as it is. So each mode begins strictly, and
/// is relaxed when the library has seen the server's greeting and has answered it.
void MysqlConnection::set_protections() {
  using Tls = MysqlAddress::Tls;
  constexpr unsigned long kVersionWithOneCheck = 30'400;  // From 3.4 on, the switch also covers the CA.
  const auto set = [this](mysql_option option, bool on) {
    const auto value = static_cast<my_bool>(on);
    my_->mysql_options(connection_, option, &value);
  };
  const Tls tls = address_.tls;
  const std::string ca_file = tls == Tls::verify_ca && address_.ca_file.empty() ? system_ca_bundle() : address_.ca_file;
  const bool checks_ca_alone = !ca_file.empty() && my_->mysql_get_client_version() < kVersionWithOneCheck;
  const bool checks_host = tls == Tls::verify_identity || (tls == Tls::verify_ca && !checks_ca_alone);
  set(MYSQL_OPT_SSL_ENFORCE, tls != Tls::disabled);
  set(MYSQL_OPT_SSL_VERIFY_SERVER_CERT, tls >= Tls::required);
  after_first_mysql_packet = [this, set, checks_host] {
    set(MYSQL_OPT_SSL_ENFORCE, (connection_->client_flag & CLIENT_SSL) != 0);
    set(MYSQL_OPT_SSL_VERIFY_SERVER_CERT, checks_host);
  };
  if (!ca_file.empty()) my_->mysql_options(connection_, MYSQL_OPT_SSL_CA, ca_file.c_str());
  if (!address_.tls_versions.empty())
    my_->mysql_options(connection_, MARIADB_OPT_TLS_VERSION, address_.tls_versions.c_str());
  // The library asks the server for its key unless it can read a file. This one is readable and holds no key.
  if (!address_.fetches_public_key) my_->mysql_options(connection_, MYSQL_SERVER_PUBLIC_KEY, my_->file.c_str());
}

/// Leaves its error in the connection.
bool MysqlConnection::log_in() {
  close();
  connection_ = my_->mysql_init(nullptr);
  if (!connection_) throw std::bad_alloc();
  const auto set = [this](mysql_option option, auto value) { my_->mysql_options(connection_, option, &value); };
  const auto seconds = static_cast<unsigned>(std::chrono::ceil<std::chrono::seconds>(settings_.timeout).count());
  set(MYSQL_OPT_LOCAL_INFILE, 0U);
  set(MYSQL_OPT_PROTOCOL, unsigned{MYSQL_PROTOCOL_TCP});  // a local socket would log in as the node's user
  set(MYSQL_OPT_CONNECT_TIMEOUT, address_.connect_timeout_s);
  set(MYSQL_OPT_READ_TIMEOUT, seconds);
  set(MYSQL_OPT_WRITE_TIMEOUT, seconds);
  set_protections();
  if (!my_->plugins.empty()) my_->mysql_options(connection_, MYSQL_PLUGIN_DIR, my_->plugins.c_str());
  my_->mysql_options(connection_, MYSQL_SET_CHARSET_NAME, "utf8mb4");
  // The server chooses the method. Others ask on the terminal, use the node's tickets or send the password as it is.
  my_->mysql_options(connection_, MARIADB_OPT_RESTRICTED_AUTH,
                     "mysql_native_password,caching_sha2_password,sha256_password,client_ed25519");
  const std::string& user = settings_.user.empty() ? address_.user : settings_.user;
  const std::string& password = settings_.password.empty() ? address_.password : settings_.password;
  // Only a null password would be taken from the node's MYSQL_PWD.
  const MYSQL* connected = my_->mysql_real_connect(connection_, address_.host.c_str(), user.c_str(), password.c_str(),
                                                   address_.database.c_str(), address_.port, nullptr,
                                                   CLIENT_FOUND_ROWS);
  after_first_mysql_packet = nullptr;
  return connected != nullptr;
}

Status MysqlConnection::open(std::stop_token stop) {
  static const Libmariadb kLibrary;
  if (!kLibrary.complete)
    return Error(ErrorCode::unsupported, "MySQL", "libmariadb.so.3 is missing on this node: install libmariadb3");
  my_ = &kLibrary;
  stop_ = std::move(stop);
  TRY(check_protections());
  // A handshake that breaks off has the same code as a certificate that is not trusted, but does not happen every time.
  const auto slow = std::chrono::steady_clock::now() + std::chrono::seconds(address_.connect_timeout_s);
  for (int attempt = 1; !log_in(); ++attempt) {
    const auto now = std::chrono::steady_clock::now();
    static const RE2 kUnreachable(R"(Can't connect to .*server on '.*' \((\d+)\))");
    if (int cause = 0; RE2::FullMatch(my_->mysql_error(connection_), kUnreachable, &cause))
      return mysql_unreachable(address_, cause);
    const unsigned number = my_->mysql_errno(connection_);
    const bool lacks_key = (number == CR_UNKNOWN_ERROR || number == CR_AUTH_PLUGIN_ERR) &&
                           !address_.fetches_public_key && (connection_->client_flag & CLIENT_SSL) == 0;
    if (lacks_key)
      return Error(ErrorCode::invalid_config, "MySQL",
                   "without TLS, this login needs the server's public key, which anybody on the way could replace; set "
                   "sslMode=REQUIRED in 'url', or allowPublicKeyRetrieval=true");
    if (number != CR_SSL_CONNECTION_ERROR || now >= slow) return failure(now);
    if (attempt < 3) continue;
    return Error(ErrorCode::invalid_config, "MySQL",
                 std::string(my_->mysql_error(connection_)) + "; check sslMode and serverSslCert in 'url'");
  }
  if (address_.tls >= MysqlAddress::Tls::required && !my_->mysql_get_ssl_cipher(connection_))
    return Error(ErrorCode::invalid_config, "MySQL", "the server has no TLS, which 'url' requires");
  socket_ = ::fcntl(my_->mysql_get_socket(connection_), F_DUPFD_CLOEXEC, 0);
  // Without a strict mode, the server would cut values to fit. Literals rely on the character set and on backslashes.
  TRY(run(fmt::format(
      "SET NAMES utf8mb4, sql_mode = IF({} OR @@sql_mode LIKE '%STRICT%', 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION', "
      "'NO_ENGINE_SUBSTITUTION'), autocommit = 1, innodb_lock_wait_timeout = 3, lock_wait_timeout = 3, "
      "sql_select_limit = 18446744073709551615",
      address_.always_strict)));
  if (!zone_.empty()) TRY(run("SET time_zone = " + zone_));
  TRY_ASSIGN(const Rows packet, run("SELECT @@max_allowed_packet", {.rows = 1, .columns = 1}));
  statement_bytes_max_ = static_cast<size_t>(parse_int(packet.cells.at(0).at(0)).value_or(INT64_MAX)) - 8;
  return {};
}

void MysqlConnection::close() {
  if (connection_) my_->mysql_close(std::exchange(connection_, nullptr));
  if (socket_ >= 0) ::close(std::exchange(socket_, -1));
}

Status MysqlConnection::begin() {
  TRY(run("SET wait_timeout = 30"));
  TRY(run("START TRANSACTION"));
  return {};
}

Status MysqlConnection::end(const char* statement) {
  TRY(run(statement));
  if (!run("SET wait_timeout = DEFAULT")) close();
  return {};
}

void MysqlConnection::roll_back() {
  if (!end("ROLLBACK")) close();
}

Result<int64_t> MysqlConnection::stream(const std::string& statement, const TakeCells& take) {
  if (socket_ < 0 || stop_.stop_requested()) return Error(ErrorCode::connection_failed, "MySQL", "not connected");
  // The server would just hang up, which looks like an outage.
  if (statement.size() > statement_bytes_max_)
    return Error(ErrorCode::message_too_large, "MySQL", "the statement is longer than the server's max_allowed_packet");
  const auto began = std::chrono::steady_clock::now();
  const auto hang_up = [socket = socket_] { ::shutdown(socket, SHUT_RDWR); };
  Status taken;
  {
    const std::stop_callback interrupt(stop_, hang_up);
    if (my_->mysql_real_query(connection_, statement.data(), statement.size()) == 0) {
      std::vector<Cell> cells(my_->mysql_field_count(connection_));
      if (cells.empty()) return static_cast<int64_t>(my_->mysql_affected_rows(connection_));
      const std::unique_ptr<MYSQL_RES, decltype(my_->mysql_free_result)> rows(my_->mysql_use_result(connection_),
                                                                              my_->mysql_free_result);
      while (char** row = rows && taken ? my_->mysql_fetch_row(rows.get()) : nullptr) {
        const unsigned long* sizes = my_->mysql_fetch_lengths(rows.get());
        for (size_t c = 0; c < cells.size(); ++c) cells[c] = row[c] ? Cell({row[c], sizes[c]}) : std::nullopt;
        taken = take(cells);
      }
      if (rows && taken && my_->mysql_errno(connection_) == 0) return int64_t{0};
      if (!taken) hang_up();  // or freeing the result would read all the rest
    }
  }
  if (taken) return failure(began);
  close();
  return taken.error();
}

/// https://mariadb.com/kb/en/mariadb-error-code-reference/ and https://dev.mysql.com/doc/mysql-errors/8.0/en/
Error MysqlConnection::failure(std::chrono::steady_clock::time_point began) {
  const unsigned number = my_->mysql_errno(connection_);
  const std::string code = fmt::format("{} {}", number, my_->mysql_sqlstate(connection_));
  const std::string text = fmt::format("{} (error {})", my_->mysql_error(connection_), number);
  if (number == 1205) return {ErrorCode::request_timed_out, "MySQL", "another session holds a lock: " + text};
  static const RE2 kLost("(200[2-6]|2012|2013|2026|2055|501[34]) .*");
  if (RE2::FullMatch(code, kLost)) {
    close();
    if (std::chrono::steady_clock::now() - began < settings_.timeout)
      return {ErrorCode::connection_failed, "MySQL", text};
    return {ErrorCode::request_timed_out, "MySQL", "no answer within the table's 'timeout'"};
  }
  // A server that stops, is full or is read-only for now, statements that were killed, and conflicts of transactions.
  static const RE2 kPasses(
      "(1020|1021|1030|1037|1040|1041|1114|1129|1135|1180|1203|1226|1290|1412|1792|1836|3024|3032|310[01]|4031) .*|"
      ".* (08S01|40...|70100)");
  // Wrong values, characters that a column's set lacks, violated constraints, SIGNAL in a trigger.
  static const RE2 kAboutRows("(1118|1265|1267|1300|1366|1369|152[56]|1644|3819|3854|3988) .*|.* (22|23|44)...");
  return {RE2::FullMatch(code, kPasses)      ? ErrorCode::connection_failed
          : RE2::FullMatch(code, kAboutRows) ? ErrorCode::invalid_record
                                             : ErrorCode::invalid_config,
          "MySQL", text};
}

}  // namespace weir::processor
