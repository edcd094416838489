#include "processor/sql/syntax/lexer.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <utility>

#include "base/http/secret_parts.h"
#include "base/text/ascii.h"
#include "base/text/utf8.h"
#include "processor/sql/syntax/other_dialects.h"
#include "processor/sql/syntax/punctuation.h"

namespace weir::processor {

std::string Token::shown() const {
  if (is_secret) return kind == TokenKind::string ? "'***'" : "`***`";
  switch (kind) {
    case TokenKind::end:
      return "the end of the script";
    case TokenKind::string:
      return "'" + text + "'";
    case TokenKind::binary:
      return "x'" + text + "'";
    default:
      return "`" + text + "`";
  }
}

namespace {

bool ends_with_secret_key(const std::vector<Token>& tokens) {
  const auto key = std::find_if(tokens.rbegin(), tokens.rend(), [](const Token& t) { return !t.is("="); });
  return key != tokens.rend() && key->kind == TokenKind::string && is_secret_option(key->text);
}

class Lexer {
 public:
  explicit Lexer(std::string_view script) : s_(script) {}

  Result<std::vector<Token>> run() {
    std::vector<Token> tokens;
    while (true) {
      TRY(skip_blank());
      TRY_ASSIGN(Token t, next());
      t.is_secret = t.kind != TokenKind::symbol && t.kind != TokenKind::end && ends_with_secret_key(tokens);
      const bool last = t.kind == TokenKind::end, sets = t.is("SET") && (tokens.empty() || tokens.back().is(";"));
      if (t.is("(") && (pattern_depth_ > 0 || (!tokens.empty() && tokens.back().is("PATTERN")))) ++pattern_depth_;
      if (t.is(")") && pattern_depth_ > 0) --pattern_depth_;
      tokens.push_back(std::move(t));
      if (last) return tokens;
      if (sets) TRY(setting(tokens));
    }
  }
  bool is_unclosed() const { return unclosed_; }

 private:
  Error unclosed(Position at, std::string message) {
    unclosed_ = true;
    return sql_error(at, std::move(message));
  }
  char peek(size_t ahead = 0) const { return i_ + ahead < s_.size() ? s_[i_ + ahead] : '\0'; }
  void advance() {
    if (s_[i_++] == '\n') {
      ++at_.line;
      at_.column = 1;
    } else {
      ++at_.column;
    }
  }
  static bool word_start(char c) { return std::isalpha(static_cast<unsigned char>(c)) || c == '_' || (c & 0x80); }
  static bool word_part(char c) { return word_start(c) || std::isdigit(static_cast<unsigned char>(c)) || c == '$'; }

  bool at_line_end() const { return i_ >= s_.size() || peek() == '\n' || peek() == '\r'; }
  bool at_word_start() const { return word_start(peek()) && blank_bytes() == 0; }

  /// The length of the blank here, 0 if there is none. Text from a web page has other spaces than ASCII's.
  size_t blank_bytes() const {
    if (!(peek() & 0x80)) return std::isspace(peek()) ? 1 : 0;
    for (std::string_view blank :
         {"\u00A0", "\u2002", "\u2003", "\u2007", "\u2009", "\u200B", "\u202F", "\u3000", "\uFEFF"})
      if (s_.substr(i_).starts_with(blank)) return blank.size();
    return 0;
  }

  /// What follows SET. A key or value without quotes becomes a string, too; it ends with its line at the latest.
  Status setting(std::vector<Token>& tokens) {
    for (const std::string_view ends : {"=;", ";"}) {
      TRY(skip_blank());
      Token t{TokenKind::string, {}, {}, at_};
      if (peek() == '\'') {
        TRY_ASSIGN(t, quoted(std::move(t), '\''));
      } else {
        for (const size_t from = i_; !at_line_end() && ends.find(peek()) == std::string_view::npos;) {
          const size_t blank = blank_bytes();
          for (size_t n = std::max<size_t>(blank, 1); n > 0; --n) advance();
          if (blank == 0) t.text += s_.substr(from + t.text.size(), i_ - from - t.text.size());
          if (blank > 0 && (s_.substr(i_, 2) == "--" || s_.substr(i_, 2) == "/*")) break;
        }
        if (t.text.empty()) return {};
        if (t.text.find_first_of("\"'`") != std::string::npos || t.text.find("‘") != std::string::npos)
          return sql_error(t.at, "a setting is written SET 'key' = 'value', or without any quotes");
      }
      tokens.push_back(std::move(t));
      TRY(skip_blank());
      if (ends == ";" || peek() != '=') break;
      tokens.push_back({TokenKind::symbol, "=", {}, at_});
      advance();
    }
    return {};
  }

  Status skip_blank() {
    while (i_ < s_.size()) {
      if (size_t blank = blank_bytes()) {
        while (blank-- > 0) advance();
      } else if (peek() == '-' && peek(1) == '-') {
        while (!at_line_end()) advance();
      } else if (peek() == '/' && peek(1) == '*' && peek(2) != '+') {
        Position start = at_;
        advance(), advance();
        while (i_ < s_.size() && !(peek() == '*' && peek(1) == '/')) advance();
        if (i_ >= s_.size()) return unclosed(start, "comment `/*` without its `*/`");
        advance(), advance();
      } else {
        break;
      }
    }
    return {};
  }

