#include "processor/sql/syntax/passwords.h"

#include <algorithm>
#include <map>
#include <optional>

#include <re2/re2.h>

#include "base/http/secret_parts.h"
#include "base/util/check.h"
#include "processor/sql/syntax/lexer.h"
#include "processor/sql/syntax/parser.h"

namespace weir::processor {
namespace {

std::string as_string_literal(std::string text) {
  static const RE2 kQuote("'", RE2::Latin1);
  RE2::GlobalReplace(&text, kQuote, "''");
  return "'" + text + "'";
}

size_t end_of_quoted(std::string_view script, size_t at) {
  for (const char quote = script[at]; at < script.size() && script[at] == quote;)
    at = std::min(script.find(quote, at + 1), script.size() - 1) + 1;
  return at;
}

/// Whether token `i` is the value in 'key' = 'value'.
bool is_option_value(const std::vector<Token>& tokens, size_t i) {
  return i >= 2 && tokens[i - 2].kind == TokenKind::string && tokens[i - 1].is("=") &&
         tokens[i].kind == TokenKind::string;
}

/// A script with mistakes has no plan, so all that looks like an option counts as one. Nothing is returned if a list of
/// options holds anything else, because a password could then stand anywhere.
std::optional<ScriptOptions> guessed_options(const std::vector<Token>& tokens) {
  ScriptOptions out;
  for (size_t i = 2; i < tokens.size(); ++i) {
    if (is_option_value(tokens, i)) out.others.push_back({tokens[i - 2].text, tokens[i].text, {}, tokens[i].at});
    const bool is_hint = tokens[i - 2].is("OPTIONS") && i > 2 && tokens[i - 3].is("/*+");
    if (!(tokens[i - 2].is("WITH") || is_hint) || !tokens[i - 1].is("(")) continue;
    for (size_t k = i; !tokens[k].is(")"); k += tokens[k + 3].is(",") ? 4 : 3)
      if (k + 3 >= tokens.size() || !is_option_value(tokens, k + 2)) return std::nullopt;
  }
  return out;
}

/// The new values of options, by the place of the old ones.
using NewValues = std::map<Position, std::string>;

NewValues shown_values(ScriptOptions options) {
  NewValues out;
  options.of_tables.push_back(std::move(options.others));
  for (const std::vector<ast::Option>& list : options.of_tables)
    for (const ast::Option& o : list)
      if (std::string shown = shown_option_value(o.key, o.value); shown != o.value) out[o.value_at] = std::move(shown);
  return out;
}

/// Copies a script, and replaces parts of it from front to back.
class MaskedScript {
 public:
  MaskedScript(std::string_view script, size_t place) : script_(script), place_(place), moved_(place) {}

  void mask() {
    const auto tokens = tokenize(script_);
    if (!tokens) return mask_text(script_);
    auto parsed = parse_options(script_);
    auto options = parsed ? std::optional(std::move(*parsed)) : guessed_options(*tokens);
    options ? rewrite(*tokens, shown_values(std::move(*options))) : mask_text(script_);
  }

  /// Also masks the comments.
  void rewrite(const std::vector<Token>& tokens, const NewValues& values) {
    static const RE2 kEscape(R"(\\)", RE2::Latin1);
    size_t line = 1, line_start = 0, unquoted = 0;
    for (const Token& token : tokens) {
      if (token.kind != TokenKind::string && token.kind != TokenKind::quoted_identifier) continue;
      for (; line < static_cast<size_t>(token.at.line); ++line) line_start = script_.find('\n', line_start) + 1;
      const size_t from = line_start + static_cast<size_t>(token.at.column) - 1;
      mask_comments(script_.substr(unquoted, from - unquoted));
      unquoted = script_[from] == '\'' || script_[from] == '`' ? end_of_quoted(script_, from)
                                                               : from + token.text.size();
      const auto found = values.find(token.at);
      if (found == values.end()) continue;
      std::string value = found->second;
      if (token.has_escapes) RE2::GlobalReplace(&value, kEscape, R"(\0\0)");
      replace(script_.substr(from, unquoted - from), as_string_literal(std::move(value)));
    }
    mask_comments(script_.substr(unquoted));
  }

  std::string take() { return std::move(out_.append(script_.substr(copied_))); }
  size_t place() const { return moved_; }

 private:
  void mask_comments(std::string_view code) {
    static const RE2 kComment(R"(--([^\r\n]*)|/\*\*/|(?s)/\*([^+].*?)\*/)", RE2::Latin1);
    re2::StringPiece rest(code.data(), code.size()), line, block;
    while (RE2::FindAndConsume(&rest, kComment, &line, &block))
      for (const re2::StringPiece& text : {line, block}) mask_text({text.data(), text.size()});
  }

