#include "processor/monitor/template/go_text.h"

#include <re2/re2.h>
#include <cctype>
#include <charconv>

#include <fmt/format.h>

#include "base/text/characters.h"

namespace weir::processor::tmpl {
namespace {

constexpr uint32_t kReplacementRune = 0xFFFD;
constexpr std::string_view kEscapedControls = "\a\b\f\n\r\t\v\\", kEscapeLetters = "abfnrtv\\";

bool in_class(uint32_t rune, const RE2& characters) {
  std::string text;
  append_rune(text, rune);
  return RE2::FullMatch(text, characters);
}

/// Reads an escape with digits, such as `x41`, `u00e4` or `101`. Returns its length, or 0 if there is none.
size_t append_numeric_escape(std::string& out, std::string_view text) {
  const size_t first = text[0] == 'x' || text[0] == 'u' || text[0] == 'U' ? 1 : 0;
  const size_t end = text[0] == 'u' ? 5 : text[0] == 'U' ? 9 : 3;
  uint32_t code = 0;
  if (text.size() < end) return 0;
  if (std::from_chars(text.data() + first, text.data() + end, code, first == 1 ? 16 : 8).ptr != text.data() + end)
    return 0;
  if (code > (end == 3 ? 0xFFu : 0x10FFFFu)) return 0;
  if (end == 3)
    out += static_cast<char>(code);
  else
    append_rune(out, code);
  return end;
}

}  // namespace

uint32_t take_rune(std::string_view& text) {
  if (utf8_length(text) > 0) return take_character(text);
  text.remove_prefix(1);
  return kReplacementRune;
}

void append_rune(std::string& out, int64_t rune) {
  const bool valid = rune >= 0 && rune <= 0x10FFFF && (rune < 0xD800 || rune > 0xDFFF);
  append_utf8(out, valid ? static_cast<uint32_t>(rune) : kReplacementRune);
}

std::string whole_characters(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max && find_invalid_utf8(text) == std::string_view::npos) return std::string(text);
  std::string out;
  size_t fitting = 0;
  while (!text.empty() && out.size() <= bytes_max) {
    append_rune(out, take_rune(text));
    if (out.size() <= bytes_max) fitting = out.size();
  }
  out.resize(fitting);
  return out;
}

bool is_letter_or_digit(uint32_t rune) {
  if (rune < 0x80) return std::isalnum(static_cast<int>(rune)) != 0;
  static const RE2 kClass(R"([\pL\p{Nd}])");
  return in_class(rune, kClass);
}

bool is_white_space(uint32_t rune) {
  if (rune < 0x80) return std::isspace(static_cast<int>(rune)) != 0;
  static const RE2 kClass(R"([\pZ\x{85}])");
  return in_class(rune, kClass);
}

bool is_printable(uint32_t rune) {
  if (rune < 0x80) return rune >= ' ' && rune != 0x7F;
  static const RE2 kClass(R"([\pL\pM\pN\pP\pS])");
  return in_class(rune, kClass);
}

std::string go_quote(std::string_view text, char quote, bool ascii) {
  std::string out(1, quote);
  while (!text.empty()) {
    const char first = text[0];
    const bool valid = utf8_length(text) > 0;
    const uint32_t rune = take_rune(text);
    if (const size_t known = kEscapedControls.find(first); known != std::string_view::npos || first == quote)
      out += {'\\', first == quote ? quote : kEscapeLetters[known]};
    else if (valid && (rune < 0x80 || !ascii) && is_printable(rune))
      append_rune(out, rune);
    else if (!valid || rune < 0x80)
      out += fmt::format("\\x{:02x}", static_cast<unsigned char>(first));
    else
      out += rune > 0xFFFF ? fmt::format("\\U{:08x}", rune) : fmt::format("\\u{:04x}", rune);
  }
  return out + quote;
}

std::optional<std::string> go_unquote(std::string_view quoted, bool lenient) {
  const char quote = quoted[0];
  const std::string_view text = quoted.substr(1, quoted.size() - 2);
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (quote == '`') {
      if (text[i] != '\r') out += text[i];
    } else if (text[i] != '\\' || i + 1 == text.size()) {
      if (text[i] == '\n' && !lenient) return std::nullopt;
      out += text[i];
    } else if (const size_t known = kEscapeLetters.find(text[++i]); known != std::string_view::npos) {
      out += kEscapedControls[known];
    } else if (const size_t length = append_numeric_escape(out, text.substr(i)); length > 0) {
      i += length - 1;
    } else {
      if (text[i] != quote && !lenient) return std::nullopt;
      out += text[i];
    }
  }
  return out;
}

std::string query_escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (std::isalnum(byte) || c == '-' || c == '_' || c == '.' || c == '~' || c == ' ')
      out += c == ' ' ? '+' : c;
    else
      out += fmt::format("%{:02X}", byte);
  }
  return out;
}

}  // namespace weir::processor::tmpl
