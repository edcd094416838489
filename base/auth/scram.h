#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

/// The keys of SCRAM (RFC 5802 §3), for clients and servers. Byte strings are std::strings.
namespace weir::auth {

/// Numbered as on the wire.
enum class Scram : int8_t { sha256 = 1, sha512 = 2 };
inline constexpr int32_t kScramIterationsMin = 4096, kScramIterationsMax = 16384;  // as in Kafka

/// "SCRAM-SHA-256"
std::string_view name_of(Scram mechanism);
std::optional<Scram> scram_named(std::string_view name);

/// What a server keeps of a password.
struct ScramCredential {
  std::string salt, stored_key, server_key;
  int32_t iterations = kScramIterationsMin;
  bool operator==(const ScramCredential&) const = default;
};
/// The key is the user's name. No user is without credentials.
using UserTable = std::map<std::string, std::map<Scram, ScramCredential>>;

std::string scram_hash(Scram mechanism, std::string_view bytes);
std::string scram_hmac(Scram mechanism, std::string_view key, std::string_view bytes);
/// Takes milliseconds: not for the event loop.
std::string salted_password(Scram mechanism, std::string_view password, std::string_view salt, int32_t iterations);
ScramCredential scram_credential(Scram mechanism, std::string_view salted, std::string salt, int32_t iterations);

/// Bytes that nobody can guess, for salts, nonces and passwords.
std::string secret_bytes(size_t count);
/// Its time does not depend on where the first difference is.
bool same_secret(std::string_view a, std::string_view b);

}  // namespace weir::auth
