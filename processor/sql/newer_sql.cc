#include "processor/sql/newer_sql.h"

#include <algorithm>
#include <set>
#include <vector>

#include "base/text/ascii.h"
#include "processor/sql/lexer.h"
#include "processor/sql/table_options.h"

namespace weir::processor {
namespace {

/// A list in parentheses may also follow the name of a table.
bool precedes_a_table(const Token& token) {
  return std::ranges::any_of(std::vector{"TABLE", "VIEW", "INTO", "OVERWRITE", "EXISTS", "WITH", "."},
                             [&](const char* word) { return token.is(word); });
}

struct NewerOption {
  const char* key;
  WeirVersion level;
};
/// The highest level comes first.
constexpr NewerOption kNewerOptions[] = {
    {kLateMaxAge, kLevel0_6}, {kHoldBacklog, kLevel0_6}, {kJsonRepair, kLevel0_6}, {kMaxWait, kLevel0_5}};

bool sets_option(const std::vector<Token>& tokens, std::string_view name) {
  const auto is_option = [name](const Token& key, const Token& next) {
    return key.kind == TokenKind::string && key.text.ends_with(name) && next.is("=");
  };
  return std::ranges::adjacent_find(tokens, is_option) != tokens.end();
}

Error needs_level(const std::string& what, WeirVersion level) {
  return Error::complete(ErrorCode::unsupported_version, "job",
                         what + " needs weir.version " + std::to_string(level) + ": " + kLevelAdvice);
}

}  // namespace

std::string log_function_in(std::string_view script) {
  const auto tokens = tokenize(script);
  if (!tokens) return "";
  std::set<std::string> declared;
  for (size_t i = 1; i + 1 < tokens->size(); ++i) {
    const Token &before = (*tokens)[i - 1], &token = (*tokens)[i], &next = (*tokens)[i + 1];
    const std::string name = token.kind == TokenKind::string ? "" : ascii_upper(token.text);
    if (name != "LOG_TIME" && name != "LOG_NUMBER") continue;
    if (before.is("FUNCTION") || (before.is("EXISTS") && i >= 4 && (*tokens)[i - 4].is("FUNCTION")))
      declared.insert(name);
    if (next.is("(") && !precedes_a_table(before) && !declared.contains(name)) return name;
  }
  return "";
}

Status check_level_of_script(std::string_view script, WeirVersion level) {
  if (level >= kNewestLevel) return {};
  const auto tokens = tokenize(script);
  for (const NewerOption& option : kNewerOptions)
    if (level < option.level && tokens && sets_option(*tokens, option.key))
      return needs_level("'" + std::string(option.key) + "'", option.level);
  const std::string function = level < kLevel0_5 ? log_function_in(script) : "";
  return function.empty() ? Status() : needs_level(function, kLevel0_5);
}

}  // namespace weir::processor