  /// For text that need not be SQL. A value ends with the quote before a comma or a parenthesis, or else with its line.
  void mask_text(std::string_view text) {
    static const RE2 kSecret(
        std::string("(?i)(?:") + kSecretNames + R"re()(?:(?:['"`]|’|”)[\s=:]+|[ \t]*=+\s*))re" +
            R"re((?:('(?:[^']|'')*')\s*[,);]|([^\s,)][^\r\n]*))|((?:(?:https?)?://|jdbc:oracle:)(?:[^\s']|'')+))re",
        RE2::Latin1);
    re2::StringPiece rest(text.data(), text.size()), literal, line, url;
    while (RE2::FindAndConsume(&rest, kSecret, &literal, &line, &url)) {
      for (const re2::StringPiece& value : {literal, line})
        if (!value.empty()) replace({value.data(), value.size()}, "'***'");
      if (url.empty()) continue;
      const std::string_view written(url.data(), url.size());
      std::string shown = hide_url_passwords(std::string(written));
      if (shown != written) replace(written, shown.find("*/") == std::string::npos ? std::move(shown) : "://***");
    }
  }

  void replace(std::string_view part, std::string shown) {
    const auto lost_lines = std::ranges::count(part, '\n') - std::ranges::count(shown, '\n');
    if (lost_lines > 0) shown.append(static_cast<size_t>(lost_lines), '\n');
    const auto from = static_cast<size_t>(part.data() - script_.data());
    out_.append(script_.substr(copied_, from - copied_));
    copied_ = from + part.size();
    if (place_ >= from) moved_ = out_.size() + (place_ < copied_ ? 0 : shown.size() + place_ - copied_);
    out_ += shown;
  }

  const std::string_view script_;
  const size_t place_;
  size_t moved_, copied_ = 0;
  std::string out_;
};

}  // namespace

std::string hide_passwords(std::string_view script, Position* place) {
  MaskedScript masked(script, place ? offset_of(script, *place) : 0);
  masked.mask();
  std::string out = masked.take();
  if (!place || place->line > std::ranges::count(script, '\n') + 1) return out;
  const std::string_view before = std::string_view(out).substr(0, masked.place());
  place->line = static_cast<int>(std::ranges::count(before, '\n')) + 1;
  place->column = static_cast<int>(before.size() - (before.rfind('\n') + 1)) + 1;
  return out;
}

Status require_passwords(std::string_view script) {
  TRY_ASSIGN(const ScriptOptions options, parse_options(script));
  for (const std::vector<ast::Option>& list : options.of_tables) {
    for (const ast::Option& o : list) {
      // The options of Kafka's client are not used for any login.
      if (o.key.starts_with("properties.") || !is_hidden_value(o.key, o.value)) continue;
      return sql_error(o.value_at, "*** in '" + o.key +
                                       "' stands for a secret; put it back in its place. The cluster does that only "
                                       "for a job's owner, and only if no option of any table has changed");
    }
  }
  return {};
}

Result<TableLogins> table_logins(std::string_view script) {
  TRY_ASSIGN(const ScriptOptions options, parse_options(script));
  TableLogins out;
  for (const std::vector<ast::Option>& list : options.of_tables) {
    for (const ast::Option& o : list) {
      const std::string shown = shown_option_value(o.key, o.value);
      out.shown += as_string_literal(o.key) + "=" + as_string_literal(shown) + ",";
      out.hidden.push_back(shown == o.value ? "" : o.value);
    }
    out.shown += ";";
  }
  return out;
}

std::string restore_passwords(std::string_view script, const TableLogins& logins) {
  const auto tokens = tokenize(script);
  const auto options = parse_options(script);
  CHECK(tokens.ok() && options.ok(), "a script with logins can be parsed");
  NewValues values;
  auto hidden = logins.hidden.begin();
  for (const std::vector<ast::Option>& list : options->of_tables) {
    for (const ast::Option& o : list) {
      CHECK(hidden != logins.hidden.end(), "the logins are those of this script");
      if (!hidden->empty() && shown_option_value(o.key, o.value) == o.value) values[o.value_at] = *hidden;
      ++hidden;
    }
  }
  if (values.empty()) return std::string(script);
  MaskedScript restored(script, 0);
  restored.rewrite(*tokens, values);
  return restored.take();
}

}  // namespace weir::processor
