#include "processor/monitor/template/parser.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <optional>

#include <fmt/format.h>

#include "base/text/name_hint.h"
#include "processor/monitor/template/functions.h"
#include "processor/monitor/template/go_text.h"
#include "processor/monitor/template/lexer.h"

namespace weir::processor::tmpl {
namespace {

/// Go's literals: 12, 1_000, 0x1f, 0o17, 017, 0b11, 1.5, 1e3.
std::optional<Value> number_literal(std::string_view literal) {
  std::string text(literal);
  std::erase(text, '_');
  const size_t first = text[0] == '+' || text[0] == '-' ? 1 : 0;
  if (first == text.size() || (text[first] != '.' && (text[first] < '0' || text[first] > '9'))) return std::nullopt;
  const char letter = text[first] == '0' ? static_cast<char>(text[first + 1] | 0x20) : '\0';
  if (text.find_first_of(letter == 'x' ? ".pP" : ".eE") != std::string::npos) {
    char* end = nullptr;
    const double number = std::strtod(text.c_str(), &end);
    return *end == '\0' && std::isfinite(number) ? std::optional(Value::of_number(number)) : std::nullopt;
  }
  const int base = letter == 'x' ? 16 : letter == 'b' ? 2 : text[first] == '0' ? 8 : 10;
  const size_t prefix = letter == 'x' || letter == 'b' || letter == 'o' ? 2 : 0;
  const std::string digits = (text[0] == '-' ? "-" : "") + text.substr(first + prefix);
  int64_t integer = 0;
  const auto [end, problem] = std::from_chars(digits.data(), digits.data() + digits.size(), integer, base);
  return problem == std::errc() && *end == '\0' ? std::optional(Value::of_integer(integer)) : std::nullopt;
}

bool is_blank_definition(const Definition& definition) {
  return std::all_of(definition.body.begin(), definition.body.end(), [](const Statement& s) {
    return s.kind == Statement::Kind::text && s.text.find_first_not_of(" \t\r\n\v\f") == std::string::npos;
  });
}

class TemplateParser {
 public:
  TemplateParser(std::shared_ptr<const Source> source, const std::vector<Token>& tokens, const Dialect& dialect)
      : source_(std::move(source)), tokens_(tokens), dialect_(dialect) {
    variables_.insert(variables_.end(), dialect.variables.begin(), dialect.variables.end());
  }

  Result<Definitions> parse() {
    std::vector<Statement> body;
    TRY(statements(body));
    if (peek().kind != Token::Kind::end)
      return fail(peek(), fmt::format("`{}` has no `if`, `with` or `range` before it", peek().text));
    TRY(define(tokens_[0], source_->name, std::move(body)));
    return std::move(defined_);
  }

 private:
  const Token& peek(size_t ahead = 0) const { return tokens_[std::min(next_ + ahead, tokens_.size() - 1)]; }
  const Token& take() { return tokens_[std::min(next_++, tokens_.size() - 1)]; }

  bool take(std::string_view word) {
    if (!peek().is(word)) return false;
    ++next_;
    return true;
  }

  Error fail(const Token& at, const std::string& why) const { return syntax_error(source_->text, at.at, why); }

  Error unexpected(const Token& token) const {
    const bool sign_in_name = token.kind == Token::Kind::number && token.text[0] == '-' && !token.spaced;
    return fail(token, fmt::format("`{}` is not expected here{}", whole_characters(token.text, 60),
                                   sign_in_name ? "; read a label with such a name as `index $labels \"a-b\"`" : ""));
  }

  Status close() {
    if (peek().kind != Token::Kind::close) return unexpected(peek());
    ++next_;
    return {};
  }

  Status descend() {
    if (++depth_ > kNestingMax) return fail(peek(), fmt::format("it is nested more than {} deep", kNestingMax));
    return {};
  }

  /// Reads up to the end of the text, or up to the word of an `{{ else }}` or an `{{ end }}`.
  Status statements(std::vector<Statement>& out) {
    while (peek().kind != Token::Kind::end) {
      const Token& token = take();
      if (token.kind == Token::Kind::text)
        out.push_back({.text = std::string(token.text)});
      else if (peek().is("else") || peek().is("end"))
        break;
      else if (depth_ == 0 && peek().is("define"))
        TRY(definition());
      else
        TRY(action(out.emplace_back()));
    }
    return {};
  }

  Status action(Statement& s) {
    const Token& first = peek();
    if (first.is("if") || first.is("with") || first.is("range")) return control(s);
    if (first.is("template") || first.is("block")) return include(s);
    if (take("break") || take("continue")) {
      if (loops_ == 0) return fail(first, fmt::format("`{}` has to stand in a `range`", first.text));
      s.kind = first.is("break") ? Statement::Kind::leave_loop : Statement::Kind::next_turn;
    } else {
      s.kind = Statement::Kind::print;
      TRY(pipeline(s.pipeline, 1));
    }
    return close();
  }

  Status end_of(const Token& keyword) {
    if (peek().kind == Token::Kind::end)
      return fail(keyword, fmt::format("`{}` lacks its `{{{{ end }}}}`", keyword.text));
    if (!take("end")) return unexpected(peek());
    return close();
  }

