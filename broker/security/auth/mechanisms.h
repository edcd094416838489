#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/auth/scram.h"
#include "base/util/result.h"

/// The messages of the mechanisms, as a server reads and writes them. Errors: sasl_authentication_failed with Kafka's
/// text for the client; malformed with a reason for the operator, where Kafka tells the client nothing specific.
namespace weir::broker {

/// Limits every message of a login except a token.
inline constexpr size_t kLoginMessageBytesMax = 8 << 10;

/// RFC 4616.
struct PlainMessage {
  std::string user, password;
};
Result<PlainMessage> parse_plain(std::string_view message);

/// RFC 7628 §3.1. Extensions are ignored.
struct BearerMessage {
  std::string token, authorization_id;
};
Result<BearerMessage> parse_bearer(std::string_view message);

/// One exchange of RFC 5802, without channel binding. Call its methods in this order.
class ScramServer {
 public:
  /// Takes the client's first message.
  static Result<ScramServer> begin(auth::Scram mechanism, std::string_view message);
  const std::string& user() const { return user_; }
  /// The server's first message, with the salt and iterations of `credential`.
  const std::string& challenge(const auth::ScramCredential& credential, std::string_view server_nonce);
  /// Takes the client's final message.
  Status take_proof(std::string_view message);
  /// The server's final message, if the proof is that of `credential`.
  std::optional<std::string> accept(const auth::ScramCredential& credential) const;

 private:
  auth::Scram mechanism_ = auth::Scram::sha256;
  std::string user_, header_, client_nonce_, nonce_, challenge_, proof_;
  std::string signed_;  // the RFC's AuthMessage, so far
};

}  // namespace weir::broker
