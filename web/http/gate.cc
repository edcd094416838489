#include "web/http/gate.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/auth/scram.h"
#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "base/text/hex.h"
#include "base/util/clock.h"

namespace weir::web {
namespace {

constexpr int64_t kHourMs = 3'600'000;
constexpr KnownLogins::Limits kSessionLimits{5000, 100, 12 * kHourMs, 7 * 24 * kHourMs};
constexpr KnownLogins::Limits kHeaderLimits{1000, 20, 60'000, 60'000};
constexpr std::chrono::milliseconds kRefusalDelay{100};
constexpr const char* kTokenPrincipal = "HTTP, token";

Error not_logged_in(std::string why) { return {ErrorCode::sasl_authentication_failed, "login", std::move(why)}; }

/// The value after `scheme`, which is in lower case and ends with a space (RFC 9110 §11.4).
std::optional<std::string_view> after_scheme(std::string_view header, std::string_view scheme) {
  if (ascii_lower(header.substr(0, scheme.size())) != scheme) return std::nullopt;
  return header.substr(std::min(header.size(), header.find_first_not_of(' ', scheme.size())));
}

}  // namespace

Gate::Gate(const WebOptions& options, std::shared_ptr<Loop> loop)
    : options_(options), loop_(std::move(loop)), sessions_(kSessionLimits), headers_(kHeaderLimits) {}

bool Gate::is_own_token(std::string_view token) const {
  return options_.token && auth::same_secret(KnownLogins::key_of(*options_.token), KnownLogins::key_of(token));
}

bool Gate::holds(const std::optional<auth::Login>& login) const {
  return !login || options_.logins->holds(*login, wall_clock_ms());
}

bool Gate::holds(const Caller& caller) {
  if (caller.remote) return remote_holds(caller.remote);
  return holds(caller.login) &&
         (caller.proof != Caller::Proof::session || sessions_.find(caller.session, loop_->now_ms()) != nullptr);
}

Caller Gate::caller_of(Caller::Proof proof, std::optional<auth::Login> login, std::string_view address) const {
  if (!login) return {proof, auth::Rights(), kTokenPrincipal};
  const std::string principal = login->who.principal;
  return {proof, {*options_.authority, {principal, std::string(address)}}, principal, std::move(login)};
}

Caller Gate::without_login(const AccessRequest& request) const {
  const char* unnamed = request.peer_loopback ? "HTTP, loopback" : "HTTP, network";
  if (options_.authority == nullptr || !options_.authority->enforces())
    return {Caller::Proof::none, auth::Rights(), options_.token ? kTokenPrincipal : unnamed};
  if (const auto token = after_scheme(request.authorization.value_or(""), "bearer "); token && is_own_token(*token))
    return {Caller::Proof::none, auth::Rights(), kTokenPrincipal};
  return {
      Caller::Proof::none, {*options_.authority, {auth::kAnonymous, std::string(request.address)}}, auth::kAnonymous};
}

void Gate::identify(const AccessRequest& request, Done done) {
  if (request.authorization) return check_header(request, std::move(done));
  const SessionId id = SessionCookie(request).session();
  if (const KnownLogins::Entry* known = own_session(id.digest)) {
    Caller caller = caller_of(Caller::Proof::session, known->login, request.address);
    caller.session = id.digest;
    return done(std::move(caller));
  }
  Result<Caller> otherwise = without_session(request, !id.digest.empty());
  if (!is_remote(id)) return done(std::move(otherwise));
  ask_about(id, false, std::string(request.address), [otherwise, done = std::move(done)](const Result<Caller>& caller) {
    done(caller.code() == ErrorCode::not_found ? otherwise : caller);
  });
}

const KnownLogins::Entry* Gate::own_session(const std::string& digest) {
  if (const KnownLogins::Entry* known = sessions_.find(digest, loop_->now_ms()); known && holds(known->login))
    return known;
  sessions_.remove(digest);
  return nullptr;
}

Result<Caller> Gate::without_session(const AccessRequest& request, bool had_cookie) const {
  if (const std::string principal(request.certified); !principal.empty()) {
    return Caller{
        Caller::Proof::certificate, {*options_.authority, {principal, std::string(request.address)}}, principal};
  }
  if (had_cookie) return not_logged_in("the session has ended; log in again");
  std::vector<std::string_view> ways;
  if (takes_passwords()) ways.emplace_back("a user and a password (curl -u USER)");
  if (takes_tokens()) ways.emplace_back("the header 'Authorization: Bearer TOKEN'");
  if (ways.empty()) ways.emplace_back("a client certificate");
  const char* or_open =
      options_.login_required
          ? ""
          : ", with the value of weir.http.token. To let other machines read without it, set weir.http.login=off";
  return not_logged_in(fmt::format("this node needs a login: send {}{}", fmt::join(ways, ", or "), or_open));
}

void Gate::check_header(const AccessRequest& request, Done done) {
  const std::string address(request.address);
  const std::string key = KnownLogins::key_of(fmt::format("{} {}", address, *request.authorization));
  if (const KnownLogins::Entry* known = headers_.find(key, loop_->now_ms()); known && holds(known->login))
    return done(caller_of(Caller::Proof::header, known->login, address));
  Done remember = [this, key, done = std::move(done)](Result<Caller> caller) {
    if (caller && caller->login) headers_.add(key, caller->login, loop_->now_ms());
    done(std::move(caller));
  };
  if (const auto token = after_scheme(*request.authorization, "bearer "))
    return check_token(std::string(*token), address, std::move(remember));
  const auto encoded = after_scheme(*request.authorization, "basic ");
  std::string pair;
  if (!encoded || !decode_base64(*encoded, pair) || pair.find(':') == std::string::npos)
    return remember(
        not_logged_in("the Authorization header must be 'Basic' with USER:PASSWORD in Base64, or 'Bearer'"));
  const std::string user = pair.substr(0, pair.find(':'));
  // Otherwise a guesser would know the right password by its quick response.
  headers_.remove_all_of({"User:" + user, address});
  check_password(user, pair.substr(pair.find(':') + 1), address, std::move(remember));
}

void Gate::check_password(std::string user, std::string password, const std::string& address, Done done) {
  if (!takes_passwords()) {
    return refuse({"User:" + user, address}, "this node takes no passwords, since no listener has PLAIN or SCRAM",
                  std::move(done));
  }
  const auto alike = [done = std::move(done)](Result<Caller> caller) {
    const bool wrong = caller.code() == ErrorCode::sasl_authentication_failed;
    done(wrong ? not_logged_in("the user name or the password is wrong") : std::move(caller));
  };
  options_.logins->check_password(std::move(user), std::move(password), address, on_web_thread(address, alike));
}

void Gate::check_token(std::string token, const std::string& address, Done done) {
  // A JSON Web Token cannot be guessed.
  if (!options_.token || (takes_web_tokens() && token.starts_with("e") && std::ranges::count(token, '.') == 2))
    return judge_token(std::move(token), address, std::move(done));
  const auto wait = token_pace_.note(address, "", is_own_token(token),
                                     MonoTime{} + std::chrono::milliseconds(loop_->now_ms()));
  if (!wait) {
    options_.authority->refused(
        {auth::Refusal::Kind::login, {auth::kAnonymous, address}, fmt::format("HTTP: {}", auth::kTooManyFailures)});
    return done(Error(ErrorCode::limit_reached, "login", auth::kTooManyFailures));
  }
  if (*wait == Duration{0}) return judge_token(std::move(token), address, std::move(done));
  loop_->after(std::chrono::ceil<std::chrono::milliseconds>(*wait), [weak = weak_from_this(), token, address, done] {
    if (const auto gate = weak.lock()) gate->judge_token(token, address, done);
  });
}

void Gate::judge_token(std::string token, const std::string& address, Done done) {
  if (is_own_token(token)) return done(caller_of(Caller::Proof::header, std::nullopt, address));
  if (!takes_web_tokens()) return refuse({auth::kAnonymous, address}, "the token is wrong", std::move(done));
  options_.logins->check_token(std::move(token), address, on_web_thread(address, std::move(done)));
}

auth::Logins::Done Gate::on_web_thread(const std::string& address, Done done) {
  return [loop = loop_, weak = weak_from_this(), address, done = std::move(done)](Result<auth::Login> login) {
    loop->post([weak, address, done, login = std::move(login)] {
      const std::shared_ptr<Gate> gate = weak.lock();
      if (!gate) return;
      login ? done(gate->caller_of(Caller::Proof::header, *login, address)) : done(login.error());
    });
  };
}

void Gate::refuse(const auth::Identity& claimed, const std::string& why, Done done) {
  options_.authority->refused({auth::Refusal::Kind::login, claimed, "HTTP: " + why});
  loop_->after(kRefusalDelay, [why, done = std::move(done)] { done(not_logged_in(why)); });
}

std::string Gate::open_session(const Caller& caller, const SessionCookie& cookie) {
  close_session(cookie, [] {});
  std::string value = fmt::format("{}.{}", node_, hex_text(auth::secret_bytes(32)));
  sessions_.add(SessionId::of(value).digest, caller.login, loop_->now_ms());
  return cookie.header(value, kSessionLimits.age_ms);
}

void Gate::close_session(const SessionCookie& cookie, std::function<void()> done) {
  sessions_.remove(cookie.session().digest);
  if (!is_remote(cookie.session())) return done();
  ask_about(cookie.session(), true, "logouts", [done = std::move(done)](const Result<Caller>&) { done(); });
}

}  // namespace weir::web
