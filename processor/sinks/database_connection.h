#pragma once
#include <dlfcn.h>

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/sinks/file_access.h"

namespace weir::processor {

/// A connection to a database whose calls end after a limited time. Errors are classified as Target's are.
class DatabaseConnection {
 public:
  struct Settings {
    std::string url, user, password;
    FileAccess access;
    std::chrono::milliseconds timeout;  // A statement may take this long.
    bool reads = false;                 // the rows of a table, for a user
    bool utf8 = true;                   // false: text is taken to be in the database's encoding
  };
  using Cell = std::optional<std::string_view>;
  using TakeCells = std::function<Status(std::span<const Cell>)>;
  struct Rows {
    std::vector<std::vector<std::string>> cells;  // NULL is ""
    int64_t changed = 0;
  };
  struct Shape {
    size_t rows, columns;
  };

  DatabaseConnection() = default;
  DatabaseConnection(const DatabaseConnection&) = delete;
  DatabaseConnection& operator=(const DatabaseConnection&) = delete;
  virtual ~DatabaseConnection() = default;

  /// Replaces the connection. Once `stop` is requested, a statement is not waited for, so nothing is committed.
  virtual Status open(std::stop_token stop) = 0;
  /// Gives the rows of a statement as they arrive, and returns how many rows it has found to change. An error of `take`
  /// closes the connection.
  virtual Result<int64_t> stream(const std::string& statement, const TakeCells& take) = 0;
  /// Begins a transaction in which a wait for a lock becomes an error, so that the job can name it. If this host stands
  /// still, the server ends the transaction after 30 s, which frees its locks for the host that takes over.
  virtual Status begin() = 0;
  virtual Status commit() = 0;
  /// Ends a transaction that has failed, if there is one.
  virtual void roll_back() = 0;

  /// For a statement with few rows. Errors: also invalid_config if the answer has less than `least`.
  Result<Rows> run(const std::string& statement, Shape least = {0, 0}) {
    const Error unfit(ErrorCode::invalid_config, "job",
                      "the database's answer does not fit the statement; check the server at 'url'");
    Rows out;
    size_t bytes = 0;
    const auto keep = [&](std::span<const Cell> cells) -> Status {
      if (cells.size() < least.columns) return unfit;
      for (const Cell& cell : cells) bytes += sizeof(std::string) + cell.value_or("").size();
      if (bytes >= size_t{16} << 20 || out.cells.size() >= 10'000)
        return Error(ErrorCode::invalid_config, "job", "the database's description of the table is too long");
      std::vector<std::string>& row = out.cells.emplace_back();
      for (const Cell& cell : cells) row.emplace_back(cell.value_or(""));
      return {};
    };
    TRY_ASSIGN(out.changed, stream(statement, keep));
    if (out.cells.size() < least.rows) return unfit;
    return out;
  }
};

/// A database's client library. It is loaded when a job first needs it, since it brings up to twenty more libraries,
/// which every other start would wait for. A subclass lists its functions with WEIR_CLIENT_FUNCTION.
struct ClientLibrary {
  explicit ClientLibrary(const char* file) : library(::dlopen(file, RTLD_NOW | RTLD_LOCAL)) {}
  template <class Function>
  Function load(const char* name) {
    void* found = complete ? ::dlsym(library, name) : nullptr;
    complete = found != nullptr;
    return reinterpret_cast<Function>(found);
  }

  void* library;
  bool complete = library != nullptr;
};
#define WEIR_CLIENT_FUNCTION(name) \
  decltype(&::name) name = load<decltype(&::name)>(#name)  // NOLINT(bugprone-macro-parentheses)

}  // namespace weir::processor
