#include "processor/sql/syntax/script_parts.h"

#include <algorithm>

#include "processor/sql/syntax/lexer.h"
#include "processor/sql/syntax/script_limits.h"

namespace weir::processor {
namespace {

struct StatementText {
  enum class Kind : uint8_t { declaration, insert, select } kind;
  std::string_view text;  // with the comments before it, and its semicolon
};

StatementText::Kind kind_of_statement(const Token& first) {
  using enum StatementText::Kind;
  if (first.is("SELECT") || first.is("WITH") || first.is("(")) return select;
  return first.is("INSERT") || first.is("EXECUTE") || first.is("BEGIN") || first.is("END") || first.is("EXPLAIN")
             ? insert
             : declaration;
}

/// Splits the script by its tokens, because a script does not parse before the names of its topics are quoted.
std::vector<StatementText> statement_texts(std::string_view script, const std::vector<Token>& tokens) {
  std::vector<size_t> lines{0};
  for (size_t i = 0; i < script.size(); ++i)
    if (script[i] == '\n') lines.push_back(i + 1);
  std::vector<StatementText> out;
  for (size_t t = 0, first = 0, from = 0; t < tokens.size(); ++t) {
    if (!tokens[t].is(";") && tokens[t].kind != TokenKind::end) continue;
    const size_t end = lines[static_cast<size_t>(tokens[t].at.line - 1)] + static_cast<size_t>(tokens[t].at.column);
    out.push_back({kind_of_statement(tokens[first]), script.substr(from, end - from)});
    first = t + 1;
    from = end;
  }
  return out;
}

/// Line breaks and blanks that end where the text ends.
std::string blank_for(std::string_view text) {
  return std::string(static_cast<size_t>(std::ranges::count(text, '\n')), '\n')
      .append(text.size() - (text.rfind('\n') + 1), ' ');
}

}  // namespace

std::vector<std::string> script_parts(const std::string& script) {
  using enum StatementText::Kind;
  if (!check_script(script)) return {script};
  const std::vector<StatementText> statements = statement_texts(script, *tokenize(script));
  std::vector<std::string> out;
  std::string job, declarations;
  for (const auto& [kind, text] : statements) {
    if (kind == select) out.push_back(declarations + std::string(text));
    job += kind == select ? blank_for(text) : std::string(text);
    declarations += kind == declaration ? std::string(text) : blank_for(text);
  }
  if (std::ranges::count(statements, insert, &StatementText::kind) > 0) out.insert(out.begin(), job);
  return out.size() > 1 ? out : std::vector{script};
}

}  // namespace weir::processor
