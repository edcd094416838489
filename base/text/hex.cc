#include "base/text/hex.h"

#include <array>

namespace weir {
namespace {

constexpr size_t kUuidBytes = 16;
constexpr std::array<size_t, 4> kUuidDashes = {8, 13, 18, 23};

}  // namespace

std::optional<std::string> bytes_of_hex(std::string_view text) {
  std::string out;
  for (; !text.empty(); text.remove_prefix(2)) {
    const std::optional<char> byte = hex_byte(text);
    if (!byte) return std::nullopt;
    out += *byte;
  }
  return out;
}

std::optional<std::string> uuid_as_text(std::string_view bytes) {
  if (bytes.size() != kUuidBytes) return std::nullopt;
  std::string out = hex_text(bytes);
  for (const size_t at : kUuidDashes) out.insert(at, 1, '-');
  return out;
}

std::optional<std::string> uuid_as_bytes(std::string_view text) {
  if (text.size() != 2 * kUuidBytes + kUuidDashes.size()) return std::nullopt;
  std::string digits(text);
  for (size_t removed = 0; const size_t at : kUuidDashes) {
    if (text[at] != '-') return std::nullopt;
    digits.erase(at - removed++, 1);
  }
  return bytes_of_hex(digits);
}

}  // namespace weir
