#pragma once
#include <string>

#include "base/text/characters.h"

namespace weir {

/// The text, or the whole characters among its first `bytes_max` bytes and "…".
inline std::string shortened(std::string text, size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  while (bytes_max > 0 && is_continuation(text[bytes_max])) --bytes_max;
  return text.substr(0, bytes_max) + "…";
}

/// The result includes the full stop, if there is one.
inline std::string first_sentence(const std::string& text) {
  const size_t end = text.find(". ");
  return end == std::string::npos ? text : text.substr(0, end + 1);
}

}  // namespace weir
