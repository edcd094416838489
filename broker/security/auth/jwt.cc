#include "broker/security/auth/jwt.h"

#include <cjose/cjose.h>
#include <openssl/err.h>

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "base/auth/token_text.h"
#include "base/config/properties.h"
#include "base/http/reply_limits.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/split.h"

namespace weir::broker {
namespace {

Error bad_token(std::string why) { return {ErrorCode::sasl_authentication_failed, "token", std::move(why)}; }

struct WebKey {
  std::string kty, kid, use, alg, n, e, crv, x, y;
  template <class V>
  void fields(V& v) const {
    v.field("kty", kty).field("kid", kid).field("use", use).field("alg", alg);
    v.field("n", n).field("e", e).field("crv", crv).field("x", x).field("y", y);
  }
};

struct EllipticCurve {
  std::string_view name, algorithm;
  size_t bytes;
};
constexpr EllipticCurve kCurves[] = {{"P-256", "ES256", 32}, {"P-384", "ES384", 48}, {"P-521", "ES512", 66}};
constexpr std::string_view kRsaAlgorithms[] = {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"};

/// The bytes of a number, without leading zeros; empty if it is malformed.
std::string key_number(const std::string& text) {
  const std::string bytes = auth::decode_base64url(text).value_or("");
  return bytes.substr(std::min(bytes.find_first_not_of('\0'), bytes.size()));
}

struct TokenParts {
  std::string algorithm, claims, signature;
  std::optional<std::string> key_id;
};

Result<TokenParts> split_token(std::string_view token) {
  const Error malformed = bad_token("it is not a JSON Web Token");
  if (token.size() > auth::kTokenBytesMax || std::ranges::count(token, '.') != 2) return malformed;
  const size_t first = token.find('.'), second = token.rfind('.');
  const auto header = auth::decode_base64url(token.substr(0, first));
  auto claims = auth::decode_base64url(token.substr(first + 1, second - first - 1));
  auto signature = auth::decode_base64url(token.substr(second + 1));
  if (!header || !claims || !signature) return malformed;
  TokenParts parts{"", std::move(*claims), std::move(*signature), {}};
  std::optional<std::vector<std::string>> critical;
  const Status read = JsonFields::parse(*header, JsonFields::Check::types, [&](JsonFields& fields) {
    fields.field("alg", parts.algorithm).field("kid", parts.key_id).field("crit", critical);
  });
  if (!read || parts.algorithm.empty()) return malformed;
  if (critical) return bad_token("its header has critical extensions");  // RFC 7515 §4.1.11
  return parts;
}

}  // namespace

struct KeySet::Key {
  std::string id;
  std::vector<std::string_view> algorithms;
  size_t signature_bytes = 0;
  std::unique_ptr<cjose_jwk_t, bool (*)(cjose_jwk_t*)> native{nullptr, cjose_jwk_release};

  /// cjose gets only the public numbers, and only of plausible sizes.
  explicit Key(const WebKey& given) : id(given.kid) {
    JsonWriter json;
    json.begin_object().field("kty", given.kty);
    const auto* curve = std::ranges::find(kCurves, given.crv, &EllipticCurve::name);
    if (given.kty == "RSA") {
      const std::string n = key_number(given.n), e = key_number(given.e);
      if (n.size() < 256 || n.size() > 2048 || e.empty() || e.size() > 8 || e == "\1") return;
      json.field("n", auth::base64url_of(n)).field("e", auth::base64url_of(e));
      algorithms.assign(std::begin(kRsaAlgorithms), std::end(kRsaAlgorithms));
      signature_bytes = n.size();
    } else if (given.kty == "EC" && curve != std::end(kCurves)) {
      const std::string x = key_number(given.x), y = key_number(given.y);
      if (std::max(x.size(), y.size()) > curve->bytes) return;
      const auto padded = [&](const std::string& n) {
        return auth::base64url_of(std::string(curve->bytes - n.size(), '\0') + n);
      };
      json.field("crv", given.crv).field("x", padded(x)).field("y", padded(y));
      algorithms = {curve->algorithm};
      signature_bytes = 2 * curve->bytes;
    }
    if (!given.alg.empty()) std::erase_if(algorithms, [&](std::string_view name) { return name != given.alg; });
    if (algorithms.empty() || (!given.use.empty() && given.use != "sig")) return;
    const std::string& text = json.end_object().text();
    native.reset(cjose_jwk_import(text.data(), text.size(), nullptr));
    ERR_clear_error();
  }

