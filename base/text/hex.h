#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/text/ascii.h"

/// Bytes as hexadecimal digits, two for each.
namespace weir {

inline constexpr std::string_view kLowerHex = "0123456789abcdef", kUpperHex = "0123456789ABCDEF";

inline void append_hex(std::string& out, unsigned char byte, std::string_view digits = kLowerHex) {
  out.append({digits[byte >> 4], digits[byte & 15]});
}

/// Takes any range of bytes or characters.
template <class Bytes>
std::string hex_text(const Bytes& bytes, std::string_view digits = kLowerHex) {
  std::string out;
  for (const auto byte : bytes) append_hex(out, static_cast<unsigned char>(byte), digits);
  return out;
}

/// The byte of the two digits with which the text begins, if it does.
inline std::optional<char> hex_byte(std::string_view text) {
  if (text.size() < 2 || hex_digit(text[0]) < 0 || hex_digit(text[1]) < 0) return std::nullopt;
  return static_cast<char>(hex_digit(text[0]) << 4 | hex_digit(text[1]));
}

/// None unless the text has only pairs of digits.
std::optional<std::string> bytes_of_hex(std::string_view text);

/// 16 bytes in the form 123e4567-e89b-12d3-a456-426614174000, and back. None for anything else.
std::optional<std::string> uuid_as_text(std::string_view bytes);
std::optional<std::string> uuid_as_bytes(std::string_view text);

}  // namespace weir