  Status control(Statement& s) {
    TRY(descend());
    const Token& keyword = take();
    const int loop = keyword.is("range") ? 1 : 0;
    const size_t outer_variables = variables_.size();
    s.kind = loop ? Statement::Kind::range : keyword.is("if") ? Statement::Kind::condition : Statement::Kind::with;
    TRY(pipeline(s.pipeline, loop ? 2 : 1));
    TRY(close());
    const size_t own_variables = variables_.size();
    loops_ += loop;
    TRY(statements(s.body));
    loops_ -= loop;
    variables_.resize(own_variables);
    const bool has_else = take("else");
    if (has_else && !loop && peek().is(keyword.text)) {
      TRY(control(s.otherwise.emplace_back()));  // `else if` shares the `end`
    } else {
      if (has_else) TRY(close());
      if (has_else) TRY(statements(s.otherwise));
      TRY(end_of(keyword));
    }
    variables_.resize(outer_variables);
    --depth_;
    return {};
  }

  Result<std::string> template_name(const Token& keyword) {
    const Token& name = take();
    if (name.kind != Token::Kind::quoted || name.text[0] == '\'')
      return fail(name, fmt::format("`{}` needs a name in double quotes", keyword.text));
    TRY_ASSIGN(const Value value, quoted(name, false));
    return value.text();
  }

  Status definition() {
    const Token& keyword = take();
    TRY_ASSIGN(const std::string name, template_name(keyword));
    TRY(close());
    return own_template(keyword, name);
  }

  Status include(Statement& s) {
    const Token& keyword = take();
    s.kind = Statement::Kind::include;
    s.at = peek().at;
    TRY_ASSIGN(s.text, template_name(keyword));
    if (keyword.is("block") || peek().kind != Token::Kind::close) TRY(pipeline(s.pipeline, 1));
    TRY(close());
    return keyword.is("block") ? own_template(keyword, s.text) : Status();
  }

  /// The body of a `define` or a `block`, which sees neither the variables nor the loops around it.
  Status own_template(const Token& keyword, const std::string& name) {
    TRY(descend());
    std::vector<std::string_view> outer_variables = std::exchange(variables_, {"$"});
    const int outer_loops = std::exchange(loops_, 0);
    std::vector<Statement> body;
    TRY(statements(body));
    TRY(end_of(keyword));
    variables_ = std::move(outer_variables);
    loops_ = outer_loops;
    --depth_;
    return define(keyword, name, std::move(body));
  }

  Status define(const Token& at, const std::string& name, std::vector<Statement> body) {
    auto definition = std::make_shared<const Definition>(Definition{source_, std::move(body)});
    std::shared_ptr<const Definition>& known = defined_[name];
    if (!known || is_blank_definition(*known))
      known = std::move(definition);
    else if (!is_blank_definition(*definition))
      return fail(at, fmt::format("the template {} is defined twice", go_quote(name)));
    return {};
  }

  Status pipeline(Term& p, size_t variables_max) {
    p.at = peek().at;
    std::vector<const Token*> names;
    const bool two = variables_max == 2 && peek(1).is(",") && peek(2).kind == Token::Kind::variable;
    const Token& sign = peek(two ? 3 : 1);
    if (peek().kind == Token::Kind::variable && (sign.is(":=") || sign.is("="))) {
      names = two ? std::vector{&peek(), &peek(2)} : std::vector{&peek()};
      p.text = two ? fmt::format("{}, {} := ", peek().text, peek(2).text) : fmt::format("{} := ", peek().text);
      next_ += 2 * names.size();
    }
    do {
      const Token& first = peek();
      TRY(command(p.parts.emplace_back()));
      const Term& head = p.parts.back().parts[0];
      if (p.parts.size() > 1 && (head.kind == Term::Kind::constant || first.is(".")))
        return fail(first, fmt::format("`{}` is not a function that takes what stands before `|`", first.text));
    } while (take("|") && !ends_pipeline());
    for (const Token* name : names) {
      if (variables_.size() >= kVariablesMax)
        return fail(*name, fmt::format("there are more than {} variables", kVariablesMax));
      if (sign.is(":=")) variables_.push_back(name->text);
      TRY_ASSIGN(p.slots.emplace_back(), slot(*name));
    }
    return {};
  }

  bool ends_pipeline() const { return peek().kind == Token::Kind::close || peek().is(")"); }

  /// Stored rules may have no space between the format of `printf` and its value, although Go needs one.
  bool after_format() const {
    return tokens_[next_ - 1].kind == Token::Kind::quoted && tokens_[next_ - 2].is("printf");
  }

  Status command(Term& c) {
    c.kind = Term::Kind::command;
    c.at = peek().at;
    if (ends_pipeline()) return fail(peek(), fmt::format("a value is missing before `{}`", peek().text));
    do {
      if (!c.parts.empty() && !peek().spaced && !after_format()) return unexpected(peek());
      TRY(operand(c.parts.emplace_back()));
    } while (!ends_pipeline() && !peek().is("|"));
    return {};
  }

