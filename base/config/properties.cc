#include "base/config/properties.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include <fmt/format.h>

#include "base/text/saved_text.h"
#include "base/text/split.h"
#include "base/text/utf8.h"

namespace weir::config {
namespace {

constexpr std::string_view kBlanks = " \t\n\v\f\r";

std::string_view trim_front(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kBlanks), text.size()));
}

/// The UTF-16 code unit of the \uXXXX with which `text` begins.
std::optional<uint32_t> escaped_unit(std::string_view text) {
  uint32_t unit = 0;
  if (text.size() < 6 || !text.starts_with("\\u")) return std::nullopt;
  const char* end = text.data() + 6;
  return std::from_chars(text.data() + 2, end, unit, 16).ptr == end ? std::optional(unit) : std::nullopt;
}

/// Removes the escape of one character from the start of `text`: one \uXXXX, or two for a surrogate pair.
std::optional<uint32_t> take_escaped_character(std::string_view& text) {
  const auto first = escaped_unit(text);
  if (!first || *first == 0) return std::nullopt;
  if ((*first & 0xF800) != 0xD800) {
    text.remove_prefix(6);
    return first;
  }
  const auto second = escaped_unit(text.substr(6));
  if (*first >= 0xDC00 || !second || (*second & 0xFC00) != 0xDC00) return std::nullopt;
  text.remove_prefix(12);
  return 0x10000 + ((*first & 0x3FF) << 10 | (*second & 0x3FF));
}

class PropertiesReader {
 public:
  PropertiesReader(std::string_view text, bool decodes, Warnings* warnings)
      : rest_(text), decodes_(decodes), warnings_(warnings) {}

  Result<Values> read() {
    Values values;
    while (!rest_.empty()) {
      const int64_t number = lines_ + 1;
      std::string line = take_line();
      const Status is_text = check_utf8(line, number);
      const bool comment = is_comment(line);
      if (!is_text) {
        const bool usable = comment || (line.find('\0') == std::string::npos &&
                                        find_invalid_utf8(line.substr(0, key_size(line))) == std::string::npos);
        if (!usable) return Error(ErrorCode::invalid_config, "config", is_text.error().detail);
        warn(is_text.error().detail + (comment ? "" : ". Until then it is read as Latin-1"));
        if (decodes_) line = from_latin1(line);
      }
      if (comment) continue;
      const std::string_view key = std::string_view(line).substr(0, key_size(line));
      std::string_view value = trim_front(std::string_view(line).substr(key.size()));
      if (value.starts_with('=') || value.starts_with(':')) value.remove_prefix(1);
      values[unescape(key, number)] = trim_blanks(unescape(value, number));
    }
    return values;
  }

 private:
  static bool is_comment(std::string_view line) { return line.empty() || line[0] == '#' || line[0] == '!'; }

  static size_t key_size(std::string_view line) {
    size_t at = 0;
    while (at < line.size() && line[at] != '=' && line[at] != ':' && kBlanks.find(line[at]) == std::string_view::npos)
      at += line[at] == '\\' ? 2 : 1;
    return std::min(at, line.size());
  }

  static std::string from_latin1(std::string_view bytes) {
    std::string out;
    for (const char byte : bytes) append_utf8(out, static_cast<uint8_t>(byte));
    return out;
  }

  /// One line together with those that continue it.
  std::string take_line() {
    std::string line;
    while (!rest_.empty()) {
      const size_t end = std::min(rest_.find('\n'), rest_.size());
      const std::string_view part = trim_front(rest_.substr(0, end));
      rest_.remove_prefix(std::min(end + 1, rest_.size()));
      ++lines_;
      line += part;
      const size_t backslashes = part.size() - (part.find_last_not_of('\\') + 1);
      if (is_comment(line) || backslashes % 2 == 0) break;
      line.pop_back();
    }
    return line;
  }

  std::string unescape(std::string_view text, int64_t line) {
    std::string out;
    while (!text.empty()) {
      if (decodes_ && text.starts_with("\\u")) {
        if (const auto character = take_escaped_character(text)) {
          append_utf8(out, *character);
          continue;
        }
        warn(fmt::format(R"(line {} has a \u without the code of a character, which is read as u; a backslash is \\)",
                         line));
      }
      const bool escaped = text[0] == '\\' && text.size() > 1;
      const char c = text[escaped ? 1 : 0];
      out += !escaped ? c : c == 'n' ? '\n' : c == 't' ? '\t' : c == 'r' ? '\r' : c == 'f' ? '\f' : c;
      text.remove_prefix(escaped ? 2 : 1);
    }
    return out;
  }

  void warn(std::string text) {
    constexpr int kWarningsMax = 5;
    if (warnings_ && warned_++ < kWarningsMax) warnings_->push_back(std::move(text));
  }

  std::string_view rest_;
  bool decodes_;
  Warnings* warnings_;
  int64_t lines_ = 0;
  int warned_ = 0;
};

}  // namespace

Result<Values> parse_properties(std::string_view bytes, Warnings* warnings) {
  return PropertiesReader(clean_text(bytes), true, warnings).read();
}

Result<Values> parse_undecoded_properties(std::string_view bytes) {
  return PropertiesReader(clean_text(bytes), false, nullptr).read();
}

}  // namespace weir::config
