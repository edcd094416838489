#include "broker/security/auth/login_checks.h"

#include <algorithm>
#include <utility>
#include "base/util/gather.h"

namespace weir::broker {
namespace {

LoginVerdict too_many_logins(const std::string& user) {
  return {ErrorCode::limit_reached, user, "too many logins are waiting to be checked"};
}

LoginVerdict verdict_on_claims(const Result<std::string>& claims, const ClaimRules& rules, WallMillis now_ms) {
  auto bearer = claims ? check_claims(*claims, rules, now_ms) : claims.error();
  if (!bearer) return refused_token("", bearer.error().detail);
  return {.user = std::move(bearer->user), .expires_ms = bearer->expires_ms};
}

}  // namespace

Status LoginChecks::add(const Realm& realm) {
  if (realm.keys.url.empty()) return {};
  return issuers_.emplace_back(&realm, std::make_unique<IssuerKeys>(runtime_, realm.keys)).second->start();
}

void LoginChecks::reload_keys(std::function<void(Status)> done) {
  const Gather<Status> all(std::move(done));
  for (const auto& [realm, issuer] : issuers_) issuer->reload(status_part(all));
  all.seal();
}

void LoginChecks::set_users(std::shared_ptr<const auth::UserTable> users) {
  std::erase_if(right_, [&](const auto& entry) { return !users->contains(entry.first); });
  {
    const std::lock_guard lock(mutex_);
    users_.swap(users);
  }
  end_waits();
}

std::shared_ptr<const auth::UserTable> LoginChecks::users() const {
  const std::lock_guard lock(mutex_);
  return users_;
}

void LoginChecks::with_users(std::function<void(bool)> done) {
  constexpr size_t kWaitingMax = 1000;
  if (users_ || waiting_.size() >= kWaitingMax) return done(users_ != nullptr);
  waiting_.push_back({runtime_.now() + 8s, std::move(done)});
  end_waits();
}

void LoginChecks::end_waits() {
  while (!waiting_.empty() && (users_ || waiting_.front().until <= runtime_.now())) {
    const auto done = std::move(waiting_.front().done);
    waiting_.pop_front();
    done(users_ != nullptr);
  }
  if (!waiting_.empty()) runtime_.arm(wait_timer_, waiting_.front().until);
}

LoginVerdict LoginChecks::paced(LoginVerdict verdict, const std::string& host) {
  const bool right = verdict.code == ErrorCode::none;
  if (!right && verdict.code != ErrorCode::sasl_authentication_failed) return verdict;
  const std::optional<Duration> wait = pace_.note(host, verdict.user, right, runtime_.now());
  if (wait != Duration{0} && (slowed_host().empty() || slowed_host_ == host)) {
    slowed_host_ = host;
    slowed_until_ = runtime_.now() + std::chrono::minutes(1);
  }
  if (!wait) return {ErrorCode::limit_reached, verdict.user, auth::kTooManyFailures};
  verdict.wait = *wait;
  return verdict;
}

void LoginChecks::check_password(const Realm& realm, const std::string& user, const std::string& password,
                                 const std::string& host, Done done) {
  if (!pace_.wait(host, user, runtime_.now())) return done({ErrorCode::limit_reached, user, auth::kTooManyFailures});
  // A right password must not overtake guesses that have not been counted yet.
  const std::string client = host + " " + user;
  const bool queued = checking_.held(client) > 0;
  checking_.take(client);
  done = [this, client, host, then = std::move(done)](LoginVerdict verdict) {
    checking_.release(client);
    then(paced(std::move(verdict), host));
  };
  const auto set = realm.passwords.find(user);
  const bool is_set = set != realm.passwords.end();
  if (auth::same_secret(password, is_set ? set->second : secret_) && is_set) {
    const auto accept = [user, done] { done({.user = user}); };
    const auto no_work = [] { return FairWork::Task(); };
    if (!queued) return accept();
    if (!passwords_.add(host, no_work, accept)) done(too_many_logins(user));
    return;
  }
  if (!realm.for_clients)
    return done({ErrorCode::sasl_authentication_failed, user, is_set ? "wrong password" : "unknown user"});
  with_users([=, this, done = std::move(done)](bool known) {
    if (!known) return done({ErrorCode::broker_not_available, user, "this node is starting"});
    check_stored(user, password, host, queued, [is_set, done](LoginVerdict verdict) {
      if (is_set && verdict.code == ErrorCode::sasl_authentication_failed) verdict.reason = "wrong password";
      done(std::move(verdict));
    });
  });
}

void LoginChecks::check_stored(const std::string& user, const std::string& password, const std::string& host,
                               bool queued, const Done& done) {
  using Credentials = auth::UserTable::mapped_type;
  const auto current = [this, user] {
    const auto found = users_->find(user);
    return found == users_->end() ? Credentials() : found->second;
  };
  const auto mark = [this, password](const Credentials& credentials) {
    std::string keys;
    for (const auto& [mechanism, credential] : credentials) keys += credential.stored_key;
    return auth::scram_hmac(auth::Scram::sha256, secret_ + keys, password);
  };
  const auto is_right = [=, this] {
    const auto last = right_.find(user);
    return auth::same_secret(mark(current()), last == right_.end() ? "" : last->second);
  };
  if (!queued && is_right()) return done({.user = user, .stored = true});
  struct Check {
    Credentials credentials;
    bool right = false;
  };
  const auto check = std::make_shared<Check>();
  const auto prepare = [=, this]() -> FairWork::Task {
    if (!pace_.wait(host, user, runtime_.now())) return nullptr;  // paced() drops the verdict
    if (is_right()) return nullptr;                               // another connection was checked meanwhile
    check->credentials = current();
    Credentials tried = check->credentials;
    for (const auth::Scram mechanism : {auth::Scram::sha256, auth::Scram::sha512})
      tried.emplace(mechanism, decoy_for(user, mechanism));
    return [check, tried, password] {
      // Both mechanisms are computed for every name, so that the time does not tell who exists.
      for (const auto& [mechanism, known] : tried) {
        const std::string salted = auth::salted_password(mechanism, password, known.salt, known.iterations);
        check->right = auth::same_secret(auth::scram_credential(mechanism, salted, "", 0).stored_key, known.stored_key);
        if (check->right) return;
      }
    };
  };
  const auto finish = [=, this] {
    if (check->right && check->credentials == current()) right_[user] = mark(check->credentials);
    if (is_right()) return done({.user = user, .stored = true});
    done({ErrorCode::sasl_authentication_failed, user, users_->contains(user) ? "wrong password" : "unknown user"});
  };
  if (!passwords_.add(host, prepare, finish)) done(too_many_logins(user));
}

void LoginChecks::check_token(const Realm& realm, std::string token, const std::string& host, const Done& done) {
  if (realm.keys.url.empty()) return done(verdict_on_claims(unsigned_claims(token), realm.claims, runtime_.wall_now()));
  verify(realm, std::make_shared<const std::string>(std::move(token)), host, true, done);
}

void LoginChecks::verify(const Realm& realm, const std::shared_ptr<const std::string>& token, const std::string& host,
                         bool may_fetch, const Done& done) {
  IssuerKeys& issuer = *std::ranges::find(issuers_, &realm, [](const auto& entry) { return entry.first; })->second;
  const auto claims = std::make_shared<Result<std::string>>(ErrorCode::cancelled);
  const auto prepare = [&issuer, token, claims] {
    return [keys = issuer.keys(), token, claims] { *claims = keys ? keys->verify(*token) : KeySet().verify(*token); };
  };
  const auto finish = [=, this, &realm, &issuer] {
    const bool key_unknown = claims->code() == ErrorCode::not_found;
    if (key_unknown && may_fetch)
      return issuer.look_again([=, this, &realm] { verify(realm, token, host, false, done); });
    if (key_unknown && !issuer.keys())
      return done({ErrorCode::broker_not_available, "", "the issuer's keys have not been fetched yet"});
    done(verdict_on_claims(*claims, realm.claims, runtime_.wall_now()));
  };
  if (!tokens_.add(host, prepare, finish)) done(too_many_logins(""));
}

std::optional<auth::ScramCredential> LoginChecks::stored_credential(const std::string& user,
                                                                    auth::Scram mechanism) const {
  if (!users_ || !users_->contains(user) || !users_->at(user).contains(mechanism)) return std::nullopt;
  return users_->at(user).at(mechanism);
}

std::string LoginChecks::why_without_keys(const Realm& realm) const {
  const auto issuer = std::ranges::find(issuers_, &realm, [](const auto& entry) { return entry.first; });
  return issuer == issuers_.end() ? "" : issuer->second->problem();
}

auth::ScramCredential LoginChecks::decoy_for(const std::string& user, auth::Scram mechanism) const {
  constexpr size_t kSaltBytes = 24;  // like those of `weir format`
  constexpr std::string_view kKafkaSaltLetters = "0123456789abcdefghijklmnopqrstuvwxyz";
  const bool has_users = users_ && !users_->empty();
  // Like a real user's, it has to be the same on every node.
  const std::string& shared = has_users ? users_->begin()->second.begin()->second.server_key : secret_;
  auth::ScramCredential model;
  if (has_users) {
    const size_t choice = std::hash<std::string>()(auth::scram_hmac(auth::Scram::sha256, shared, "model of " + user));
    const auto& real = std::next(users_->begin(), static_cast<ptrdiff_t>(choice % users_->size()))->second;
    model = real.contains(mechanism) ? real.at(mechanism) : real.begin()->second;
  }
  if (model.salt.empty()) model.salt.resize(kSaltBytes);
  std::string salt;
  while (salt.size() < model.salt.size())
    salt += auth::scram_hmac(mechanism, shared, std::to_string(salt.size()) + " salt of " + user);
  salt.resize(model.salt.size());
  if (model.salt.find_first_not_of(kKafkaSaltLetters) == std::string::npos)
    for (char& c : salt) c = kKafkaSaltLetters[static_cast<uint8_t>(c) % kKafkaSaltLetters.size()];
  return {std::move(salt), "", "", model.iterations};
}

const auth::ScramCredential& LoginChecks::credential_of(const std::string& password, auth::Scram mechanism,
                                                        const auth::ScramCredential& like) {
  constexpr size_t kDerivedMax = 64;
  if (derived_.size() > kDerivedMax) derived_.clear();
  auth::ScramCredential& kept = derived_[{password, mechanism, like.salt, like.iterations}];
  if (kept.stored_key.empty()) {
    const std::string salted = auth::salted_password(mechanism, password, like.salt, like.iterations);
    kept = auth::scram_credential(mechanism, salted, like.salt, like.iterations);
  }
  return kept;
}

}  // namespace weir::broker