  /// cjose reads the header again, and might take another of two algorithms in it.
  bool signed_it(std::string_view token, const TokenParts& parts) const {
    if (parts.signature.size() != signature_bytes) return false;
    const std::unique_ptr<cjose_jws_t, void (*)(cjose_jws_t*)> jws(
        cjose_jws_import(token.data(), token.size(), nullptr), cjose_jws_release);
    const char* algorithm = jws ? cjose_header_get(cjose_jws_get_protected(jws.get()), "alg", nullptr) : nullptr;
    const bool valid = algorithm && parts.algorithm == algorithm && cjose_jws_verify(jws.get(), native.get(), nullptr);
    ERR_clear_error();  // TLS runs on the same threads, and would take these errors for its own
    return valid;
  }
};

Result<KeySet> KeySet::parse(std::string_view json) {
  constexpr size_t kValuesOfKeyMax = 100;
  TRY(check_json_limits(json, kKeysMax * kValuesOfKeyMax));
  std::optional<std::vector<WebKey>> given;
  const Status read = JsonFields::parse(json, JsonFields::Check::none,
                                        [&](JsonFields& fields) { fields.field("keys", given); });
  if (!read || !given) return Error(ErrorCode::malformed, "keys", "it is not a JSON Web Key Set, {\"keys\":[…]}");
  if (given->size() > kKeysMax)
    return Error(ErrorCode::malformed, "keys", fmt::format("it has over {} keys", kKeysMax));
  KeySet set;
  for (const WebKey& one : *given)
    if (auto key = std::make_shared<const Key>(one); key->native) set.keys_.push_back(std::move(key));
  return set;
}

Result<std::string> KeySet::verify(std::string_view token) const {
  TRY_ASSIGN(TokenParts parts, split_token(token));
  if (parts.algorithm == "none" || parts.signature.empty()) return bad_token("it is not signed");
  if (std::ranges::count(kRsaAlgorithms, parts.algorithm) == 0 &&
      std::ranges::count(kCurves, parts.algorithm, &EllipticCurve::algorithm) == 0)
    return bad_token("its algorithm is not one of RS, PS or ES with 256, 384 or 512 bits");
  bool named = false;
  for (const auto& key : keys_) {
    if (parts.key_id && *parts.key_id != key->id) continue;
    named = parts.key_id.has_value();
    if (std::ranges::count(key->algorithms, parts.algorithm) > 0 && key->signed_it(token, parts))
      return std::move(parts.claims);
  }
  if (named) return bad_token("its signature is wrong");
  return Error(ErrorCode::not_found, "token", "it is not signed with one of the issuer's keys");
}

Result<std::string> unsigned_claims(std::string_view token) {
  TRY_ASSIGN(TokenParts parts, split_token(token));
  if (parts.algorithm != "none" || !parts.signature.empty())
    return bad_token("it is signed, and this listener has no keys to check that");
  return std::move(parts.claims);
}

Result<Bearer> check_claims(std::string_view json, const ClaimRules& rules, WallMillis now_ms) {
  constexpr size_t kUserBytesMax = 1024;
  std::optional<double> expires, not_before, issued;
  std::optional<std::string> audience;
  std::optional<std::vector<std::string>> audiences;
  std::string issuer, user, scope;
  std::vector<std::string> scopes;
  const Status times = JsonFields::parse(json, JsonFields::Check::types, [&](JsonFields& fields) {
    fields.field("exp", expires).field("nbf", not_before).field("iat", issued);
  });
  const Status names = JsonFields::parse(json, JsonFields::Check::none, [&](JsonFields& fields) {
    fields.field("iss", issuer).field(rules.user_claim, user);
    fields.field("aud", audience).field("aud", audiences);  // either one text or a list, and so is the scope
    fields.field(rules.scope_claim, scope).field(rules.scope_claim, scopes);
  });
  if (!times || !names) return bad_token("its claims cannot be read");
  const auto in_ms = [](double seconds) { return static_cast<WallMillis>(std::clamp(seconds, 0.0, 1e12) * 1000); };
  if (!expires) return bad_token("it has no expiry time (exp)");
  if (now_ms - rules.skew_ms >= in_ms(*expires) || *expires < std::max(issued, not_before))
    return bad_token("it has expired");
  if (not_before && now_ms + rules.skew_ms < in_ms(*not_before)) return bad_token("it is not valid yet (nbf)");
  if (!rules.issuer.empty() && issuer != rules.issuer)
    return bad_token("its issuer is not that of sasl.oauthbearer.expected.issuer");
  if (audience) audiences = std::vector{*audience};
  if (!rules.any_audience && (audiences || !rules.audiences.empty()) &&
      (!audiences || std::ranges::find_first_of(*audiences, rules.audiences) == audiences->end()))
    return bad_token("its audience is not in sasl.oauthbearer.expected.audience");
  for (const std::string& needed : rules.scopes) {
    if (std::ranges::count(scopes, needed) == 0 && (' ' + scope + ' ').find(' ' + needed + ' ') == std::string::npos)
      return bad_token("it lacks a required scope");
  }
  if (trim_blanks(user).empty() || user.size() > kUserBytesMax)
    return bad_token(fmt::format("its claim {} is not a user's name", rules.user_claim));
  return Bearer{std::move(user), in_ms(*expires)};
}

}  // namespace weir::broker
