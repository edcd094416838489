#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/security/auth/login_checks.h"
#include "broker/security/auth/mechanisms.h"

namespace weir::broker {

/// The server's side of one login, with any mechanism. It knows nothing of connections. Lives on the event loop.
class SaslServer : public std::enable_shared_from_this<SaslServer> {
 public:
  struct Step {
    enum class Kind : uint8_t {
      challenge,  // send `message`, and pass the client's next one
      accepted,   // send `message`
      refused,    // `message` is the error's text
      undecided,  // close the connection without an error, so that the client tries again
    };
    Kind kind;
    std::string message{};
    /// Its code is that of a failure in exactly one step, which for a token is the challenge before the refusal.
    LoginVerdict verdict{};
  };
  using Done = std::function<void(const Step&)>;

  SaslServer(LoginChecks& checks, const Realm& realm, std::string host, bool repeated)
      : checks_(checks), realm_(realm), host_(std::move(host)), repeated_(repeated) {}

  /// Calls `done` once, possibly at once. Precondition: this is the first step, or the last one was a challenge.
  void step(std::string_view message, const Done& done);

 private:
  void plain(std::string_view message, const Done& done);
  void bearer(std::string_view message, const Done& done);
  void begin_scram(std::string_view message, const Done& done);
  Step finish_scram(std::string_view message);
  Step refusal(const Error& error, std::string user = {}) const;

  LoginChecks& checks_;
  const Realm& realm_;
  const std::string host_;
  const bool repeated_;  // a re-authentication
  std::optional<ScramServer> scram_;
  auth::ScramCredential offered_;  // its salt and iterations
  std::string token_error_;
};

}  // namespace weir::broker
