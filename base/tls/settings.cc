#include "base/tls/settings.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/split.h"

namespace weir::tls {
namespace {

Error bad_setting(std::string detail) { return {ErrorCode::invalid_config, "tls", std::move(detail)}; }

/// Empty means unset, as compose files use it.
std::string setting_in(const config::Values& values, const std::string& key) {
  const auto found = values.find(key);
  return found == values.end() ? "" : std::string(trim_blanks(found->second));
}

std::vector<Settings::Source> sources_among(const config::Values& values, std::initializer_list<const char*> keys) {
  std::vector<Settings::Source> out;
  for (const char* key : keys)
    if (std::string value = setting_in(values, key); !value.empty()) out.push_back({key, std::move(value)});
  return out;
}

Error both_set(const Settings::Source& a, const Settings::Source& b) {
  return bad_setting(fmt::format("{} and {} are both set; remove one, or make it empty", a.key, b.key));
}

Status choose_stores(const config::Values& values, Settings& out) {
  for (const char* key : {"ssl.keystore.type", "ssl.truststore.type"}) {
    const std::string type = ascii_upper(setting_in(values, key));
    if (!type.empty() && type != "PEM" && type != "PKCS12" && type != "P12" && type != "JKS" && type != "JCEKS")
      return bad_setting(fmt::format("{}: {} is not supported; use PEM or PKCS12", key, type));
  }
  const auto keys = sources_among(values,
                                  {"ssl.keystore.location", "ssl.keystore.key", "ssl.key.location", "ssl.key.pem"});
  const auto chains = sources_among(
      values, {"ssl.keystore.certificate.chain", "ssl.certificate.location", "ssl.certificate.pem"});
  out.trusted = sources_among(
      values, {"ssl.truststore.location", "ssl.truststore.certificates", "ssl.ca.location", "ssl.ca.pem"});
  for (const auto& sources : {keys, chains, out.trusted})
    if (sources.size() > 1) return both_set(sources[0], sources[1]);
  out.own = keys;
  out.own.insert(out.own.end(), chains.begin(), chains.end());
  if (out.own.empty() && out.side == Context::Side::server)
    return bad_setting(
        "TLS needs a key and a certificate: set ssl.keystore.location to a PEM or PKCS12 file with both");
  for (const auto& source : sources_among(values, {"ssl.key.password", "ssl.keystore.password"}))
    out.own_passwords.push_back(source.value);
  for (const auto& source : sources_among(values, {"ssl.truststore.password"}))
    out.trusted_passwords.push_back(source.value);
  if (out.trusted.empty() || out.trusted[0].key != "ssl.ca.location") return {};
  std::error_code unreadable;
  if (std::filesystem::is_directory(out.trusted[0].value, unreadable)) out.trusted_directory = out.trusted[0].value;
  if (out.trusted[0].value == "probe" || !out.trusted_directory.empty()) out.trusted.clear();
  return {};
}

Status choose_checks(const config::Values& values, Settings& out) {
  using enum Settings::PeerCertificate;
  if (out.side == Context::Side::client) {
    const std::string key = "ssl.endpoint.identification.algorithm", algorithm = ascii_lower(setting_in(values, key));
    if (!algorithm.empty() && algorithm != "none" && algorithm != "https")
      return bad_setting(fmt::format("{}: '{}' is neither https nor empty", key, algorithm));
    out.checks_host = !values.contains(key) || algorithm == "https";
    if (ascii_lower(setting_in(values, "enable.ssl.certificate.verification")) == "false")
      out.peer_certificate = ignored;
    return {};
  }
  const std::string auth = ascii_lower(setting_in(values, "ssl.client.auth"));
  if (!auth.empty() && auth != "none" && auth != "requested" && auth != "required")
    return bad_setting(fmt::format("ssl.client.auth: '{}' is none of required, requested and none", auth));
  out.peer_certificate = auth == "required" ? required : auth == "requested" ? requested : ignored;
  if (out.peer_certificate == ignored) {
    out.trusted.clear();
    return Status();
  }
  // Java would trust the public authorities, whose certificates anybody can get.
  if (out.trusted.empty())
    return bad_setting(fmt::format(
        "ssl.client.auth is {}, but nothing says whose certificates to trust: set ssl.truststore.location to the "
        "certificate of the clients' CA",
        auth));
  return {};
}

/// Needs the ciphers: as in Java, a version without one is off.
Status choose_versions(const config::Values& values, Settings& out) {
  const std::string enabled = setting_in(values, "ssl.enabled.protocols");
  bool v1_2 = enabled.empty(), v1_3 = enabled.empty();
  for (const std::string& name : split_list(enabled)) {
    const std::string version = ascii_upper(name);
    v1_2 |= version == "TLSV1.2";
    v1_3 |= version == "TLSV1.3";
    if (!version.starts_with("TLSV1") && !version.starts_with("SSLV"))
      return bad_setting(fmt::format("ssl.enabled.protocols: '{}' is unknown; use TLSv1.2 and TLSv1.3", name));
  }
  if (!v1_2 && !v1_3)
    return bad_setting("ssl.enabled.protocols: versions before TLSv1.2 are not supported; add TLSv1.2 or TLSv1.3");
  if (out.side == Context::Side::client && v1_2 && ascii_upper(setting_in(values, "ssl.protocol")) == "TLSV1.2")
    v1_3 = false;
  v1_2 &= !out.ciphers_1_2.empty();
  v1_3 &= !out.ciphers_1_3.empty();
  if (!v1_2 && !v1_3)
    return bad_setting(
        "ssl.cipher.suites has no suite for the versions in ssl.enabled.protocols; those of TLSv1.3 "
        "begin with TLS_AES_ or TLS_CHACHA20_");
  out.version_min = v1_2 ? TLS1_2_VERSION : TLS1_3_VERSION;
  out.version_max = v1_3 ? TLS1_3_VERSION : TLS1_2_VERSION;
  return {};
}

Status choose_ciphers(const config::Values& values, Settings& out) {
  const std::vector<std::string> names = split_list(setting_in(values, "ssl.cipher.suites"));
  // A client may have librdkafka's form: a list in OpenSSL's spelling, for TLS 1.2.
  const bool librdkafka = out.side == Context::Side::client && names.size() == 1 && !names[0].starts_with("TLS_");
  if (names.empty() || librdkafka) {
    out.ciphers_1_2 = librdkafka ? names[0] : "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20";
    out.ciphers_1_3 = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
    return {};
  }
  for (const std::string& name : names) {
    if (name == "TLS_EMPTY_RENEGOTIATION_INFO_SCSV") continue;
    const std::string_view spelled = OPENSSL_cipher_name(name.c_str());
    if (spelled == "(NONE)" || name.find("_anon_") != std::string::npos || name.find("_NULL_") != std::string::npos)
      return bad_setting(
          fmt::format("ssl.cipher.suites: {} is unknown or unsafe; use standard names such as TLS_AES_256_GCM_SHA384, "
                      "or remove the key",
                      name));
    std::string& list = spelled == name ? out.ciphers_1_3 : out.ciphers_1_2;
    list.append(list.empty() ? "" : ":").append(spelled);
  }
  return {};
}

}  // namespace

Result<Settings> Settings::from(const config::Values& values, Context::Side side) {
  const std::string engine = setting_in(values, "ssl.engine.factory.class");
  if (!engine.empty() && engine != "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory")
    return bad_setting(fmt::format(
        "ssl.engine.factory.class: the Java class {} cannot be loaded; remove the key, and use ssl.keystore.location",
        engine));
  Settings out;
  out.side = side;
  TRY(choose_stores(values, out));
  TRY(choose_checks(values, out));
  TRY(choose_ciphers(values, out));
  TRY(choose_versions(values, out));
  const std::string rules = setting_in(values, "ssl.principal.mapping.rules");
  TRY_ASSIGN(out.rules, PrincipalRules::parse(rules.empty() ? "DEFAULT" : rules));
  return out;
}

}  // namespace weir::tls