  Result<Token> next() {
    Token t;
    t.at = at_;
    if (i_ >= s_.size()) return t;
    char c = peek();
    if (c == '\'' || c == '`') return quoted(std::move(t), c);
    if (is_digit(c) || (c == '.' && is_digit(peek(1)))) return number(std::move(t));
    for (std::string_view quote : {"‘", "’", "“", "”"})
      if (s_.substr(i_, quote.size()) == quote)
        return sql_error(at_, "`" + std::string(quote) + "` is a typographic quote; strings are in 'single quotes'");
    if ((c == 'x' || c == 'X') && peek(1) == '\'') return binary(std::move(t));
    if ((c == 'u' || c == 'U') && peek(1) == '&' && peek(2) == '\'') return unicode(std::move(t));
    if (word_start(c)) {
      t.kind = TokenKind::identifier;
      while (i_ < s_.size() && word_part(peek()) && blank_bytes() == 0) t.text += peek(), advance();
      t.upper = ascii_upper(t.text);
      return t;
    }
    t.kind = TokenKind::symbol;
    if (s_.substr(i_, 3) == "/*+" || (in_hint_ && s_.substr(i_, 2) == "*/")) {
      in_hint_ = c == '/';
      t.text = in_hint_ ? "/*+" : "*/";
      for (size_t n = t.text.size(); n > 0; --n) advance();
      return t;
    }
    if (s_.substr(i_, 2) == "==") return sql_error(at_, "`==` is written `=`");
    for (std::string_view two : {"<>", "!=", "<=", ">=", "||", "=>"}) {
      if (s_.substr(i_, 2) == two) {
        advance(), advance();
        t.text = two == "!=" ? "<>" : two;
        return t;
      }
    }
    if (std::string_view("(),;.=<>+-*/%[]").find(c) == std::string_view::npos &&
        (pattern_depth_ == 0 || std::string_view("?{}|^$").find(c) == std::string_view::npos)) {
      if (c == '"') return sql_error(at_, "unexpected `\"`; strings are in 'single quotes', names in `backticks`");
      if (c == '$' && peek(1) == '{')
        return sql_error(at_, "variable `${` was not replaced; set it with --var NAME=VALUE");
      return sql_error(at_, std::string("unexpected character `") + c + "`" + hint_instead_of({&c, 1}));
    }
    t.text = c;
    advance();
    return t;
  }

  Result<Token> quoted(Token t, char quote) {
    t.kind = quote == '`' ? TokenKind::quoted_identifier : TokenKind::string;
    advance();
    while (true) {
      if (i_ >= s_.size()) return unclosed(t.at, std::string("text starts with ") + quote + " and never ends");
      if (peek() == quote) {
        if (peek(1) != quote) break;
        advance();  // a doubled quote stands for itself
      }
      t.text += peek();
      advance();
    }
    advance();
    if (quote == '`' && t.text.empty()) return sql_error(t.at, "empty name ``");
    return t;
  }

  Result<Token> unicode(Token t) {
    advance(), advance();
    t.at = at_, t.has_escapes = true;
    TRY_ASSIGN(t, quoted(std::move(t), '\''));
    const std::string written = std::exchange(t.text, {});
    for (size_t i = 0; i < written.size(); ++i) {
      if (written[i] != '\\' || written[++i] == '\\') {
        t.text += written[i];
        continue;
      }
      const std::string digits = written.substr(i, 4);
      uint32_t code = 0;
      if (std::from_chars(digits.data(), digits.data() + digits.size(), code, 16).ptr - digits.data() != 4 ||
          code >> 11 == 0x1B)
        return sql_error(t.at,
                         "in U&'…', a `\\` stands before the four hexadecimal digits of a character, or is doubled");
      append_utf8(t.text, code);
      i += 3;
    }
    return t;
  }

  Result<Token> binary(Token t) {
    advance();
    TRY_ASSIGN(t, quoted(std::move(t), '\''));
    if (t.text.size() % 2 != 0 || t.text.find_first_not_of("0123456789abcdefABCDEF") != std::string::npos)
      return sql_error(t.at, "x'" + t.text + "' is not a binary value: two hexadecimal digits make a byte");
    t.kind = TokenKind::binary;
    return t;
  }

  Result<Token> number(Token t) {
    t.kind = TokenKind::integer;
    auto digits = [&] {
      while (is_digit(peek())) t.text += peek(), advance();
    };
    digits();
    if (peek() == '.' && is_digit(peek(1))) {
      t.kind = TokenKind::decimal;
      t.text += '.', advance();
      digits();
    } else if (peek() == '.' && !word_start(peek(1))) {
      t.kind = TokenKind::decimal;
      t.text += ".0", advance();
    }
    char sign = peek(1);
    if ((peek() == 'e' || peek() == 'E') && (is_digit(sign) || ((sign == '-' || sign == '+') && is_digit(peek(2))))) {
      t.kind = TokenKind::decimal;
      t.text += 'e', advance();
      if (peek() == '-' || peek() == '+') t.text += peek(), advance();
      digits();
    }
    if (!at_word_start()) return t;
    const std::string_view rest = s_.substr(i_);
    if (const std::string advice = punctuation_advice(rest); !advice.empty()) return sql_error(at_, advice);
    t.text += rest.substr(0, std::max<size_t>(utf8_length(rest), 1));
    return sql_error(t.at, "`" + t.text + "` is neither a number nor a name");
  }

  std::string_view s_;
  size_t i_ = 0;
  Position at_;
  bool in_hint_ = false, unclosed_ = false;
  int pattern_depth_ = 0;  // parentheses behind PATTERN, which has symbols of its own
};

}  // namespace

Result<std::vector<Token>> tokenize(std::string_view script) { return Lexer(script).run(); }

bool ends_inside_token(std::string_view script) {
  Lexer lexer(script);
  return !lexer.run() && lexer.is_unclosed();
}

}  // namespace weir::processor
