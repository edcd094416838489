#include "broker/security/auth/sasl_settings.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "base/auth/jaas.h"
#include "base/auth/token_text.h"
#include "base/config/listener_settings.h"
#include "base/http/http_client.h"
#include "base/text/ascii.h"
#include "base/text/split.h"

namespace weir::broker {
namespace {

constexpr std::string_view kSecurityPackage = "org.apache.kafka.common.security.";
constexpr const char*
    kUnsecuredValidator = "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
constexpr const char* kHandlerKey = "sasl.server.callback.handler.class";
constexpr const char* kUrlKey = "sasl.oauthbearer.jwks.endpoint.url";

Error bad_sasl(std::string why) { return {ErrorCode::invalid_config, "config", std::move(why)}; }

/// The settings of a listener or of one of its mechanisms, with their defaults.
class SaslValues {
 public:
  explicit SaslValues(config::Values set) : set_(std::move(set)) {}
  std::string text(const char* key) const {
    const auto found = set_.find(key);
    return found == set_.end() ? config::find_broker_key(key)->default_text : found->second;
  }
  int64_t number(const char* key) const { return bounded(text(key)); }
  static int64_t bounded(const std::string& text) {
    return std::clamp<int64_t>(std::strtoll(text.c_str(), nullptr, 10), 0, config::kLongestMs);
  }
  bool names_class(const char* key, std::string_view name) const {
    return text(key) == fmt::format("{}{}", kSecurityPackage, name);
  }
  Status check_class(const char* key, std::initializer_list<std::string_view> known) const {
    if (text(key).empty() || std::ranges::any_of(known, [&](auto name) { return names_class(key, name); })) return {};
    return bad_sasl(
        fmt::format("{}: Weir cannot load {}; remove the setting, or name one of Kafka's own classes", key, text(key)));
  }