  Status operand(Term& t) {
    const Token& token = peek();
    TRY(simple_operand(t));
    const auto at_field = [this] { return peek().kind == Token::Kind::field && !peek().spaced; };
    if (!at_field() || after_format()) return {};
    if (t.kind == Term::Kind::constant || token.is(".")) return unexpected(peek());
    t.at = peek().at;
    while (at_field()) t.fields.emplace_back(take().text.substr(1));
    return {};
  }

  Status simple_operand(Term& t) {
    const Token& token = take();
    t.at = token.at;
    t.kind = Term::Kind::constant;
    if (token.is("(")) return group(t);
    if (token.kind == Token::Kind::field || token.is(".")) {
      t.kind = Term::Kind::dot;
      if (token.kind == Token::Kind::field) t.fields.emplace_back(token.text.substr(1));
      return {};
    }
    t.text = token.text;
    if (token.kind == Token::Kind::variable) {
      t.kind = Term::Kind::variable;
      TRY_ASSIGN(t.slots.emplace_back(), slot(token));
    } else if (token.kind == Token::Kind::quoted) {
      TRY_ASSIGN(t.constant, quoted(token, is_plain_text(tokens_[next_ - 2])));
    } else if (token.kind == Token::Kind::number) {
      const std::optional<Value> number = number_literal(token.text);
      if (!number) return fail(token, fmt::format("`{}` is not a number", whole_characters(token.text, 60)));
      t.constant = *number;
    } else if (token.is("true") || token.is("false")) {
      t.constant = Value::of_bool(token.is("true"));
    } else if (!token.is("nil")) {
      return token.kind == Token::Kind::word ? function(t, token) : unexpected(token);
    }
    return {};
  }

  Status group(Term& t) {
    TRY(descend());
    t.kind = Term::Kind::group;
    t.at = peek().at;
    TRY(pipeline(t.parts.emplace_back(), 1));
    if (!take(")")) return fail(peek(), "`(` lacks its `)`");
    --depth_;
    return {};
  }

  Status function(Term& t, const Token& name) {
    t.kind = Term::Kind::function;
    const std::vector<const Function*>& known = dialect_.functions;
    const auto found = std::find_if(known.begin(), known.end(),
                                    [&](const Function* f) { return f->name == name.text; });
    if (found != known.end()) {
      t.function = *found;
      return {};
    }
    if (name.is("define")) return fail(name, "`define` cannot stand inside of another action");
    std::vector<std::string> names;
    names.reserve(known.size());
    for (const Function* f : known) names.emplace_back(f->name);
    const std::string word = whole_characters(name.text, 60), hint = name_hint(word, names);
    return fail(name, fmt::format("`{}` is not a function{}", word,
                                  hint.empty() ? "; docs/monitor/templates.md lists them" : hint));
  }

  Result<size_t> slot(const Token& name) const {
    const auto found = std::find(variables_.rbegin(), variables_.rend(), name.text);
    if (found != variables_.rend()) return static_cast<size_t>(variables_.rend() - found) - 1;
    const std::string word = whole_characters(name.text, 60);
    return fail(name, fmt::format("the variable `{}` is not defined{}", word,
                                  name_hint(word, std::vector<std::string>(variables_.begin(), variables_.end()))));
  }

  /// Whether the string after a token is only printed. Stored rules may have escapes there that Go does not know.
  static bool is_plain_text(const Token& before) {
    return before.kind == Token::Kind::open || before.is("printf") || before.is("toUpper") || before.is("toLower");
  }

  Result<Value> quoted(const Token& token, bool lenient) const {
    std::optional<std::string> text = go_unquote(token.text, lenient);
    if (!text)
      return fail(token, fmt::format("{} has a line break or an unknown escape; write `\\\\` for a backslash",
                                     whole_characters(token.text, 60)));
    if (token.text[0] != '\'') return Value::of_text(std::move(*text));
    std::string_view rest = *text;
    const uint32_t rune = rest.empty() ? 0 : take_rune(rest);
    if (text->empty() || !rest.empty())
      return fail(token, "single quotes hold one character; put a text in double quotes");
    return Value::of_integer(rune);
  }

  const std::shared_ptr<const Source> source_;
  const std::vector<Token>& tokens_;
  const Dialect& dialect_;
  size_t next_ = 0;
  int depth_ = 0, loops_ = 0;
  std::vector<std::string_view> variables_ = {"$"};  // in scope; the index is the slot
  Definitions defined_;
};

}  // namespace

Result<size_t> parse_template(Source source, const Dialect& dialect, Definitions& into) {
  const auto shared = std::make_shared<const Source>(std::move(source));
  TRY_ASSIGN(const std::vector<Token> tokens, split_template(shared->text, dialect.any_label_names));
  TRY_ASSIGN(const Definitions defined, TemplateParser(shared, tokens, dialect).parse());
  for (const auto& [name, definition] : defined) {
    std::shared_ptr<const Definition>& known = into[name];
    if (!known || !is_blank_definition(*definition)) known = definition;
  }
  return tokens.size();
}

}  // namespace weir::processor::tmpl
