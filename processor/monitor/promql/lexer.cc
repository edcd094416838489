#include "processor/monitor/promql/lexer.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "base/text/ascii.h"
#include "base/text/characters.h"
#include "base/text/duration.h"

namespace weir::processor::promql {

namespace {

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }
char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }

class Lexer {
 public:
  explicit Lexer(std::string_view query) : s_(query) {}

  Result<std::vector<Token>> run() {
    std::vector<Token> tokens;
    do {
      TRY_ASSIGN(Token t, next());
      tokens.push_back(std::move(t));
    } while (tokens.back().kind != TokenKind::end);
    return tokens;
  }

 private:
  char peek(size_t ahead = 0) const { return i_ + ahead < s_.size() ? s_[i_ + ahead] : '\0'; }
  Error wrong(size_t at, std::string message) const { return error_at(s_, at, std::move(message)); }

  void skip_blank() {
    while (i_ < s_.size()) {
      if (s_[i_] == '#') {
        while (i_ < s_.size() && s_[i_] != '\n') ++i_;
      } else if (std::string_view(" \t\r\n").find(s_[i_]) != std::string_view::npos) {
        ++i_;
      } else {
        return;
      }
    }
  }

  Result<Token> next() {
    skip_blank();
    Token t;
    t.at = i_;
    if (i_ >= s_.size()) return t;
    char c = peek();
    if (c == '"' || c == '\'' || c == '`') return string(std::move(t));
    if (is_digit(c) || (c == '.' && is_digit(peek(1)))) return number(std::move(t));
    // A colon is part of a metric's name, but separates the durations of a subquery and ends nothing in braces.
    bool colons = !in_brackets_ && !in_braces_;
    if (is_letter(c) || (c == ':' && colons)) {
      t.kind = TokenKind::identifier;
      size_t start = i_;
      while (is_letter(peek()) || is_digit(peek()) || (peek() == ':' && colons)) ++i_;
      t.text = s_.substr(start, i_ - start);
      return t;
    }
    t.kind = TokenKind::symbol;
    for (std::string_view two : {"==", "!=", "<=", ">=", "=~", "!~"}) {
      if (s_.substr(i_, 2) == two) {
        t.text = two;
        i_ += 2;
        return t;
      }
    }
    if (std::string_view("+-*/%^=<>(){}[],:@").find(c) == std::string_view::npos) return unexpected();
    if (c == '{' || c == '}') in_braces_ = c == '{';
    if (c == '[' || c == ']') in_brackets_ = c == '[';
    t.text = c;
    ++i_;
    return t;
  }

  Error unexpected() const {
    for (std::string_view quote : {"‘", "’", "“", "”"})
      if (s_.substr(i_, quote.size()) == quote)
        return wrong(i_, "`" + std::string(quote) + "` is a typographic quote; strings are in \"double quotes\"");
    if (peek() == '&' || peek() == '|') return wrong(i_, "logical operators are written `and`, `or` and `unless`");
    if (peek() == '!') return wrong(i_, "`!` is followed by `=` or `~`");
    if (peek() == '$') return wrong(i_, "`$` begins a variable, which the sender of the query replaces by its value");
    size_t size = 1;
    while (i_ + size < s_.size() && is_continuation(s_[i_ + size])) ++size;
    const char* hint = size > 1        ? R"(; such names need quotes: {"größe", "straße"="x"})"
                       : peek() == '.' ? "; a dot in a name is stored as `_`"
                                       : "";
    return wrong(i_, "unexpected character `" + std::string(s_.substr(i_, size)) + "`" + hint);
  }

