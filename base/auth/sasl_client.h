#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/config/properties.h"
#include "base/util/result.h"

namespace weir::auth {

/// The client's side of one login. It does no I/O: the caller carries its messages in SaslAuthenticate requests.
class SaslExchange {
 public:
  virtual ~SaslExchange() = default;
  /// Takes the server's last message (empty at first), and returns the next one for it; nothing once the login is
  /// complete. Errors: sasl_authentication_failed.
  virtual Result<std::optional<std::string>> step(std::string_view from_server) = 0;
};

/// The credentials of a command or of a node. Any thread may use it.
class SaslClient {
 public:
  /// From a client's settings: sasl.mechanism and sasl.jaas.config, or librdkafka's sasl.username and sasl.password;
  /// for OAUTHBEARER also sasl.oauthbearer.*. Errors: invalid_config, naming the key and never a secret.
  static Result<std::shared_ptr<SaslClient>> from(const config::Values& settings);
  virtual ~SaslClient() = default;
  virtual std::string_view mechanism() const = 0;
  /// Empty for a token.
  virtual std::string user() const = 0;
  /// With OAUTHBEARER it may block while it gets a token. Errors: sasl_authentication_failed, connection_failed.
  virtual Result<std::unique_ptr<SaslExchange>> begin() = 0;
};

}  // namespace weir::auth
