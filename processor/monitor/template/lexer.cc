#include "processor/monitor/template/lexer.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "processor/monitor/template/go_text.h"

namespace weir::processor::tmpl {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

class TemplateLexer {
 public:
  TemplateLexer(std::string_view text, bool any_label_names) : text_(text), any_label_names_(any_label_names) {}

  Result<std::vector<Token>> split() {
    while (at_ < text_.size()) {
      const size_t open = std::min(text_.find("{{", at_), text_.size());
      const bool trims = peek(open + 2) == '-' && is_blank(open + 3);
      size_t end = open;
      while (trims && end > at_ && is_blank(end - 1)) --end;
      if (end > at_) add(Token::Kind::text, end);
      if (open == text_.size()) break;
      at_ = open + (trims ? 4 : 2);
      TRY(text_.substr(at_).starts_with("/*") ? comment(open) : action(open));
    }
    tokens_.push_back({Token::Kind::end, "", text_.size()});
    return std::move(tokens_);
  }

 private:
  char peek(size_t at) const { return at < text_.size() ? text_[at] : '\0'; }
  bool is_blank(size_t at) const { return kBlanks.find(peek(at)) != std::string_view::npos; }
  bool is_digit(size_t at) const { return peek(at) >= '0' && peek(at) <= '9'; }

  void add(Token::Kind kind, size_t end) {
    tokens_.push_back({kind, text_.substr(at_, end - at_), at_, at_ > 0 && is_blank(at_ - 1)});
    at_ = end;
  }

  /// Takes `}}`, or ` -}}` and the white space after it.
  bool close() {
    const bool trims = is_blank(at_) && text_.substr(at_ + 1).starts_with("-}}");
    if (!trims && !text_.substr(at_).starts_with("}}")) return false;
    at_ += trims ? 4 : 2;
    while (trims && is_blank(at_)) ++at_;
    return true;
  }

  Status comment(size_t open) {
    const size_t end = text_.find("*/", at_ + 2);
    if (end != std::string_view::npos) at_ = end + 2;
    if (end == std::string_view::npos || !close()) return syntax_error(text_, open, "a comment has to end with `*/}}`");
    return {};
  }

  Status action(size_t open) {
    tokens_.push_back({Token::Kind::open, "{{", open});
    while (true) {
      if (tokens_.size() > kTokensMax)
        return syntax_error(text_, at_, fmt::format("there are more than {} words and signs", kTokensMax));
      if (at_ == text_.size()) return syntax_error(text_, open, "`{{` lacks its `}}`");
      if (const size_t end = at_; close()) {
        tokens_.push_back({Token::Kind::close, "}}", end});
        return {};
      }
      if (is_blank(at_))
        ++at_;
      else
        TRY(token());
    }
  }

  Status token() {
    const char c = text_[at_];
    if (c == '"' || c == '`' || c == '\'') return quoted();
    if (is_digit(at_) || c == '+' || c == '-' || (c == '.' && is_digit(at_ + 1))) {
      add(Token::Kind::number, number_end());
    } else if (c == '$') {
      add(Token::Kind::variable, word_end(at_ + 1));
    } else if (const size_t end = c == '.' ? field_end() : 0; end > at_ + 1) {
      add(Token::Kind::field, end);
    } else if (std::string_view(".|(),=").find(c) != std::string_view::npos || text_.substr(at_).starts_with(":=")) {
      add(Token::Kind::sign, at_ + (c == ':' ? 2 : 1));
    } else if (word_end(at_) > at_) {
      add(Token::Kind::word, word_end(at_));
    } else {
      return stray_character();
    }
    return {};
  }

  Error stray_character() const {
    std::string_view rest = text_.substr(at_);
    std::string character;
    append_rune(character, take_rune(rest));
    return syntax_error(text_, at_, fmt::format("{} cannot stand between `{{{{` and `}}}}`", go_quote(character)));
  }

  Status quoted() {
    const char quote = text_[at_];
    size_t end = at_ + 1;
    while (end < text_.size() && text_[end] != quote) end += text_[end] == '\\' && quote != '`' ? 2 : 1;
    if (end >= text_.size()) return syntax_error(text_, at_, fmt::format("a {} lacks its closing quote", quote));
    add(Token::Kind::quoted, end + 1);
    return {};
  }

  size_t word_end(size_t from) const {
    std::string_view rest = text_.substr(from);
    for (std::string_view after = rest; !rest.empty(); rest = after) {
      const uint32_t rune = take_rune(after);
      if (rune != '_' && !is_letter_or_digit(rune)) break;
    }
    return text_.size() - rest.size();
  }

  size_t field_end() const {
    const size_t end = word_end(at_ + 1);
    const Token& before = tokens_.back();
    const bool in_labels = before.kind == Token::Kind::field && before.at + before.text.size() == at_ &&
                           (before.text.ends_with("Labels") || before.text.ends_with("Annotations"));
    if (!any_label_names_ || !in_labels || text_.substr(at_, end - at_) == ".SortedPairs") return end;
    return std::min(text_.find_first_of(" \t\r\n|()}", end), text_.size());
  }

  size_t number_end() const {
    size_t end = at_ + 1;
    while (std::isalnum(static_cast<unsigned char>(peek(end))) || peek(end) == '.' || peek(end) == '_' ||
           ((peek(end) == '+' || peek(end) == '-') && std::string_view("eEpP").find(text_[end - 1]) < 4))
      ++end;
    return end;
  }

  const std::string_view text_;
  const bool any_label_names_;
  size_t at_ = 0;
  std::vector<Token> tokens_;
};

}  // namespace

Result<std::vector<Token>> split_template(std::string_view text, bool any_label_names) {
  return TemplateLexer(text, any_label_names).split();
}

Error syntax_error(std::string_view text, size_t at, const std::string& why) {
  const std::string_view before = text.substr(0, at);
  const bool lines = text.find('\n') < text.size() - 1;
  return {ErrorCode::invalid_argument, "template",
          lines ? fmt::format("line {}: {}", 1 + std::count(before.begin(), before.end(), '\n'), why) : why};
}

}  // namespace weir::processor::tmpl
