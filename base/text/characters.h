#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text/utf8.h"

/// Positions in UTF-8 text, counted in characters (code points).
namespace weir {

inline bool is_continuation(char c) { return (static_cast<unsigned char>(c) & 0xC0) == 0x80; }

inline int64_t character_count(std::string_view s) {
  int64_t n = 0;
  for (char c : s) n += !is_continuation(c);
  return n;
}

/// Byte position of the `n`th character (from 0), or the size.
inline size_t byte_of_character(std::string_view s, int64_t n) {
  size_t i = 0;
  while (i < s.size() && n > 0) {
    ++i;
    while (i < s.size() && is_continuation(s[i])) ++i;
    --n;
  }
  return i;
}

/// Takes the first character off a text that is not empty.
uint32_t take_character(std::string_view& text);
uint32_t upper_case(uint32_t code_point);
uint32_t lower_case(uint32_t code_point);
/// Appends bytes that may not be UTF-8. Each sequence that is not becomes U+FFFD, as when Java decodes it.
void append_decoded(std::string& out, std::string_view bytes);

}  // namespace weir