 private:
  config::Values set_;
};

/// The options are those of Kafka's validator.
ClaimRules rules_for_unsigned_tokens(config::Values& options) {
  options.try_emplace("unsecuredValidatorPrincipalClaimName", "sub");
  options.try_emplace("unsecuredValidatorScopeClaimName", "scope");
  std::string scopes = options["unsecuredValidatorRequiredScope"];
  std::ranges::replace(scopes, ' ', ',');
  return {.any_audience = true,
          .user_claim = options["unsecuredValidatorPrincipalClaimName"],
          .scope_claim = options["unsecuredValidatorScopeClaimName"],
          .scopes = split_list(scopes),
          .skew_ms = SaslValues::bounded(options["unsecuredValidatorAllowableClockSkewMs"])};
}

Status add_token_rules(const SaslValues& values, config::Values& options, Realm& realm, config::Warnings& warnings) {
  TRY(values.check_class("sasl.oauthbearer.jwt.validator.class",
                         {"oauthbearer.DefaultJwtValidator", "oauthbearer.BrokerJwtValidator"}));
  const std::string url = values.text(kUrlKey);
  if (values.names_class(kHandlerKey, kUnsecuredValidator)) {
    if (!url.empty()) return bad_sasl(fmt::format("{} checks no signatures, so remove it or {}", kHandlerKey, kUrlKey));
    warnings.emplace_back(
        "OAUTHBEARER accepts UNSIGNED tokens, so ANYBODY can log in as ANY user; use this only in tests");
    realm.claims = rules_for_unsigned_tokens(options);
    return {};
  }
  if (url.empty()) {
    return bad_sasl(
        fmt::format("OAUTHBEARER needs {}, the URL of the issuer's keys; see docs/operate/logins.md", kUrlKey));
  }
  if (!auth::path_of_file_url(url) && !Url::parse(url))
    return bad_sasl(fmt::format("{} must begin with https://, http:// or file:/", kUrlKey));
  realm.keys = {url, options["ssl.truststore.location"],
                std::chrono::milliseconds(values.number("sasl.oauthbearer.jwks.endpoint.refresh.ms"))};
  realm.claims = {.issuer = values.text("sasl.oauthbearer.expected.issuer"),
                  .audiences = split_list(values.text("sasl.oauthbearer.expected.audience")),
                  .user_claim = values.text("sasl.oauthbearer.sub.claim.name"),
                  .skew_ms = 1000 * values.number("sasl.oauthbearer.clock.skew.seconds")};
  if (realm.claims.issuer.empty())
    warnings.emplace_back("tokens of any issuer with these keys are accepted; set sasl.oauthbearer.expected.issuer");
  if (realm.claims.audiences.empty())
    warnings.emplace_back("tokens that name an audience are refused; set sasl.oauthbearer.expected.audience");
  return {};
}

Result<Realm> realm_of(const SaslValues& values, const SaslListener& listener, const std::string& mechanism,
                       config::Warnings& warnings) {
  Realm realm{mechanism, auth::scram_named(mechanism), values.number("connections.max.reauth.ms"),
              listener.for_clients};
  if (!realm.scram && !realm.takes_tokens() && mechanism != "PLAIN") {
    return bad_sasl(fmt::format(
        "sasl.enabled.mechanisms: {} is not supported; list only PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER",
        mechanism == "GSSAPI" ? "Kerberos (GSSAPI, the default)" : mechanism));
  }
  TRY(values.check_class(kHandlerKey,
                         {"plain.internals.PlainServerCallbackHandler", "scram.internals.ScramServerCallbackHandler",
                          "oauthbearer.OAuthBearerValidatorCallbackHandler",
                          "oauthbearer.secured.OAuthBearerValidatorCallbackHandler", kUnsecuredValidator}));
  TRY_ASSIGN(config::Values options, auth::jaas_options(values.text("sasl.jaas.config"), mechanism));
  if (realm.takes_tokens()) {
    TRY(add_token_rules(values, options, realm, warnings));
    return realm;
  }
  constexpr std::string_view kUser = "user_";
  for (const auto& [key, value] : options) {
    if (!key.starts_with(kUser)) continue;
    if (!realm.scram) {
      realm.passwords[key.substr(kUser.size())] = value;
      continue;
    }
    warnings.push_back(
        fmt::format("{} ignores user_NAME in sasl.jaas.config; `weir user add` adds its users", mechanism));
    break;
  }
  if (realm.scram && mechanism == listener.peer_mechanism) realm.passwords[options["username"]] = options["password"];
  std::erase_if(realm.passwords, [](const auto& user) { return user.first.empty() || user.second.empty(); });
  return realm;
}

/// Whether the listener has OAUTHBEARER only from the node's list of mechanisms, and tokens are set up for another one.
bool tokens_are_for_another_listener(const config::BrokerConfig& config, const SaslListener& listener) {
  const auto sets_up_tokens = [&](const std::string& name) {
    const SaslValues values(config::listener_settings(config, name, "OAUTHBEARER"));
    return !values.text(kUrlKey).empty() || values.names_class(kHandlerKey, kUnsecuredValidator);
  };
  constexpr const char* kListKey = "sasl.enabled.mechanisms";
  if (sets_up_tokens(listener.name) || listener.peer_mechanism == "OAUTHBEARER" ||
      config::listener_settings(config, listener.name)[kListKey] != config::listener_settings(config, "")[kListKey])
    return false;
  return std::ranges::any_of(config.set, [&](const auto& entry) {
    const auto key = config::listener_key(entry.first);
    return key && sets_up_tokens(key->listener);
  });
}

}  // namespace

Result<SaslSettings> sasl_settings(const config::BrokerConfig& config, const SaslListener& listener,
                                   config::Warnings& warnings) {
  const auto named = [&](const std::string& text) { return fmt::format("listener {}: {}", listener.name, text); };
  const SaslValues common(config::listener_settings(config, listener.name));
  SaslSettings settings{{}, static_cast<size_t>(common.number("sasl.server.max.receive.size"))};
  config::Warnings own;
  const auto mechanisms = split_list(ascii_upper(common.text("sasl.enabled.mechanisms")));
  for (const std::string& mechanism : mechanisms) {
    if (mechanism == "OAUTHBEARER" && mechanisms.size() > 1 && tokens_are_for_another_listener(config, listener)) {
      own.push_back(fmt::format("OAUTHBEARER is not offered, because {} is not set for this listener", kUrlKey));
      continue;
    }
    if (std::ranges::count(settings.realms, mechanism, &Realm::mechanism) > 0) continue;
    auto realm = realm_of(SaslValues(config::listener_settings(config, listener.name, mechanism)), listener, mechanism,
                          own);
    if (!realm) return bad_sasl(named(realm.error().detail));
    settings.realms.push_back(std::move(*realm));
  }
  if (settings.realms.empty()) return bad_sasl(named("sasl.enabled.mechanisms is empty, so nobody could log in"));
  for (const std::string& warning : own) warnings.push_back(named(warning));
  return settings;
}

}  // namespace weir::broker
