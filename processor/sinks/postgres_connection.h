#pragma once
#include <chrono>
#include <stop_token>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/sinks/file_access.h"

struct pg_conn;
struct pg_result;

namespace weir::processor {

struct Libpq;

/// A connection to PostgreSQL whose calls end after a limited time. Errors are classified as Target's are.
class PostgresConnection {
 public:
  struct Settings {
    std::string url, user, password;
    FileAccess access;
    std::chrono::milliseconds timeout;  // of a statement
    bool utf8 = true;                   // false: text is taken to be in the database's encoding
  };
  struct Rows {
    std::vector<std::vector<std::string>> cells;  // NULL is ""
    int64_t changed = 0;
  };

  explicit PostgresConnection(Settings settings) : settings_(std::move(settings)) {}
  PostgresConnection(const PostgresConnection&) = delete;
  PostgresConnection& operator=(const PostgresConnection&) = delete;
  ~PostgresConnection() { close(); }

  /// Replaces the connection. Once `stop` is requested, a statement is not waited for, so nothing is committed.
  Status open(std::stop_token stop);
  /// Without `values`, `command` may be several statements.
  Result<Rows> run(const std::string& command, const std::vector<std::string>& values = {});
  /// Begins a transaction in which a wait for a lock becomes an error, so that the job can name it.
  Status begin();
  /// Ends a transaction that has failed, if there is one.
  void roll_back();

 private:
  using Parameters = std::vector<std::pair<const char*, std::string>>;
  Result<Parameters> parameters() const;
  Status await_result(std::chrono::steady_clock::time_point deadline);
  std::string last_error() const;
  Error failure(const pg_result* result) const;
  void close();

  const Settings settings_;
  const Libpq* pq_ = nullptr;
  pg_conn* connection_ = nullptr;
  std::stop_token stop_;
};

}  // namespace weir::processor
