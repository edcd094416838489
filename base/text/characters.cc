#include "base/text/characters.h"

#include <wctype.h>

namespace weir {

namespace {

/// Built into the C library; without it, only ASCII letters have two cases.
locale_t unicode() {
  static const locale_t locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return locale;
}

}  // namespace

uint32_t take_character(std::string_view& s) {
  auto first = static_cast<unsigned char>(s[0]);
  size_t n = 1;
  uint32_t code = first < 0x80 ? first : first < 0xE0 ? first & 0x1Fu : first < 0xF0 ? first & 0x0Fu : first & 0x07u;
  for (; n < s.size() && is_continuation(s[n]); ++n) code = code << 6 | (static_cast<unsigned char>(s[n]) & 0x3Fu);
  s.remove_prefix(n);
  return code;
}

uint32_t upper_case(uint32_t c) { return unicode() ? static_cast<uint32_t>(towupper_l(c, unicode())) : c; }
uint32_t lower_case(uint32_t c) { return unicode() ? static_cast<uint32_t>(towlower_l(c, unicode())) : c; }

void append_decoded(std::string& out, std::string_view s) {
  for (size_t i = 0; i < s.size();) {
    auto byte = [&](size_t k) { return i + k < s.size() ? static_cast<unsigned char>(s[i + k]) : 0u; };
    auto within = [](unsigned b, unsigned low, unsigned high) { return b >= low && b <= high; };
    unsigned first = byte(0);
    size_t length = first < 0x80                ? 1
                    : within(first, 0xC2, 0xDF) ? 2
                    : within(first, 0xE0, 0xEF) ? 3
                    : within(first, 0xF0, 0xF4) ? 4
                                                : 0;
    // The second byte excludes overlong forms, surrogates and what lies beyond U+10FFFF.
    unsigned low = first == 0xE0   ? 0xA0
                   : first == 0xF0 ? 0x90
                                   : 0x80,
             high = first == 0xED   ? 0x9F
                    : first == 0xF4 ? 0x8F
                                    : 0xBF;
    size_t good = length > 0;
    while (good > 0 && good < length && within(byte(good), good == 1 ? low : 0x80, good == 1 ? high : 0xBF)) ++good;
    if (length > 0 && good == length) {
      out += s.substr(i, length);
    } else {
      append_utf8(out, 0xFFFD);
    }
    i += good > 0 ? good : 1;
  }
}

}  // namespace weir
