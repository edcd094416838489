#include "processor/monitor/ingest/json_cursor.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "base/text/utf8.h"

namespace weir::processor {
namespace {

constexpr size_t kJsonEscapeBytes = 6;

/// The position after the string that begins at `at`; npos if it does not end on its line.
size_t end_of_json_string(std::string_view text, size_t at) {
  for (++at; at < text.size() && text[at] != '\n'; at += text[at] == '\\' ? 2 : 1)
    if (text[at] == '"') return at + 1;
  return std::string_view::npos;
}

size_t end_of_json_value(std::string_view text) {
  if (text[0] == '"') return end_of_json_string(text, 0);
  if (text[0] != '{' && text[0] != '[') return std::min(text.find_first_of(",:{}[]\" \t\r\n"), text.size());
  for (size_t at = 0, depth = 0; at < text.size();) {
    const char c = text[at];
    at = c == '"' ? end_of_json_string(text, at) : at + 1;
    if (c == '{' || c == '[') ++depth;
    if ((c == '}' || c == ']') && --depth == 0) return at;
  }
  return std::string_view::npos;
}

/// 0xD800 or 0xDC00 if the text begins with the escape of that half of a surrogate pair.
uint32_t surrogate_half(std::string_view text) {
  uint32_t unit = 0;
  if (text.size() >= kJsonEscapeBytes && text.starts_with("\\u"))
    std::from_chars(text.data() + 2, text.data() + kJsonEscapeBytes, unit, 16);
  return (unit & 0xF800) == 0xD800 ? unit & 0xFC00 : 0;
}

}  // namespace

std::string_view JsonCursor::rest() {
  rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
  return rest_;
}

bool JsonCursor::take(char sign) {
  if (!rest().starts_with(sign)) return false;
  rest_.remove_prefix(1);
  return true;
}

std::string_view JsonCursor::value() {
  const size_t end = rest().empty() ? 0 : end_of_json_value(rest_);
  const std::string_view out = rest_.substr(0, end == std::string_view::npos ? 0 : end);
  rest_.remove_prefix(out.size());
  return out;
}

std::string with_valid_unicode(std::string_view json) {
  std::string out;
  while (!json.empty()) {
    const uint32_t half = surrogate_half(json);
    const bool is_pair = half == 0xD800 && surrogate_half(json.substr(kJsonEscapeBytes)) == 0xDC00;
    const size_t valid = is_pair                    ? 2 * kJsonEscapeBytes
                         : half != 0                ? 0
                         : json.starts_with("\\\\") ? 2
                                                    : utf8_length(json);
    out += valid > 0 ? json.substr(0, valid) : "\xEF\xBF\xBD";
    json.remove_prefix(valid > 0 ? valid : half != 0 ? kJsonEscapeBytes : 1);
  }
  return out;
}

}  // namespace weir::processor
