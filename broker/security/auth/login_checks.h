#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <tuple>
#include <vector>

#include "base/auth/guessing.h"
#include "base/util/shares.h"
#include "broker/security/auth/fair_work.h"
#include "broker/security/auth/issuer_keys.h"

namespace weir::broker {

/// The result of checking a password or a token.
struct LoginVerdict {
  /// none, sasl_authentication_failed, or why it cannot be told yet: broker_not_available, limit_reached.
  ErrorCode code = ErrorCode::none;
  std::string user{};    // This user logged in, or the client claimed to be this user.
  std::string reason{};  // for the operator; that of a token is for the client, too
  bool stored = false;   // the user is one of the metadata
  std::optional<WallMillis> expires_ms{};
  Duration wait{0};           // before the client may learn it
  bool tells_reason = false;  // a client that is refused over HTTP gets the reason
};

inline LoginVerdict refused_token(const std::string& user, const std::string& why) {
  return {.code = ErrorCode::sasl_authentication_failed,
          .user = user,
          .reason = "the token is refused: " + why,
          .tells_reason = true};
}

/// Checks passwords and tokens for all listeners and for HTTP. What takes long runs off the event loop. Lives on the
/// event loop; each `done` is called once, there, and possibly at once.
class LoginChecks {
 public:
  using Done = std::function<void(LoginVerdict)>;
  explicit LoginChecks(io::Runtime& runtime) : runtime_(runtime), passwords_(runtime), tokens_(runtime) {}

  /// Once for each realm, which must outlive this object. Errors: invalid_config.
  Status add(const Realm& realm);
  /// Fetches the keys of all issuers.
  void reload_keys(std::function<void(Status)> done);
  /// The first call ends the start, during which the users are not known.
  void set_users(std::shared_ptr<const auth::UserTable> users);
  /// Null during the start. Any thread may call it.
  std::shared_ptr<const auth::UserTable> users() const;
  /// Calls `done` with true once the users are known, or with false after some seconds or if too many wait.
  void with_users(std::function<void(bool)> done);

  /// Against the realm's passwords and, for clients, the SCRAM users. A right password is cheap to check again.
  void check_password(const Realm& realm, const std::string& user, const std::string& password, const std::string& host,
                      Done done);
  void check_token(const Realm& realm, std::string token, const std::string& host, const Done& done);
  /// Counts the verdict on a password and sets its wait, or replaces it with limit_reached. check_password() does so
  /// itself.
  LoginVerdict paced(LoginVerdict verdict, const std::string& host);
  /// An address whose logins were slowed down in the last minute; empty if there is none.
  std::string slowed_host() const { return runtime_.now() < slowed_until_ ? slowed_host_ : ""; }
  /// See IssuerKeys::problem(). Empty for a realm without an issuer.
  std::string why_without_keys(const Realm& realm) const;

  std::optional<auth::ScramCredential> stored_credential(const std::string& user, auth::Scram mechanism) const;
  /// For a user who has no credential: one that fits no password, with a salt and iterations like those of some real
  /// user.
  auth::ScramCredential decoy_for(const std::string& user, auth::Scram mechanism) const;
  /// The credential of a password in the settings. It takes milliseconds once for each salt.
  const auth::ScramCredential& credential_of(const std::string& password, auth::Scram mechanism,
                                             const auth::ScramCredential& like);

 private:
  struct Waiting {
    MonoTime until;
    std::function<void(bool)> done;
  };
  void end_waits();
  void check_stored(const std::string& user, const std::string& password, const std::string& host, bool queued,
                    const Done& done);
  void verify(const Realm& realm, const std::shared_ptr<const std::string>& token, const std::string& host,
              bool may_fetch, const Done& done);

  io::Runtime& runtime_;
  const std::string secret_ = auth::secret_bytes(32);
  mutable std::mutex mutex_;  // for changes of users_, and for other threads' reads
  std::shared_ptr<const auth::UserTable> users_;
  std::deque<Waiting> waiting_;
  io::Timer wait_timer_{[this] { end_waits(); }};
  std::map<std::string, std::string> right_;  // by user: an HMAC of the last right password and of its credential
  std::map<std::tuple<std::string, auth::Scram, std::string, int32_t>, auth::ScramCredential> derived_;
  std::vector<std::pair<const Realm*, std::unique_ptr<IssuerKeys>>> issuers_;
  auth::GuessPace pace_;
  Shares checking_;  // open checks of passwords, by address and name
  std::string slowed_host_;
  MonoTime slowed_until_{0};
  FairWork passwords_, tokens_;
};

}  // namespace weir::broker
