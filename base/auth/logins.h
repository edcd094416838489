#pragma once
#include <functional>
#include <optional>
#include <string>

#include "base/auth/rights.h"
#include "base/util/types.h"

namespace weir::auth {

struct Login {
  Identity who;
  std::optional<WallMillis> expires_ms{};  // that of the token
  std::string credential{};                // a digest that changes with the user's password
};

/// Checks credentials that arrive over HTTP against the users and tokens that the node's SASL listeners accept;
/// broker/security/auth implements it. Any thread may use it. `done` is called once, on any thread. Errors:
/// sasl_authentication_failed, which is recorded and comes late; broker_not_available while the node is starting;
/// limit_reached if too many checks are waiting.
class Logins {
 public:
  using Done = std::function<void(Result<Login>)>;
  virtual ~Logins() = default;
  virtual bool takes_passwords() const = 0;
  virtual bool takes_tokens() const = 0;
  virtual void check_password(std::string user, std::string password, std::string host, Done done) = 0;
  /// A JSON Web Token, as for OAUTHBEARER.
  virtual void check_token(std::string token, std::string host, Done done) = 0;
  /// False once the token has expired, or the user was deleted or got another password.
  virtual bool holds(const Login& login, WallMillis now_ms) const = 0;
};

}  // namespace weir::auth
