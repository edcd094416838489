#include "broker/security/auth/sasl_server.h"

#include <utility>

#include <fmt/format.h>

#include "base/auth/scram_messages.h"

namespace weir::broker {

void SaslServer::step(std::string_view message, const Done& done) {
  if (scram_) {
    Step last = finish_scram(message);
    last.verdict = checks_.paced(std::move(last.verdict), host_);
    return done(last.verdict.code == ErrorCode::limit_reached ? Step{Step::Kind::undecided, "", last.verdict} : last);
  }
  if (realm_.scram) return begin_scram(message, done);
  if (!token_error_.empty()) return done({Step::Kind::refused, token_error_});
  if (realm_.takes_tokens()) return bearer(message, done);
  plain(message, done);
}

SaslServer::Step SaslServer::refusal(const Error& error, std::string user) const {
  return {Step::Kind::refused,
          error.code == ErrorCode::sasl_authentication_failed
              ? error.detail
              : fmt::format("Authentication failed during {}authentication due to invalid credentials with SASL "
                            "mechanism {}",
                            repeated_ ? "re-" : "", realm_.mechanism),
          {ErrorCode::sasl_authentication_failed, std::move(user), error.detail}};
}

void SaslServer::plain(std::string_view message, const Done& done) {
  const auto parsed = parse_plain(message);
  if (!parsed) return done(refusal(parsed.error()));
  checks_.check_password(realm_, parsed->user, parsed->password, host_, [done](LoginVerdict verdict) {
    if (verdict.code == ErrorCode::sasl_authentication_failed)
      return done({Step::Kind::refused, "Authentication failed: Invalid username or password", std::move(verdict)});
    const Step::Kind kind = verdict.code == ErrorCode::none ? Step::Kind::accepted : Step::Kind::undecided;
    done({kind, "", std::move(verdict)});
  });
}

void SaslServer::bearer(std::string_view message, const Done& done) {
  auto parsed = parse_bearer(message);
  if (!parsed) return done(refusal(parsed.error()));
  const auto checked = [self = shared_from_this(), id = parsed->authorization_id, done](LoginVerdict verdict) {
    if (verdict.code == ErrorCode::sasl_authentication_failed) {
      constexpr const char* kInvalid = R"({"status":"invalid_token"})";  // RFC 7628 §3.2.2
      self->token_error_ = fmt::format("{}: {}", kInvalid, verdict.reason);
      return done({Step::Kind::challenge, kInvalid, std::move(verdict)});
    }
    if (verdict.code != ErrorCode::none) return done({Step::Kind::undecided, "", std::move(verdict)});
    if (id.empty() || id == verdict.user) return done({Step::Kind::accepted, "", std::move(verdict)});
    const std::string text = fmt::format(
        "Authentication failed: Client requested an authorization id ({}) that is different from the token's principal "
        "name ({})",
        id.substr(0, 256), verdict.user);
    done(self->refusal({ErrorCode::sasl_authentication_failed, "login", text}, verdict.user));
  };
  checks_.check_token(realm_, std::move(parsed->token), host_, checked);
}

void SaslServer::begin_scram(std::string_view message, const Done& done) {
  auto begun = ScramServer::begin(*realm_.scram, message);
  if (!begun) return done(refusal(begun.error()));
  scram_ = std::move(*begun);
  const auto challenge = [this, self = shared_from_this(), done](bool known) {
    const std::string& user = scram_->user();
    if (!known)
      return done({Step::Kind::undecided, "", {ErrorCode::broker_not_available, user, "this node is starting"}});
    // An unknown user gets a challenge like any other, and fails like a wrong password.
    offered_ = checks_.stored_credential(user, *realm_.scram).value_or(checks_.decoy_for(user, *realm_.scram));
    done({Step::Kind::challenge, scram_->challenge(offered_, auth::new_nonce())});
  };
  // The metadata arrives through the connections that use the node's own login.
  if (realm_.passwords.contains(scram_->user())) return challenge(true);
  checks_.with_users(challenge);
}

SaslServer::Step SaslServer::finish_scram(std::string_view message) {
  const std::string& user = scram_->user();
  if (const Status read = scram_->take_proof(message); !read) return refusal(read.error(), user);
  // The credential is looked up again, because the user may have been deleted since the challenge.
  const auto stored = checks_.stored_credential(user, *realm_.scram);
  std::optional<std::string> last = scram_->accept(stored.value_or(auth::ScramCredential()));
  const auto own = realm_.passwords.find(user);
  const bool is_own = own != realm_.passwords.end();
  if (is_own) {
    if (auto as_node = scram_->accept(checks_.credential_of(own->second, *realm_.scram, offered_)))
      return {Step::Kind::accepted, std::move(*as_node), {.user = user}};
  }
  if (last) return {Step::Kind::accepted, std::move(*last), {.user = user, .stored = true}};
  const bool exists = checks_.users() && checks_.users()->contains(user);
  const char* why = stored || is_own ? "wrong password"
                    : exists         ? "the user has no password for this mechanism"
                                     : "unknown user";
  return refusal({ErrorCode::malformed, "login", why}, user);
}

}  // namespace weir::broker
