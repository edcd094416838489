// What a stranger sends before a login, what a false server sends to a client, and what an issuer publishes. The first
// byte chooses among them; a newline separates the two parts that some have.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/auth/scram_client.h"
#include "base/auth/token_text.h"
#include "base/util/check.h"
#include "broker/security/auth/jwt.h"
#include "broker/security/auth/mechanisms.h"
#include "tests/broker/security/auth/signer.h"

using namespace weir;
using namespace weir::broker;

namespace {

void scram_as_server(std::string_view first, std::string_view last) {
  static const auto credential = auth::scram_credential(auth::Scram::sha256, "salted", "salt", 4096);
  auto server = ScramServer::begin(auth::Scram::sha256, first);
  if (!server) return;
  server->challenge(credential, "S");
  if (server->take_proof(last)) CHECK(!server->accept(credential), "a proof was guessed");
}

void scram_as_client(std::string_view challenge, std::string_view last) {
  static const auto client = auth::scram_client(auth::Scram::sha256, "u", "p", [] { return std::string("C"); });
  // PBKDF2 takes milliseconds for each new salt or valid count, so those have to be the one that the client has kept.
  const size_t count = challenge.find(",i=");
  if (count != std::string_view::npos && challenge.size() >= count + 7 &&
      !challenge.substr(challenge.find(',')).starts_with(",s=c2FsdA==,i=4096"))
    return;
  const auto exchange = client->begin().value();
  if (exchange->step("") && exchange->step(challenge)) CHECK(!exchange->step(last), "a signature was guessed");
}

void verify_with_known_keys(const std::string& token) {
  static const KeySet keys = KeySet::parse(R"({"keys":[)" + Signer("RS256", "r").jwk() + "," +
                                           Signer("ES256", "e").jwk() + "]}")
                                 .value();
  CHECK(!keys.verify(token), "a signature was forged");
  if (const auto claims = unsigned_claims(token)) (void)check_claims(*claims, {}, 0);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::string_view first = input.substr(0, input.find('\n'));
  const std::string_view second = input.substr(std::min(first.size() + 1, input.size()));
  switch (data[0] % 8) {
    case 0:
      (void)parse_plain(input);
      break;
    case 1:
      scram_as_server(first, second);
      break;
    case 2:
      scram_as_client(first, second);
      break;
    case 3:
      if (const auto message = parse_bearer(input)) verify_with_known_keys(message->token);
      break;
    case 4:  // a header in plain text, and a signature of the size that a key needs
      verify_with_known_keys(
          auth::base64url_of(first) + ".e30." +
          auth::base64url_of((std::string(second) + std::string(256, 'x')).substr(0, size % 2 ? 64 : 256)));
      break;
    case 5:
      (void)check_claims(input, {.issuer = "i", .audiences = {"a"}, .scopes = {"s"}, .skew_ms = 1000}, 1'000'000);
      break;
    case 6:
      if (const auto keys = KeySet::parse(first)) (void)keys->verify(second);
      break;
    default:
      CHECK(auth::decode_base64url(auth::base64url_of(input)) == input, "base64url does not round-trip");
  }
  return 0;
}
