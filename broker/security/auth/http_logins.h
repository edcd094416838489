#pragma once
#include <atomic>
#include <functional>
#include <vector>

#include "base/auth/logins.h"
#include "base/util/lifetime.h"
#include "broker/security/auth/login_checks.h"

namespace weir::broker {

/// Accepts over HTTP whom the listeners for clients accept, except for unsigned tokens.
class HttpLogins final : public auth::Logins {
 public:
  static constexpr size_t kWaitingMax = 2 * FairWork::kWaitingPerHostMax;
  /// Runs a task on the event loop, after a time.
  using Delay = std::function<void(Duration, std::function<void()>)>;

  HttpLogins(io::Runtime& runtime, LoginChecks& checks, auth::Authority& authority, Delay delay, Duration failure_delay)
      : runtime_(runtime),
        checks_(checks),
        authority_(authority),
        delay_(std::move(delay)),
        failure_delay_(failure_delay) {}
  /// Before any other thread uses this object, which the realm must outlive.
  void add(const Realm& realm);

  bool takes_passwords() const override { return !password_realms_.empty(); }
  bool takes_tokens() const override { return !token_realms_.empty(); }
  void check_password(std::string user, std::string password, std::string host, Done done) override;
  void check_token(std::string token, std::string host, Done done) override;
  bool holds(const auth::Login& login, WallMillis now_ms) const override;

 private:
  void on_loop(std::string host, Done done, std::function<void(const LoginChecks::Done&)> check);
  void finish(const LoginVerdict& verdict, const std::string& host, const Done& done);
  void try_token(const std::string& token, const std::string& host, size_t realm, const LoginChecks::Done& done);
  std::string digest_of(const std::string& user) const;

  io::Runtime& runtime_;
  LoginChecks& checks_;
  auth::Authority& authority_;
  const Delay delay_;
  const Duration failure_delay_;
  std::vector<const Realm*> password_realms_, token_realms_;
  /// Stands for a credential that cannot change while the process runs.
  const std::string lasting_ = auth::secret_bytes(16);
  std::atomic<size_t> waiting_ = 0;
  Lifetime lifetime_;
};

}  // namespace weir::broker
