#include "tools/admin/client/security.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include <fmt/format.h>

#include "base/config/config.h"
#include "base/config/providers.h"
#include "base/text/ascii.h"
#include "base/text/saved_text.h"
#include "base/text/split.h"

namespace weir::client {
namespace {

/// With any of these, the user expects TLS or a login.
constexpr std::array kStoreKeys{"ssl.truststore.location", "ssl.truststore.certificates",
                                "ssl.keystore.location",   "ssl.keystore.key",
                                "ssl.ca.location",         "ssl.ca.pem",
                                "ssl.key.location",        "ssl.key.pem"};
constexpr std::array kCredentialKeys{"sasl.jaas.config", "sasl.username", "sasl.password",
                                     "sasl.oauthbearer.token.endpoint.url"};
constexpr std::array kSecretKeys{"sasl.password", "ssl.key.password", "ssl.keystore.password",
                                 "ssl.truststore.password"};
/// librdkafka's keys that restrict TLS in a way that Weir's client cannot.
constexpr std::array kUnmetTlsKeys{"ssl.crl.location", "ssl.curves.list", "ssl.sigalgs.list", "ssl.providers"};
/// The other keys of security that clients have and brokers lack, or that are likely to be mistyped.
constexpr std::array kOtherClientKeys{"security.protocol",
                                      "sasl.mechanism",
                                      "sasl.mechanisms",
                                      "sasl.kerberos.principal",
                                      "sasl.kerberos.keytab",
                                      "sasl.oauthbearer.config",
                                      "sasl.oauthbearer.method",
                                      "sasl.oauthbearer.client.id",
                                      "sasl.oauthbearer.client.secret",
                                      "sasl.oauthbearer.extensions",
                                      "sasl.oauthbearer.grant.type",
                                      "sasl.oauthbearer.header.urlencode",
                                      "ssl.ca.certificate.stores",
                                      "ssl.certificate.location",
                                      "ssl.certificate.pem",
                                      "enable.ssl.certificate.verification",
                                      "enable.sasl.oauthbearer.unsecure.jwt"};

Error bad_client_setting(std::string why) { return {ErrorCode::invalid_config, "config", std::move(why)}; }

std::string value_in(const config::Values& settings, const std::string& key) {
  const auto found = settings.find(key);
  return found == settings.end() ? "" : std::string(trim_blanks(found->second));
}

bool has_security_prefix(std::string_view key) {
  return key.starts_with("ssl.") || key.starts_with("sasl.") || key.starts_with("security.");
}

/// Whether the key is about security. Errors: it is a misspelling of one that is.
Result<bool> is_security_key(const std::string& key) {
  constexpr size_t kKeyBytesMax = 100;
  if (key.size() > kKeyBytesMax) return false;
  if (config::find_broker_key(key) != nullptr || config::is_accepted_key(key)) return has_security_prefix(key);
  std::string dotted = ascii_lower(key);
  std::ranges::replace_if(
      dotted, [](char c) { return c == '_' || c == '-'; }, '.');
  std::vector<std::string> known(kOtherClientKeys.begin(), kOtherClientKeys.end());
  known.insert(known.end(), kUnmetTlsKeys.begin(), kUnmetTlsKeys.end());
  known.insert(known.end(), kStoreKeys.begin(), kStoreKeys.end());
  known.insert(known.end(), kCredentialKeys.begin(), kCredentialKeys.end());
  if (std::ranges::count(known, key) > 0) return true;
  if (const auto near = config::nearest_key(dotted); near && has_security_prefix(*near)) known.push_back(*near);
  const auto distance = [&](const std::string& other) { return edit_distance(dotted, other); };
  const std::string nearest = std::ranges::min(known, {}, distance);
  if (distance(nearest) <= 2) return bad_client_setting(fmt::format("unknown key {}; did you mean {}?", key, nearest));
  if (!has_security_prefix(dotted)) return false;
  // A line that has lost its '=' may have a password in its key.
  const auto begins_it = [&](const char* secret) { return key.starts_with(secret); };
  const auto secret = std::ranges::find_if(kSecretKeys, begins_it);
  if (secret != kSecretKeys.end()) return bad_client_setting(fmt::format("an '=' must follow {}", *secret));
  return bad_client_setting(fmt::format("unknown key {}; correct it, or remove it", key));
}

Status take_second_spelling(config::Values& settings, const std::string& key, const std::string& second) {
  auto entry = settings.extract(second);
  if (!entry || settings.try_emplace(key, entry.mapped()).first->second == entry.mapped()) return {};
  return bad_client_setting(fmt::format("{} and {} differ; remove one of them", key, second));
}

/// A file that only looks as if it asked for TLS would send a password in the clear.
Status check_all_have_effect(const config::Values& settings) {
  const std::string protocol = ascii_upper(value_in(settings, "security.protocol"));
  const auto first_set = [&](const auto& keys) -> const char* {
    const auto found = std::ranges::find_if(keys, [&](const char* key) { return !value_in(settings, key).empty(); });
    return found == keys.end() ? nullptr : *found;
  };
  if (const char* unmet = first_set(kUnmetTlsKeys))
    return bad_client_setting(fmt::format("{} is not supported, and TLS would be weaker without it; remove it", unmet));
  const char *store = first_set(kStoreKeys), *credential = first_set(kCredentialKeys);
  const bool has_tls = protocol.ends_with("SSL"), has_sasl = protocol.starts_with("SASL");
  const char* idle = credential && !has_sasl ? credential : has_tls ? nullptr : store;
  if (idle == nullptr) return {};
  const bool wants_tls = store || has_tls, wants_sasl = credential || has_sasl;
  return bad_client_setting(
      fmt::format("{} has no effect, because security.protocol is {}; set it to {}{}, or remove {}", idle,
                  protocol.empty() ? "missing" : protocol, wants_sasl ? "SASL_" : "",
                  wants_tls ? "SSL" : "SSL or SASL_PLAINTEXT", idle));
}

Result<CommandConfig> command_config_in(std::string_view bytes, const std::string& path) {
  if (bytes.starts_with("-----BEGIN "))
    return bad_client_setting("this is PEM; --command-config takes a client's properties, which name such files");
  TRY_ASSIGN(const config::Values all, config::parse_properties(bytes));
  config::Values used;
  std::vector<std::string> ignored;
  for (const auto& [key, value] : all) {
    TRY_ASSIGN(const bool is_security, is_security_key(key));
    if (!is_security && key != "bootstrap.servers" && key != "metadata.broker.list" && key != "client.id") {
      ignored.push_back(key);
      continue;
    }
    const auto resolved = config::resolve_placeholders(value, all);
    if (!resolved) return bad_client_setting(fmt::format("{}: {}", key, resolved.error().detail));
    used[key] = trim_blanks(*resolved);
  }
  TRY(take_second_spelling(used, "sasl.mechanism", "sasl.mechanisms"));
  TRY(take_second_spelling(used, "bootstrap.servers", "metadata.broker.list"));
  TRY(check_all_have_effect(used));
  CommandConfig out{nullptr, value_in(used, "bootstrap.servers"), value_in(used, "client.id"), std::move(ignored)};
  if (out.client_id.size() > INT16_MAX) return bad_client_setting("client.id may have at most 32,767 bytes");
  TRY_ASSIGN(out.security, Security::from(used, path));
  return out;
}

}  // namespace

Result<std::shared_ptr<const Security>> Security::from(const config::Values& settings, std::string source) {
  const std::string protocol = ascii_upper(value_in(settings, "security.protocol"));
  Security out{nullptr, nullptr, settings, std::move(source)};
  if (protocol == "SSL" || protocol == "SASL_SSL") {
    TRY_ASSIGN(out.tls, tls::Context::load(settings, tls::Context::Side::client));
  }
  if (protocol == "SASL_PLAINTEXT" || protocol == "SASL_SSL") {
    TRY_ASSIGN(out.sasl, auth::SaslClient::from(settings));
  }
  if (!out.tls && !out.sasl && !protocol.empty() && protocol != "PLAINTEXT")
    return bad_client_setting("security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  return std::make_shared<const Security>(std::move(out));
}

Result<CommandConfig> CommandConfig::read(const std::string& path) {
  // Standard input belongs to the command.
  const auto bytes = read_saved_bytes(path == "-" ? "./-" : path, config::kFileBytesMax);
  if (!bytes) return Error(ErrorCode::invalid_argument, "client", "--command-config " + bytes.error().detail);
  return parse(*bytes, path);
}

Result<CommandConfig> CommandConfig::parse(std::string_view bytes, const std::string& path) {
  auto parsed = command_config_in(bytes, path);
  if (parsed) return parsed;
  return Error(ErrorCode::invalid_argument, "client", fmt::format("{}: {}", path, parsed.error().detail));
}

std::string command_config_variable() {
  const char* value = std::getenv("WEIR_COMMAND_CONFIG");
  return value == nullptr ? "" : value;
}

}  // namespace weir::client
