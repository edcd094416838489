#include "processor/sql/options/jdbc_url.h"

#include <algorithm>
#include <map>
#include <utility>

#include <re2/re2.h>

#include "base/http/secret_parts.h"
#include "base/text/ascii.h"
#include "base/text/url_text.h"
#include "processor/expr/text.h"
#include "processor/sql/options/outside_options.h"
#include "processor/table/no_effect.h"

namespace weir::processor {
namespace {

/// Each "NAME=VALUE" behind the `?`, still encoded.
std::vector<std::string> parameters_in(const std::string& url) {
  const size_t mark = url.find('?');
  std::vector<std::string> out = parts_between(mark == std::string::npos ? "" : url.substr(mark + 1), '&');
  for (std::string& given : out)
    if (given.starts_with("amp;")) given.erase(0, 4);  // copied from XML
  return out;
}

std::string parameter_name(const std::string& parameter) { return parameter.substr(0, parameter.find('=')); }

std::string parameter_value(const std::string& parameter) {
  const size_t mark = parameter.find('=');
  return mark == std::string::npos ? "" : parameter.substr(mark + 1);
}

/// "NAME=VALUE" of PostgreSQL's JDBC driver as libpq takes it; "" if it is not for libpq, which refuses unknown names.
/// https://jdbc.postgresql.org/documentation/use/#connection-parameters
std::string libpq_parameter(const std::string& parameter) {
  const std::string name = parameter_name(parameter), rest = parameter.substr(name.size());
  if (name == "stringtype" || name == "binaryTransfer" || name == "readOnly") return {};  // see PostgresParameters
  static const RE2 kSslMode("ssl(=(?i:true|false)?)?|sslmode=.+");
  if (RE2::FullMatch(parameter, kSslMode) || find_no_effect(OptionPlace::postgres_url, name)) return {};
  if (parameter == "targetServerType=primary" || parameter == "targetServerType=master")
    return "target_session_attrs=read-write";
  if (name == "ApplicationName") return "application_name" + rest;
  if (name == "connectTimeout" || name == "loginTimeout") return "connect_timeout" + rest;
  return parameter;
}

Error bad_mysql_url(const std::string& why) { return {ErrorCode::invalid_argument, "MySQL", why}; }

/// The names are in lower case. The drivers ignore names that they do not know, and plan/no_effect.cc lists those that
/// only tune them. https://dev.mysql.com/doc/connector-j/en/connector-j-reference-configuration-properties.html
struct MysqlParameters {
  std::map<std::string, std::string> values;

