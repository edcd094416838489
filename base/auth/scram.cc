#include "base/auth/scram.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include "base/util/check.h"

namespace weir::auth {
namespace {

const EVP_MD* scram_digest(Scram mechanism) { return mechanism == Scram::sha256 ? EVP_sha256() : EVP_sha512(); }
std::string digest_room(Scram mechanism) {
  std::string room(static_cast<size_t>(EVP_MD_get_size(scram_digest(mechanism))), '\0');
  return room;
}
const unsigned char* octets(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }
unsigned char* room_in(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

}  // namespace

std::string_view name_of(Scram mechanism) { return mechanism == Scram::sha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512"; }

std::optional<Scram> scram_named(std::string_view name) {
  for (const Scram mechanism : {Scram::sha256, Scram::sha512})
    if (name == name_of(mechanism)) return mechanism;
  return std::nullopt;
}

std::string scram_hash(Scram mechanism, std::string_view bytes) {
  std::string out = digest_room(mechanism);
  CHECK(EVP_Digest(bytes.data(), bytes.size(), room_in(out), nullptr, scram_digest(mechanism), nullptr) == 1,
        "OpenSSL has SHA-2");
  return out;
}

std::string scram_hmac(Scram mechanism, std::string_view key, std::string_view bytes) {
  std::string out = digest_room(mechanism);
  CHECK(HMAC(scram_digest(mechanism), key.empty() ? "" : key.data(), static_cast<int>(key.size()), octets(bytes),
             bytes.size(), room_in(out), nullptr) != nullptr,
        "OpenSSL has HMAC");
  return out;
}

std::string salted_password(Scram mechanism, std::string_view password, std::string_view salt, int32_t iterations) {
  std::string out = digest_room(mechanism);
  CHECK(
      PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), octets(salt), static_cast<int>(salt.size()),
                        iterations, scram_digest(mechanism), static_cast<int>(out.size()), room_in(out)) == 1,
      "the iterations were checked", iterations);
  return out;
}

ScramCredential scram_credential(Scram mechanism, std::string_view salted, std::string salt, int32_t iterations) {
  return {std::move(salt), scram_hash(mechanism, scram_hmac(mechanism, salted, "Client Key")),
          scram_hmac(mechanism, salted, "Server Key"), iterations};
}

std::string secret_bytes(size_t count) {
  std::string out(count, '\0');
  CHECK(RAND_bytes(room_in(out), static_cast<int>(count)) == 1, "the system has entropy");
  return out;
}

bool same_secret(std::string_view a, std::string_view b) {
  const std::string first = scram_hash(Scram::sha256, a), second = scram_hash(Scram::sha256, b);
  return CRYPTO_memcmp(first.data(), second.data(), first.size()) == 0;
}

}  // namespace weir::auth
