// The part of Connection that secures it: TLS, SASL, and the user for whom it acts.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/wire/messages/sasl_authenticate.h"
#include "base/wire/messages/sasl_handshake.h"
#include "base/wire/messages/weir_act_for.h"
#include "tools/admin/client/connection.h"

namespace weir::client {
namespace {

using SaslHandshake = wire::SaslHandshakeRequest;

/// Kafka refuses a second login within a second of the last one.
constexpr int64_t kRenewableLifetimeMs = 2'000;
constexpr int kLoginRoundsMax = 10;

}  // namespace

Error Connection::refused(ErrorCode code, const std::string& what) {
  broken_ = true;
  return Error::reason(code, "client", peer_.to_string() + what);
}

std::string Connection::how_to_secure(std::string_view change) const {
  if (options_.security) return fmt::format("{} in {}", change, options_.security->source);
  return "give --command-config FILE with a client's settings, such as the client.properties that `weir cluster up "
         "--secure` writes";
}

Status Connection::start_tls() {
  const auto other = options_.certificate_hosts.find(peer_.to_string());
  const std::string& host = other == options_.certificate_hosts.end() ? peer_.host : other->second;
  socket_.encrypt(options_.security->tls->session(host.empty() ? "127.0.0.1" : host));
  for (const int64_t deadline_ms = mono_clock_ms() + options_.request_timeout_ms;;) {
    const tls::Socket::Step step = socket_.handshake();
    if (step.bytes > 0) return {};
    if (step.closed) {
      return refused(
          ErrorCode::connection_failed,
          " closes the connection during the TLS handshake; if it listens without TLS, use another "
          "listener, or " +
              how_to_secure(uses_sasl() ? "set security.protocol=SASL_PLAINTEXT" : "set security.protocol=PLAINTEXT"));
    }
    TRY(follow(step, deadline_ms));
  }
}

Status Connection::log_in() {
  auth::SaslClient& sasl = *options_.security->sasl;
  const std::string mechanism(sasl.mechanism());
  renew_ms_ = kNever;
  wire::SaslHandshakeResponse offer{.error_code = static_cast<int16_t>(ErrorCode::illegal_sasl_state)};
  if (has_api(SaslHandshake::kApiKey)) {
    TRY_ASSIGN(offer, (call<SaslHandshake, wire::SaslHandshakeResponse>({mechanism})));
  }
  if (static_cast<ErrorCode>(offer.error_code) == ErrorCode::unsupported_sasl_mechanism) {
    return refused(ErrorCode::unsupported_sasl_mechanism,
                   fmt::format(" offers {}, but not {}; {}", fmt::join(offer.mechanisms, ", "), mechanism,
                               how_to_secure("change sasl.mechanism")));
  }
  if (offer.error_code != 0) {
    return refused(ErrorCode::illegal_sasl_state,
                   " takes no login; use a listener with SASL, or " +
                       how_to_secure(uses_tls() ? "set security.protocol=SSL" : "set security.protocol=PLAINTEXT"));
  }
  const auto gave_up = [&](const Error& error) {
    return refused(error.code, fmt::format(": the login with {} failed: {}", mechanism, error.detail));
  };
  const auto exchange = sasl.begin();
  if (!exchange) return gave_up(exchange.error());
  wire::SaslAuthenticateResponse last;
  int64_t asked_ms = 0;
  for (int round = 0;; ++round) {
    const auto next = (*exchange)->step(as_string(last.auth_bytes));
    if (!next) return gave_up(next.error());
    if (!*next) break;
    if (round == kLoginRoundsMax) return gave_up({ErrorCode::sasl_authentication_failed, "", "it does not end"});
    asked_ms = mono_clock_ms();
    const wire::SaslAuthenticateRequest request{{(*next)->begin(), (*next)->end()}};
    TRY_ASSIGN(last, (call<wire::SaslAuthenticateRequest, wire::SaslAuthenticateResponse>(request)));
    if (last.error_code == 0) continue;
    const std::string user = sasl.user();
    return refused(
        static_cast<ErrorCode>(last.error_code),
        fmt::format(" refuses the login{} ({}); {}", user.empty() ? "" : " of " + user,
                    last.error_message.value_or(mechanism),
                    how_to_secure(user.empty() ? "check the token's settings" : "check the user's name and password")));
  }
  if (last.session_lifetime_ms > 0) renew_ms_ = asked_ms + last.session_lifetime_ms / 5 * 4;
  // A second login might give a connection that acts for a user the node's rights back.
  renewable_ = !options_.act_for && last.session_lifetime_ms >= kRenewableLifetimeMs;
  return {};
}

Status Connection::act_for(const auth::Identity& who) {
  using Request = wire::WeirActForRequest;
  // A release without this API has no ACLs either, and takes everybody for anonymous.
  if (who.principal == auth::kAnonymous && !has_api(Request::kApiKey)) return {};
  TRY_ASSIGN(const auto response, (call<Request, wire::WeirActForResponse>({who.principal, who.host})));
  if (response.error_code == 0) return {};
  return refused(
      ErrorCode::connection_failed,
      " does not let this node act for a user; nodes need a login or a certificate whose name is in super.users");
}

std::optional<Error> Connection::login_needed() {
  if (uses_sasl() || probing_ || !has_api(SaslHandshake::kApiKey)) return std::nullopt;
  ConnectionOptions options = options_;
  options.act_for.reset();
  const auto probe = open(peer_, options);
  if (!probe) return std::nullopt;
  (*probe)->probing_ = true;
  const auto offer = (*probe)->call<SaslHandshake, wire::SaslHandshakeResponse>({"NONE"});
  if (!offer || static_cast<ErrorCode>(offer->error_code) != ErrorCode::unsupported_sasl_mechanism) return std::nullopt;
  const std::string change = fmt::format("set security.protocol=SASL_{}, sasl.mechanism and sasl.jaas.config",
                                         uses_tls() ? "SSL" : "PLAINTEXT");
  return refused(
      ErrorCode::sasl_authentication_failed,
      fmt::format(" requires a login with {}; {}", fmt::join(offer->mechanisms, " or "), how_to_secure(change)));
}

}  // namespace weir::client
