#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "base/util/types.h"

/// Checks JSON Web Tokens (RFC 7519); cjose verifies their signatures. Any thread may use it.
namespace weir::broker {

/// The public keys in a JSON Web Key Set (RFC 7517) that can verify signatures.
class KeySet {
 public:
  static constexpr size_t kKeysMax = 256;
  /// Leaves out all but RSA keys of 2048 to 16384 bits and EC keys. Errors: malformed.
  static Result<KeySet> parse(std::string_view json);
  bool empty() const { return keys_.empty(); }

  /// Returns the claims, as JSON. Errors: not_found if the set may lack the token's key; sasl_authentication_failed.
  Result<std::string> verify(std::string_view token) const;

 private:
  struct Key;
  std::vector<std::shared_ptr<const Key>> keys_;
};

/// The claims of a token that has no signature. Errors: sasl_authentication_failed.
Result<std::string> unsigned_claims(std::string_view token);

struct ClaimRules {
  std::string issuer{};                  // empty: any
  std::vector<std::string> audiences{};  // empty: the token must name none
  bool any_audience = false;
  std::string user_claim = "sub", scope_claim = "scope";
  std::vector<std::string> scopes{};  // the token must have them all
  int64_t skew_ms = 0;
};
struct Bearer {
  std::string user;
  WallMillis expires_ms = 0;
};
/// Errors: sasl_authentication_failed, with a reason that the client may read.
Result<Bearer> check_claims(std::string_view json, const ClaimRules& rules, WallMillis now_ms);

}  // namespace weir::broker
