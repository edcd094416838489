#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace weir {

/// The text without the spaces and control characters at its ends, as Java's String.trim() gives it.
inline std::string_view trim_blanks(std::string_view s) {
  while (!s.empty() && static_cast<unsigned char>(s.front()) <= ' ') s.remove_prefix(1);
  while (!s.empty() && static_cast<unsigned char>(s.back()) <= ' ') s.remove_suffix(1);
  return s;
}

/// The parts between the separators. A separator at the end begins no further part, so an empty text has none.
std::vector<std::string_view> split_at(std::string_view text, char separator);
/// The items of a list as people write it: trimmed, and without the empty ones.
std::vector<std::string> split_list(std::string_view text, char separator = ',');

}  // namespace weir
