#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/time_zone.h"
#include "base/util/result.h"

/// The 'url' of a `jdbc` table. Errors: invalid_argument; they quote no password.
namespace weir::processor {

/// For libpq, which names some parameters differently from PostgreSQL's JDBC driver.
Result<std::string> libpq_url(const std::string& url);

/// The parameters of that driver that libpq lacks or reads differently.
struct PostgresParameters {
  bool parses_strings = false;     // stringtype=unspecified: the server reads a STRING as its column's type
  bool floats_as_doubles = false;  // binaryTransfer=false: the digits of a FLOAT are read as a DOUBLE
  bool read_only = false;
  std::string ssl_mode;  // in lower case, from `sslmode` or else from `ssl`; empty: neither sets it
};
PostgresParameters postgres_parameters(const std::string& url);

struct MysqlAddress {
  enum class Tls : uint8_t { disabled, preferred, required, verify_ca, verify_identity };
  std::string host, database, user, password, ca_file;
  unsigned port = 3306, connect_timeout_s = 5;
  Tls tls = Tls::preferred;
  std::string tls_versions;              // such as "TLSv1.2,TLSv1.3"; empty: those of the library
  bool fetches_public_key = false;       // allowPublicKeyRetrieval
  std::string unmet;                     // the name of a parameter that demands a protection which Weir cannot give
  std::shared_ptr<const TimeZone> zone;  // serverTimezone; null: times are not converted
  std::string zone_name;                 // empty: that of the job
  bool sets_session_zone = false;        // forceConnectionTimeZoneToSession
  bool converts_datetimes = false;       // treatMysqlDatetimeAsTimestamp
  bool zero_dates_are_null = false;
  bool timestamp_fractions = true;  // sendFractionalSeconds
  bool time_fractions = true;       // sendFractionalSecondsForTime
  bool pads_chars = false;          // padCharsWithSpace
  bool always_strict = true;        // jdbcCompliantTruncation
  int64_t rows_max = 0;             // maxRows; 0: all
};
/// Also true for MariaDB.
bool is_mysql_url(const std::string& url);
Result<MysqlAddress> mysql_address(const std::string& url);

struct IdleParameter {
  std::string name;
  std::string_view reason;  // see NoEffect
};
/// The parameters of a valid 'url' that have no effect.
std::vector<IdleParameter> idle_parameters(const std::string& url);

}  // namespace weir::processor