  Result<Token> number(Token t) {
    size_t start = i_;
    t.kind = TokenKind::number;
    if (peek() == '0' && lower(peek(1)) == 'x') {
      i_ += 2;
      while (is_digit(peek()) || (lower(peek()) >= 'a' && lower(peek()) <= 'f')) ++i_;
      uint64_t value = 0;
      auto [end, error] = std::from_chars(s_.data() + start + 2, s_.data() + i_, value, 16);
      if (error != std::errc() || is_letter(peek())) return wrong(start, "this is not a hexadecimal number");
      t.number = static_cast<double>(value);
      t.text = s_.substr(start, i_ - start);
      return t;
    }
    auto digits = [&] {
      while (is_digit(peek())) ++i_;
    };
    digits();
    bool whole = peek() != '.';
    if (!whole) ++i_, digits();
    if (lower(peek()) == 'e' && (is_digit(peek(1)) || ((peek(1) == '+' || peek(1) == '-') && is_digit(peek(2))))) {
      whole = false;
      i_ += 2;
      digits();
    }
    if (is_letter(peek())) {
      if (s_.substr(start, i_ - start).find('.') != std::string_view::npos)
        return wrong(start, "durations have no fractions: 1.5h is written 1h30m");
      i_ = start;
      return duration(std::move(t));
    }
    t.text = s_.substr(start, i_ - start);
    // As in Go, a leading zero makes a whole number octal if its digits allow it.
    if (whole && t.text.size() > 1 && t.text[0] == '0' && t.text.find_first_of("89") == std::string::npos) {
      uint64_t value = 0;
      std::from_chars(t.text.data(), t.text.data() + t.text.size(), value, 8);
      t.number = static_cast<double>(value);
    } else if (auto [end, error] = std::from_chars(t.text.data(), t.text.data() + t.text.size(), t.number);
               error != std::errc()) {
      return wrong(start, "the number is too large or too small");
    }
    return t;
  }

  Result<Token> duration(Token t) {
    const size_t start = i_;
    while (is_letter(peek()) || is_digit(peek())) ++i_;
    t.kind = TokenKind::duration;
    t.text = s_.substr(start, i_ - start);
    const auto ms = parse_duration(t.text);
    if (!ms)
      return wrong(start, "`" + t.text +
                              "` is neither a number nor a duration; durations are written like 1h30m, with y, w, d, "
                              "h, m, s and ms in this order, and have at most 292 years");
    t.ms = *ms;
    t.number = static_cast<double>(*ms) / 1000;
    return t;
  }

  Result<Token> string(Token t) {
    t.kind = TokenKind::string;
    char quote = s_[i_++];
    while (peek() != quote || i_ >= s_.size()) {
      if (i_ >= s_.size() || (peek() == '\n' && quote != '`'))
        return wrong(t.at, "the text is not closed with its quote");
      if (peek() == '\\' && quote != '`') {
        TRY(escape(quote, t.text));
      } else {
        t.text += s_[i_++];
      }
    }
    ++i_;
    return t;
  }

  /// The escapes of Go's strings.
  Status escape(char quote, std::string& out) {
    size_t at = i_++;
    char c = i_ < s_.size() ? s_[i_++] : '\0';
    constexpr std::string_view kNames = "abfnrtv\\", kValues = "\a\b\f\n\r\t\v\\";
    if (size_t known = kNames.find(c); known != std::string_view::npos && c != '\0') {
      out += kValues[known];
      return {};
    }
    if (c == quote) {
      out += quote;
      return {};
    }
    size_t digits = c == 'x' ? 2 : c == 'u' ? 4 : c == 'U' ? 8 : c >= '0' && c <= '7' ? 3 : 0;
    if (digits == 3) --i_;
    uint32_t value = 0;
    std::string_view text = s_.substr(std::min(i_, s_.size()), digits);
    auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, digits == 3 ? 8 : 16);
    bool bytes = digits <= 3;
    if (digits == 0 || text.size() < digits || end != text.data() + digits || (bytes && value > 255) ||
        value > 0x10FFFF || (!bytes && value >= 0xD800 && value < 0xE000))
      return wrong(at, "this is not an escape sequence; a backslash is written `\\\\`, also in regular expressions");
    i_ += digits;
    if (bytes)
      out += static_cast<char>(value);
    else
      append_utf8(out, value);
    return {};
  }

  std::string_view s_;
  size_t i_ = 0;
  bool in_braces_ = false, in_brackets_ = false;
};

}  // namespace

bool Token::is_word(std::string_view word) const {
  return kind == TokenKind::identifier &&
         std::equal(text.begin(), text.end(), word.begin(), word.end(), [](char a, char b) { return lower(a) == b; });
}

std::string Token::shown() const {
  if (kind == TokenKind::end) return "the end of the query";
  if (kind == TokenKind::string) return "\"" + text + "\"";
  return "`" + text + "`";
}

Result<std::vector<Token>> tokenize(std::string_view query) { return Lexer(query).run(); }

Error error_at(std::string_view query, size_t at, std::string message, ErrorCode code) {
  std::string_view before = query.substr(0, at);
  size_t line = 1 + static_cast<size_t>(std::count(before.begin(), before.end(), '\n'));
  size_t line_start = before.rfind('\n') + 1;  // 0 if there is none
  return Error(code, "promql",
               std::to_string(line) + ":" + std::to_string(at - line_start + 1) + ": " + std::move(message));
}

}  // namespace weir::processor::promql
