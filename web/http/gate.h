#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/auth/guessing.h"
#include "base/auth/logins.h"
#include "base/util/shares.h"
#include "web/http/access.h"
#include "web/http/known_logins.h"
#include "web/http/server.h"
#include "web/http/session_cookie.h"
#include "web/live/loop.h"

namespace weir::web {

/// A session that another node keeps, as that node last described it.
struct RemoteSession {
  SessionId id;
  int64_t ask_at_ms = 0;
  bool ended = false;
};

/// The sender of a request.
struct Caller {
  /// `none`: the server needs no login. `header`: Authorization.
  enum class Proof : uint8_t { none, header, session, certificate };
  Proof proof;
  auth::Rights rights;
  std::string principal;                    // for the audit log
  std::optional<auth::Login> login{};       // by a password or a JSON Web Token
  std::string session{};                    // its digest
  std::shared_ptr<RemoteSession> remote{};  // instead of `login` and `session`
};

/// Finds out who sends a request, and keeps the sessions of browsers. Lives on the web thread, where it calls each
/// `Done` once, now or later. Errors: sasl_authentication_failed, and those of auth::Logins.
class Gate : public std::enable_shared_from_this<Gate> {
 public:
  using Done = std::function<void(Result<Caller>)>;
  Gate(const WebOptions& options, std::shared_ptr<Loop> loop);

  bool takes_passwords() const { return options_.logins != nullptr && options_.logins->takes_passwords(); }
  bool takes_tokens() const { return options_.token || takes_web_tokens(); }

  /// Identifies the user by the Authorization header if there is one, else by the cookie, else by the certificate.
  void identify(const AccessRequest& request, Done done);
  /// The sender of a request that needs no login.
  Caller without_login(const AccessRequest& request) const;
  void check_password(std::string user, std::string password, const std::string& address, Done done);
  /// weir.http.token, or a JSON Web Token.
  void check_token(std::string token, const std::string& address, Done done);
  /// Whether a caller who was identified earlier is still logged in.
  bool holds(const Caller& caller);

  /// Ends the cookie's session, and returns the Set-Cookie header of a new one.
  std::string open_session(const Caller& caller, const SessionCookie& cookie);
  void close_session(const SessionCookie& cookie, std::function<void()> done);
  /// See WebServer::share_sessions(). On any thread.
  service::Route share_sessions(BrokerId node, CallNode call);

 private:
  Result<Caller> without_session(const AccessRequest& request, bool had_cookie) const;
  /// Null if it has ended.
  const KnownLogins::Entry* own_session(const std::string& digest);

  // These are in gate_peers.cc.
  bool is_remote(const SessionId& id) const;
  /// Asks the session's node who has it. Errors: not_found if it has ended or the node is silent; limit_reached.
  void ask_about(const SessionId& id, bool ends, const std::string& address, Done done);
  service::Reply tell_about(const service::Request& request);
  bool remote_holds(const std::shared_ptr<RemoteSession>& session);

  bool takes_web_tokens() const { return options_.logins != nullptr && options_.logins->takes_tokens(); }
  bool is_own_token(std::string_view token) const;
  bool holds(const std::optional<auth::Login>& login) const;
  Caller caller_of(Caller::Proof proof, std::optional<auth::Login> login, std::string_view address) const;
  void check_header(const AccessRequest& request, Done done);
  void judge_token(std::string token, const std::string& address, Done done);
  auth::Logins::Done on_web_thread(const std::string& address, Done done);
  /// Records the failure, and reports it late, as auth::Logins does.
  void refuse(const auth::Identity& claimed, const std::string& why, Done done);

  const WebOptions& options_;
  std::shared_ptr<Loop> loop_;
  auth::GuessPace token_pace_;  // for weir.http.token; auth::Logins paces the passwords
  BrokerId node_ = kNoBroker;
  CallNode call_node_;
  Shares questions_;  // open ones, by the address of the request
  KnownLogins sessions_;
  KnownLogins headers_;  // checking a password takes milliseconds, and a script sends it with each request
};

}  // namespace weir::web
