#include "broker/security/auth/mechanisms.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/auth/scram_messages.h"
#include "base/auth/token_text.h"
#include "base/config/properties.h"
#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "base/text/split.h"

namespace weir::broker {
namespace {

constexpr const char* kOtherAuthorizationId =
    "Authentication failed: Client requested an authorization id that is different from username";

Error told_to_client(std::string text) { return {ErrorCode::sasl_authentication_failed, "login", std::move(text)}; }
Error bad_message(const char* why = "the message is malformed") { return {ErrorCode::malformed, "login", why}; }

/// Removes what precedes `end`, and `end` itself, from `text`.
std::string_view take_until(std::string_view& text, char end) {
  const std::string_view part = text.substr(0, text.find(end));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

/// Removes "n,," or "n,a=NAME," (RFC 5801 §4) from `message`, and returns the name. With 'y' instead of 'n', a client
/// says that it could bind the channel if the server offered that.
Result<std::string> take_gs2_header(std::string_view& message) {
  if (!message.starts_with("n,") && !message.starts_with("y,"))
    return message.starts_with("p=") ? bad_message("channel binding is not supported") : bad_message();
  message.remove_prefix(2);
  const std::string_view name = take_until(message, ',');
  if (name.empty()) return std::string();
  auto user = name.starts_with("a=") ? auth::user_of_sasl_name(name.substr(2)) : std::nullopt;
  if (!user) return bad_message();
  return std::move(*user);
}

}  // namespace

Result<PlainMessage> parse_plain(std::string_view message) {
  if (message.size() > kLoginMessageBytesMax) return bad_message("the message is over 8 KiB");
  if (const auto parts = std::ranges::count(message, '\0') + 1; parts != 3)
    return told_to_client(fmt::format("Invalid SASL/PLAIN response: expected 3 tokens, got {}", std::min(parts, 4L)));
  const std::string_view authorization_id = take_until(message, '\0'), user = take_until(message, '\0');
  if (user.empty()) return told_to_client("Authentication failed: username not specified");
  if (message.empty()) return told_to_client("Authentication failed: password not specified");
  if (!authorization_id.empty() && authorization_id != user) return told_to_client(kOtherAuthorizationId);
  return PlainMessage{std::string(user), std::string(message)};
}

Result<BearerMessage> parse_bearer(std::string_view message) {
  if (message.size() > auth::kTokenBytesMax) return bad_message("the message is over 64 KiB");
  BearerMessage out;
  TRY_ASSIGN(out.authorization_id, take_gs2_header(message));
  if (!message.starts_with('\1') || !message.ends_with("\1\1")) return bad_message();
  while (!message.empty()) {
    std::string_view value = take_until(message, '\1');
    if (take_until(value, '=') != "auth") continue;
    if (!out.token.empty() || ascii_lower(take_until(value, ' ')) != "bearer") return bad_message();
    out.token = trim_blanks(value);
  }
  if (out.token.empty()) return bad_message("the message has no token");
  return out;
}

Result<ScramServer> ScramServer::begin(auth::Scram mechanism, std::string_view message) {
  if (message.size() > kLoginMessageBytesMax) return bad_message("the message is over 8 KiB");
  std::string_view rest = message;
  TRY_ASSIGN(const std::string authorization_id, take_gs2_header(rest));
  ScramServer server;
  server.mechanism_ = mechanism;
  server.header_ = message.substr(0, message.size() - rest.size());
  server.signed_ = rest;
  server.user_ = auth::user_of_sasl_name(auth::take_attribute(rest, 'n').value_or("")).value_or("");
  server.client_nonce_ = auth::take_attribute(rest, 'r').value_or("");
  if (server.user_.empty() || server.client_nonce_.empty() ||
      std::ranges::any_of(server.client_nonce_, [](char c) { return c < '!' || c > '~'; }))
    return bad_message();
  while (!rest.empty()) {
    if (ascii_lower(take_until(rest, ',')) == "tokenauth=true")
      return told_to_client("Authentication failed: delegation tokens are not supported; log in as a SCRAM user");
  }
  if (!authorization_id.empty() && authorization_id != server.user_) return told_to_client(kOtherAuthorizationId);
  return server;
}

const std::string& ScramServer::challenge(const auth::ScramCredential& credential, std::string_view server_nonce) {
  nonce_ = client_nonce_ + std::string(server_nonce);
  challenge_ = fmt::format("r={},s={},i={}", nonce_, base64_of(credential.salt), credential.iterations);
  return challenge_;
}

Status ScramServer::take_proof(std::string_view message) {
  const size_t at = message.rfind(",p=");
  if (message.size() > 3 * kLoginMessageBytesMax || at == std::string_view::npos) return bad_message();
  std::string_view rest = message.substr(0, at);
  signed_ += fmt::format(",{},{}", challenge_, rest);
  // Java's and other clients send "biws", which is "n,,", even after an authorization id.
  const std::string_view binding = auth::take_attribute(rest, 'c').value_or("");
  if (binding != base64_of(header_) && (binding != "biws" || header_[0] != 'n'))
    return bad_message("the channel binding is not that of the first message");
  // Without this check a recorded proof could be replayed (CVE-2024-56128). librdkafka before 2.6.1 repeats its own
  // nonce in front, which does no harm.
  const std::string_view nonce = auth::take_attribute(rest, 'r').value_or("");
  if (nonce != nonce_ && nonce != client_nonce_ + nonce_) return bad_message("the nonce is not the server's");
  if (!decode_base64(message.substr(at + 3), proof_)) return bad_message();
  return {};
}

std::optional<std::string> ScramServer::accept(const auth::ScramCredential& credential) const {
  const std::string signature = auth::scram_hmac(mechanism_, credential.stored_key, signed_);
  if (proof_.size() != signature.size() ||
      !auth::same_secret(auth::scram_hash(mechanism_, auth::exclusive_or(proof_, signature)), credential.stored_key))
    return std::nullopt;
  return "v=" + base64_of(auth::scram_hmac(mechanism_, credential.server_key, signed_));
}

}  // namespace weir::broker
