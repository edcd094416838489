#include "base/text/base64.h"

#include <cstdint>

namespace weir {

namespace {

constexpr std::string_view kBase64Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

}  // namespace

void append_base64(std::string& out, std::string_view bytes) {
  for (size_t i = 0; i < bytes.size(); i += 3) {
    auto at = [&](size_t k) { return i + k < bytes.size() ? static_cast<uint8_t>(bytes[i + k]) : uint8_t{0}; };
    uint32_t v = static_cast<uint32_t>(at(0) << 16 | at(1) << 8 | at(2));
    out += kBase64Alphabet[v >> 18];
    out += kBase64Alphabet[v >> 12 & 63];
    out += i + 1 < bytes.size() ? kBase64Alphabet[v >> 6 & 63] : '=';
    out += i + 2 < bytes.size() ? kBase64Alphabet[v & 63] : '=';
  }
}

std::string base64_of(std::string_view bytes) {
  std::string out;
  append_base64(out, bytes);
  return out;
}

bool decode_base64(std::string_view text, std::string& out) {
  out.clear();
  uint32_t v = 0;
  int characters = 0, padding = 0;
  for (char c : text) {
    if (static_cast<unsigned char>(c) <= ' ') continue;
    size_t k = kBase64Alphabet.find(c);
    if (c == '=') {
      if (characters < 2 || ++padding > 2) return false;
      k = 0;
    } else if (k == std::string_view::npos || padding > 0) {
      return false;
    }
    v = v << 6 | static_cast<uint32_t>(k);
    if (++characters < 4) continue;
    for (int byte = 0; byte < 3 - padding; ++byte) out += static_cast<char>(v >> (16 - 8 * byte) & 0xFF);
    v = 0, characters = 0;
  }
  return characters == 0;
}

}  // namespace weir
