#include "base/auth/scram_messages.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/auth/scram.h"
#include "base/text/hex.h"
#include "base/util/check.h"

namespace weir::auth {

std::optional<std::string_view> take_attribute(std::string_view& message, char name) {
  if (message.size() < 2 || message[0] != name || message[1] != '=') return std::nullopt;
  const size_t end = std::min(message.find(','), message.size());
  const std::string_view value = message.substr(2, end - 2);
  message.remove_prefix(std::min(end + 1, message.size()));
  return value;
}

std::string sasl_name(std::string_view user) {
  std::string out;
  for (const char c : user) out += c == ',' ? "=2C" : c == '=' ? "=3D" : std::string(1, c);
  return out;
}

std::optional<std::string> user_of_sasl_name(std::string_view name) {
  std::string out;
  while (!name.empty()) {
    const bool escape = name[0] == '=';
    if (name[0] == '\0' || (escape && !name.starts_with("=2C") && !name.starts_with("=3D"))) return std::nullopt;
    out += name.starts_with("=2C") ? ',' : name[0];
    name.remove_prefix(escape ? 3 : 1);
  }
  return out;
}

/// In hexadecimal, because some clients split an attribute at every '='.
std::string new_nonce() { return hex_text(secret_bytes(16)); }

std::string exclusive_or(std::string a, std::string_view b) {
  CHECK(a.size() == b.size(), "both are digests of one hash function", a.size(), b.size());
  for (size_t i = 0; i < a.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

}  // namespace weir::auth
