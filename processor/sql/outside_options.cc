#include "processor/sql/outside_options.h"

#include <algorithm>
#include <map>
#include <vector>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text/duration.h"
#include "base/text/url_text.h"
#include "processor/expr/text.h"
#include "processor/plan/point_role.h"
#include "processor/sql/diagnostic.h"

namespace weir::processor {
namespace {

constexpr int64_t kOutsideTimeoutMsMax = 3'600'000;

std::vector<std::string> parts_between(const std::string& text, char separator) {
  std::vector<std::string> out;
  for (size_t from = 0; from < text.size();) {
    const size_t end = std::min(text.find(separator, from), text.size());
    if (end > from) out.push_back(text.substr(from, end - from));
    from = end + 1;
  }
  return out;
}

/// "NAME=VALUE" of PostgreSQL's JDBC driver as libpq takes it; "" if it only tunes that driver.
/// https://jdbc.postgresql.org/documentation/use/#connection-parameters
std::string libpq_parameter(const std::string& parameter) {
  static const RE2 kTuning(
      "(reWriteBatchedInserts|prepareThreshold|preparedStatementCache\\w+|defaultRowFetchSize|binaryTransfer|"
      "tcpKeepAlive|stringtype|socketTimeout)=.*|ssl=false");
  if (RE2::FullMatch(parameter, kTuning)) return {};
  if (parameter == "ssl") return "ssl=true";
  if (parameter == "targetServerType=primary" || parameter == "targetServerType=master")
    return "target_session_attrs=read-write";
  const size_t mark = std::min(parameter.find('='), parameter.size());
  const std::string name = parameter.substr(0, mark), rest = parameter.substr(mark);
  if (name == "ApplicationName") return "application_name" + rest;
  if (name == "connectTimeout" || name == "loginTimeout") return "connect_timeout" + rest;
  return parameter;
}

std::string url_refusal(const OutsideTable& table) {
  const std::string& url = table.option("url");
  if (table.connector == "jdbc") {
    const auto checked = libpq_url(url);
    return checked ? "" : checked.error().detail;
  }
  if (table.connector == "redis") {
    const auto checked = redis_address(url);
    return checked ? "" : checked.error().detail;
  }
  static const RE2 kProxy(R"(|(https?|socks5h?)://\S+)");
  if (!RE2::FullMatch(table.option("proxy-url"), kProxy)) return "'proxy-url' has the form http://HOST:PORT";
  // A variable that the script's user has yet to replace is not judged.
  if (url.empty() || url.starts_with("http://") || url.starts_with("https://") || url.starts_with("${")) return {};
  return "'url' has the form http://HOST/… or https://…";
}

std::string login_refusal(const OutsideTable& table) {
  const auto has = [&](const char* option) { return !table.option(option).empty(); };
  if (table.connector == "jdbc") return {};
  if (has("username") && !has("password-file")) return "'username' needs 'password-file'";
  if (table.connector == "redis") return {};
  if (has("password-file") && !has("username")) return "'password-file' needs 'username'";
  if (has("token-file") && has("username")) return "'token-file' and 'username' exclude each other";
  if (has("key-file") && !has("cert-file")) return "'key-file' needs 'cert-file'";
  return {};
}

std::string limits_refusal(const OutsideTable& table) {
  if (const std::string& text = table.option("timeout"); !text.empty()) {
    const int64_t ms = parse_duration(text, DurationStyle::flink).value_or(0);
    if (ms <= 0 || ms > kOutsideTimeoutMsMax) return "'timeout' is a duration of up to an hour, such as '30 s'";
  }
  if (const std::string& text = table.option("max-length"); !text.empty()) {
    if (table.option("command") != "XADD") return "'max-length' needs 'command' = 'XADD'";
    if (parse_int(text).value_or(0) < 1) return "'max-length' is a number of entries, at least 1";
  }
  if (const std::string& text = table.option("sink.buffer-flush.max-rows"); !text.empty()) {
    const int64_t rows = parse_int(text).value_or(0);
    if (rows < 1 || rows > 1000) return "'sink.buffer-flush.max-rows' is a number from 1 to 1000";
  }
  return {};
}

std::string points_refusal(const Table& table) {
  const OutsideTable& outside = *table.outside;
  const bool prometheus = outside.connector == "prometheus";
  std::vector<std::string> columns, named = parts_between(outside.option("tags"), ';');
  std::map<std::string, std::string> labels{{"__name__", "__name__"}}, metrics;  // the columns, by their names there
  for (const RecordField& f : table.value_fields()) {
    columns.push_back(f.name);
    const Type type = f.column->type;
    const PointRole role = point_role(outside, f.name, type);
    if (role == PointRole::time && !type.is_any_timestamp() && !type.is_numeric() && !type.is_decimal() &&
        !type.is_text())
      return fmt::format("'time' names `{}`, which is {}; it takes a TIMESTAMP or milliseconds", f.name,
                         type_name(type));
    if (role != PointRole::tag && role != PointRole::value) continue;
    if (!prometheus && f.name == "time")
      return "InfluxDB has no tag or field `time`; rename the column, or set 'time' = 'time'";
    const bool value = role == PointRole::value;
    const std::string name = prometheus ? remote_write_name((value ? table.name + "_" : "") + f.name, value) : f.name;
    const auto [first, added] = (value ? metrics : labels).emplace(name, f.name);
    if (!added && prometheus)
      return fmt::format("`{}` and `{}` would both be `{}` in Prometheus; rename one", first->second, f.name, name);
  }
  if (!outside.option("time").empty()) named.push_back(outside.option("time"));
  for (const std::string& name : named)
    if (std::ranges::count(columns, name) == 0)
      return "'tags' or 'time' names `" + name + "`, which is not a column" + name_hint(name, columns);
  if (metrics.empty()) return "no column is a value, so nothing would be written; add a number";
  const std::string& measurement = outside.option("measurement").empty() ? table.name : outside.option("measurement");
  if (!prometheus && measurement.starts_with('#')) return "a line that begins with # is a comment; set 'measurement'";
  return {};
}

}  // namespace

std::string outside_table_refusal(const Table& table) {
  for (const auto refusal : {url_refusal, login_refusal, limits_refusal})
    if (std::string why = refusal(*table.outside); !why.empty()) return why;
  return table.has_connector("influxdb") || table.has_connector("prometheus") ? points_refusal(table) : "";
}

Result<std::string> libpq_url(const std::string& url) {
  const std::string plain = url.starts_with("jdbc:") ? url.substr(5) : url;
  if (!plain.starts_with("postgresql://") && !plain.starts_with("postgres://")) {
    static const RE2 kScheme(R"(^\w+:)");
    if (!RE2::PartialMatch(plain, kScheme)) return plain;  // libpq's own form, "host=db dbname=shop"
    return Error(
        ErrorCode::invalid_argument, "PostgreSQL",
        "'connector' = 'jdbc' writes to PostgreSQL only; 'url' has the form jdbc:postgresql://HOST:PORT/DATABASE");
  }
  const size_t mark = plain.find('?');
  if (mark == std::string::npos) return plain;
  std::string out = plain.substr(0, mark), options;  // for the server, encoded
  char separator = '?';
  for (const std::string& given : parts_between(plain.substr(mark + 1), '&')) {
    const std::string value = given.substr(given.find('=') + 1);
    if (given.starts_with("options=")) {
      options += "%20" + value;
    } else if (given.starts_with("currentSchema=")) {
      static const RE2 kEndsOption(R"([\s\\])");
      std::string schemas = query_decode(value);
      RE2::GlobalReplace(&schemas, kEndsOption, R"(\\\0)");
      options += url_encoded(" -c search_path=" + schemas);
    } else if (const std::string parameter = libpq_parameter(given); !parameter.empty()) {
      out += std::exchange(separator, '&') + parameter;
    }
  }
  return options.empty() ? out : out + separator + "options=" + options.substr(3);
}

Result<RedisAddress> redis_address(const std::string& url) {
  static const RE2 kForm(R"(redis://(?:\[([0-9a-fA-F:.]+)\]|([^:/?#@]+))(?::([0-9]{1,5}))?(?:/([0-9]*))?)");
  RedisAddress out;
  std::string address, port;
  if (RE2::FullMatch(url, kForm, &address, &out.host, &port, &out.database)) {
    out.host += address;
    out.port = static_cast<int>(parse_int(port).value_or(out.port));
    if (out.port <= UINT16_MAX) return out;
  }
  const char* hint = url.starts_with("rediss:") ? "; Weir has no TLS for Redis, so name a local tunnel such as stunnel"
                     : url.find('@') != std::string::npos ? "; a login goes into 'username' and 'password-file'"
                                                          : "";
  return Error(ErrorCode::invalid_argument, "Redis",
               std::string("'url' does not have the form redis://HOST:PORT/DATABASE") + hint);
}

}  // namespace weir::processor