  std::string text(const char* name, const std::string& otherwise = "") const {
    return values.contains(name) ? values.at(name) : otherwise;
  }
  bool is_true(const char* name, bool otherwise = false) const {
    const std::string value = ascii_lower(text(name, otherwise ? "true" : "false"));
    return value != "false" && value != "no" && value != "0";
  }
};

Result<MysqlAddress::Tls> mysql_tls(const MysqlParameters& given, bool mariadb) {
  using Tls = MysqlAddress::Tls;
  static const std::map<std::string, Tls> kModes = {// MySQL's driver
                                                    {"disabled", Tls::disabled},
                                                    {"preferred", Tls::preferred},
                                                    {"required", Tls::required},
                                                    {"verify_ca", Tls::verify_ca},
                                                    {"verify_identity", Tls::verify_identity},
                                                    // MariaDB's
                                                    {"disable", Tls::disabled},
                                                    {"false", Tls::disabled},
                                                    {"0", Tls::disabled},
                                                    {"trust", Tls::required},
                                                    {"verify-ca", Tls::verify_ca},
                                                    {"verify-full", Tls::verify_identity},
                                                    {"verify_full", Tls::verify_identity},
                                                    {"true", Tls::verify_identity},
                                                    {"1", Tls::verify_identity}};
  if (const std::string mode = ascii_lower(given.text("sslmode", given.text("ssl-mode"))); !mode.empty()) {
    if (kModes.contains(mode)) return kModes.at(mode);
    return bad_mysql_url("sslMode in 'url' is DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY");
  }
  if (!given.is_true("usessl", true)) return Tls::disabled;
  if (mariadb && given.is_true("usessl")) {
    if (given.is_true("trustservercertificate")) return Tls::required;
    return given.is_true("disablesslhostnameverification") ? Tls::verify_ca : Tls::verify_identity;
  }
  if (given.is_true("verifyservercertificate")) return Tls::verify_ca;
  return given.is_true("requiressl") ? Tls::required : Tls::preferred;
}

Result<MysqlParameters> mysql_parameters(const std::string& query) {
  static const RE2 kUnsupported(
      "(?i)(\\w*(key|trust)Store\\w*|sessionVariables|initSql|socketFactory|socksProxyHost|localSocket|pipe|timezone)=."
      "+|zeroDateTimeBehavior=round");
  MysqlParameters out;
  for (const std::string& given : parameters_in("?" + query)) {
    const std::string name = parameter_name(given);
    if (RE2::FullMatch(given, kUnsupported))
      return bad_mysql_url(name + " in 'url' is not supported; remove it. docs/use/databases.md lists the parameters");
    out.values[ascii_lower(trim_blanks(name))] = path_decode(parameter_value(given));
  }
  return out;
}

/// The library can restrict neither the ciphers of all versions of TLS nor the logins as the drivers do.
bool is_unmet_protection(const std::string& parameter) {
  static const RE2 kOfTheDrivers(
      "(?i)(tlsCiphersuites|enabledSSLCipherSuites|serverRSAPublicKeyFile|restrictedAuth|disabledAuthenticationPlugins|"
      "credentialType|tlsSocketType|sslContextProvider|(key|trust)ManagerFactoryProvider)=.+|fipsCompliantJsse=(true|"
      "yes)");
  return RE2::FullMatch(parameter, kOfTheDrivers);
}

void read_mysql_protections(const MysqlParameters& given, const std::string& url, MysqlAddress& out) {
  if (out.tls >= MysqlAddress::Tls::verify_ca) out.ca_file = given.text("serversslcert");
  out.fetches_public_key = given.is_true("allowpublickeyretrieval");
  for (const char* name : {"enabledsslprotocolsuites", "enabledtlsprotocols", "tlsversions"})
    out.tls_versions = given.text(name, out.tls_versions);
  for (const std::string& parameter : parameters_in(url))
    if (is_unmet_protection(parameter)) out.unmet = parameter_name(parameter);
}

void read_mysql_conversions(const MysqlParameters& given, MysqlAddress& out) {
  const bool as_version_3 = given.text("useconfigs").find("3-0-Compat") != std::string::npos;
  out.zero_dates_are_null = ascii_lower(given.text("zerodatetimebehavior", as_version_3 ? "convertToNull" : ""))
                                .starts_with("convert");
  out.always_strict = given.is_true("jdbccomplianttruncation", !as_version_3);
  out.sets_session_zone = given.is_true("forceconnectiontimezonetosession");
  out.converts_datetimes = given.is_true("treatmysqldatetimeastimestamp");
  out.timestamp_fractions = given.is_true("sendfractionalseconds", true);
  out.time_fractions = out.timestamp_fractions && given.is_true("sendfractionalsecondsfortime", true);
  out.pads_chars = given.is_true("padcharswithspace");
  out.rows_max = std::max<int64_t>(parse_int(given.text("maxrows")).value_or(0), 0);
}

/// Whether mysql_address() reads the parameter.
bool is_read_mysql_parameter(const std::string& name) {
  static const RE2 kRead(
      "(?i)user|password|dbname|ssl-?Mode|useSSL|requireSSL|verifyServerCertificate|trustServerCertificate|"
      "serverSslCert|connectTimeout|(server|connection)TimeZone|preserveInstants|forceConnectionTimeZoneToSession|"
      "treatMysqlDatetimeAsTimestamp|zeroDateTimeBehavior|sendFractionalSeconds(ForTime)?|padCharsWithSpace|"
      "jdbcCompliantTruncation|maxRows|useConfigs|disableSslHostnameVerification|allowPublicKeyRetrieval|tlsVersions|"
      "enabledTLSProtocols|enabledSslProtocolSuites");
  return RE2::FullMatch(name, kRead);
}

}  // namespace

Result<std::string> libpq_url(const std::string& url) {
  const std::string plain = url.starts_with("jdbc:") ? url.substr(5) : url;
  if (!plain.starts_with("postgresql://") && !plain.starts_with("postgres://")) {
    static const RE2 kScheme(R"(^\w+:)");
    if (!RE2::PartialMatch(plain, kScheme)) return plain;  // libpq's own form, "host=db dbname=shop"
    return Error(ErrorCode::invalid_argument, "PostgreSQL",
                 "'url' has the form jdbc:postgresql://HOST:PORT/DATABASE, jdbc:mysql://… or jdbc:mariadb://…; Kafka "
                 "Connect can move rows between topics and other databases");
  }
  const size_t mark = plain.find('?');
  if (mark == std::string::npos) return plain;
  std::string out = plain.substr(0, mark), options, schemas;  // for the server
  char separator = '?';
  for (const std::string& given : parameters_in(plain)) {
    const std::string value = parameter_value(given);
    if (given.starts_with("options=")) {
      // For the driver, `+` is a space. For libpq it is not, as in "-c%20TimeZone%3DEtc/GMT+2".
      options += " " + (value.find("-c+") == std::string::npos ? path_decode(value) : query_decode(value));
    } else if (given.starts_with("currentSchema=")) {
      static const RE2 kEndsOption(R"([\s\\])");
      schemas = query_decode(value);
      RE2::GlobalReplace(&schemas, kEndsOption, R"(\\\0)");
      schemas.insert(0, " -c search_path=");
    } else if (const std::string parameter = libpq_parameter(given); !parameter.empty()) {
      out += std::exchange(separator, '&') + parameter;
    }
  }
  if (const std::string mode = postgres_parameters(url).ssl_mode; !mode.empty())
    out += std::exchange(separator, '&') + ("sslmode=" + url_encoded(mode));
  options += schemas;  // as with the driver, it overrides a search_path among the options
  return options.empty() ? out : out + separator + "options=" + url_encoded(options.substr(1));
}

PostgresParameters postgres_parameters(const std::string& url) {
  PostgresParameters out;
  bool ssl = false;
  for (const std::string& given : parameters_in(url)) {
    const std::string name = parameter_name(given),
                      value = ascii_lower(trim_blanks(query_decode(parameter_value(given))));
    if (name == "stringtype") out.parses_strings = value == "unspecified";
    if (name == "binaryTransfer") out.floats_as_doubles = value != "true";
    if (name == "readOnly") out.read_only = value == "true";
    if (name == "sslmode") out.ssl_mode = value;
    if (name == "ssl") ssl = value != "false";
  }
  if (ssl && out.ssl_mode.empty()) out.ssl_mode = "verify-full";  // pgjdbc, SslMode.of()
  return out;
}

bool is_mysql_url(const std::string& url) { return url.starts_with("jdbc:mysql:") || url.starts_with("jdbc:mariadb:"); }

Result<MysqlAddress> mysql_address(const std::string& url) {
  static const RE2 kForm(
      R"((?s)jdbc:\w+://(?:([^:/?@]*)(?::([^/]*))?@)?(?:\[([\w:.%]+)\]|([\w.-]*))(?::(\d{1,5}))?/([^/?]+)/?(?:\?(.*))?)",
      RE2::Latin1);
  MysqlAddress out;
  std::string address, port, query;
  if (!RE2::FullMatch(url, kForm, &out.user, &out.password, &address, &out.host, &port, &out.database, &query) ||
      parse_int(port) == 0 || parse_int(port) > UINT16_MAX || path_decode(url).find('\0') != std::string::npos)
    return bad_mysql_url("'url' has the form jdbc:mysql://HOST:PORT/DATABASE, with one host");
  if ((out.host += address).empty()) out.host = "localhost";
  out.port = static_cast<unsigned>(parse_int(port).value_or(out.port));
  out.database = path_decode(trim_blanks(out.database));
  TRY_ASSIGN(const MysqlParameters given, mysql_parameters(query));
  TRY_ASSIGN(out.tls, mysql_tls(given, url.starts_with("jdbc:mariadb:")));
  out.user = given.text("user", path_decode(out.user));
  out.password = given.text("password", path_decode(out.password));
  read_mysql_protections(given, url, out);
  out.database = given.text("dbname", out.database);
  read_mysql_conversions(given, out);
  if (const int64_t ms = parse_int(given.text("connecttimeout")).value_or(0); ms > 0)
    out.connect_timeout_s = static_cast<unsigned>(std::clamp<int64_t>(ms / 1000, 1, 60));
  const std::string zone = given.text("connectiontimezone", given.text("servertimezone", "LOCAL"));
  const bool converts = given.is_true("preserveinstants", true);
  if (zone == "LOCAL") return out;
  out.zone_name = trim_blanks(zone);
  if (!converts) return out;
  out.zone = TimeZone::compile(out.zone_name);
  if (!out.zone) return bad_mysql_url("serverTimezone in 'url' is a time zone, such as UTC or Asia/Shanghai");
  return out;
}

std::vector<IdleParameter> idle_parameters(const std::string& url) {
  const bool mysql = is_mysql_url(url);
  std::vector<IdleParameter> out;
  for (const std::string& given : parameters_in(url)) {
    const std::string name(trim_blanks(parameter_name(given)));
    if (mysql && (is_read_mysql_parameter(name) || is_unmet_protection(given))) continue;
    if (const NoEffect* idle = find_no_effect(mysql ? OptionPlace::mysql_url : OptionPlace::postgres_url, name)) {
      out.push_back({name, idle->reason});
    } else if (mysql) {
      // An unknown name may be a part of a password with `&` or `?`.
      const bool has_password = hide_url_passwords(url) != url;
      out.push_back(
          {has_password ? "a parameter" : name, "Weir does not know it; docs/use/databases.md lists those that count"});
    }
  }
  return out;
}

}  // namespace weir::processor
