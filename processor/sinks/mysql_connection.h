#pragma once
#include "processor/sinks/database_connection.h"
#include "processor/sql/options/jdbc_url.h"

struct st_mysql;

namespace weir::processor {

struct Libmariadb;

/// To MySQL or MariaDB, always over TCP. It reads no option files, and sends no file that the server asks for.
class MysqlConnection final : public DatabaseConnection {
 public:
  /// `zone` is the session's time zone, as a literal; empty: the server's.
  MysqlConnection(Settings settings, MysqlAddress address, std::string zone = {})
      : settings_(std::move(settings)), address_(std::move(address)), zone_(std::move(zone)) {}
  ~MysqlConnection() override { close(); }

  Status open(std::stop_token stop) override;
  Result<int64_t> stream(const std::string& statement, const TakeCells& take) override;
  Status begin() override;
  Status commit() override { return end("COMMIT"); }
  void roll_back() override;

 private:
  Status check_protections() const;
  void set_protections();
  bool log_in();
  Status end(const char* statement);
  Error failure(std::chrono::steady_clock::time_point began);
  void close();

  const Settings settings_;
  const MysqlAddress address_;
  const std::string zone_;
  const Libmariadb* my_ = nullptr;
  st_mysql* connection_ = nullptr;
  int socket_ = -1;  // a duplicate, because the library closes its own after an error
  size_t statement_bytes_max_ = SIZE_MAX;
  std::stop_token stop_;
};

}  // namespace weir::processor
