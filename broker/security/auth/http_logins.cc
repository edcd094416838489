#include "broker/security/auth/http_logins.h"

#include <algorithm>
#include <utility>

#include "base/text/base64.h"
#include "broker/security/auth/mechanisms.h"

namespace weir::broker {

void HttpLogins::add(const Realm& realm) {
  if (!realm.for_clients) return;
  if (!realm.takes_tokens()) password_realms_.push_back(&realm);
  if (!realm.keys.url.empty()) token_realms_.push_back(&realm);
}

void HttpLogins::check_password(std::string user, std::string password, std::string host, Done done) {
  auto check = [this, user = std::move(user), password = std::move(password), host](const LoginChecks::Done& checked) {
    if (password_realms_.empty())
      return checked({ErrorCode::sasl_authentication_failed, user, "no listener takes passwords"});
    if (password.empty() || user.size() + password.size() > kLoginMessageBytesMax)
      return checked({ErrorCode::sasl_authentication_failed, user, "the password is empty or too long"});
    const Realm* chosen = password_realms_.front();  // all have the same SCRAM users
    for (const Realm* realm : password_realms_) {
      if (!realm->passwords.contains(user)) continue;
      chosen = realm;
      if (auth::same_secret(password, realm->passwords.at(user))) break;
    }
    checks_.check_password(*chosen, user, password, host, checked);
  };
  on_loop(std::move(host), std::move(done), std::move(check));
}

void HttpLogins::check_token(std::string token, std::string host, Done done) {
  auto check = [this, token = std::move(token), host](const LoginChecks::Done& checked) {
    if (token_realms_.empty()) return checked({ErrorCode::sasl_authentication_failed, "", "no listener takes tokens"});
    try_token(token, host, 0, checked);
  };
  on_loop(std::move(host), std::move(done), std::move(check));
}

void HttpLogins::try_token(const std::string& token, const std::string& host, size_t realm,
                           const LoginChecks::Done& done) {
  checks_.check_token(*token_realms_[realm], token, host, [=, this](LoginVerdict verdict) {
    if (verdict.code != ErrorCode::none && realm + 1 < token_realms_.size())
      return try_token(token, host, realm + 1, done);
    if (verdict.code == ErrorCode::none && *verdict.expires_ms <= runtime_.wall_now())
      return done(refused_token(verdict.user, "it has expired"));
    done(std::move(verdict));
  });
}

void HttpLogins::on_loop(std::string host, Done done, std::function<void(const LoginChecks::Done&)> check) {
  if (++waiting_ > kWaitingMax) {
    --waiting_;
    return done(Error(ErrorCode::limit_reached, "login", "too many logins are waiting to be checked"));
  }
  runtime_.post(lifetime_.guard([this, host = std::move(host), done = std::move(done), check = std::move(check)] {
    check([this, host, done](const LoginVerdict& verdict) { finish(verdict, host, done); });
  }));
}

void HttpLogins::finish(const LoginVerdict& verdict, const std::string& host, const Done& done) {
  const auth::Identity who{verdict.user.empty() ? auth::kAnonymous : "User:" + verdict.user, host};
  --waiting_;
  if (verdict.code == ErrorCode::none) {
    const auth::Login login{who, verdict.expires_ms, verdict.stored ? digest_of(verdict.user) : base64_of(lasting_)};
    return verdict.wait == Duration{0} ? done(login) : delay_(verdict.wait, [done, login] { done(login); });
  }
  const bool failed = verdict.code == ErrorCode::sasl_authentication_failed;
  if (failed || verdict.code == ErrorCode::limit_reached)
    authority_.refused({auth::Refusal::Kind::login, who, "HTTP: " + verdict.reason});
  const bool tells_reason = !failed || verdict.tells_reason;
  const Error error(verdict.code, "login", tells_reason ? verdict.reason : "wrong user or password");
  delay_(verdict.wait + failure_delay_, [done, error] { done(error); });
}

bool HttpLogins::holds(const auth::Login& login, WallMillis now_ms) const {
  if (login.credential.empty() || (login.expires_ms && now_ms >= *login.expires_ms)) return false;
  return login.credential == base64_of(lasting_) || login.credential == digest_of(std::string(login.who.name()));
}

/// Empty for a user who is not in the metadata.
std::string HttpLogins::digest_of(const std::string& user) const {
  const auto users = checks_.users();
  if (!users || !users->contains(user)) return {};
  std::string keys;
  for (const auto& [mechanism, credential] : users->at(user)) keys += credential.server_key + credential.stored_key;
  return base64_of(auth::scram_hash(auth::Scram::sha256, keys));
}

}  // namespace weir::broker
