#include "processor/sql/newer_sql.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "base/text/ascii.h"
#include "processor/sql/lexer.h"
#include "processor/sql/stored_script.h"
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
constexpr NewerOption kNewerOptions[] = {
    {kLateMaxAge, kLevel0_6}, {kHoldBacklog, kLevel0_6}, {kJsonRepair, kLevel0_6}, {kMaxWait, kLevel0_5}};

bool sets_option(const std::vector<Token>& tokens, std::string_view name) {
  const auto is_option = [name](const Token& key, const Token& next) {
    return key.kind == TokenKind::string && key.text.ends_with(name) && next.is("=");
  };
  return std::ranges::adjacent_find(tokens, is_option) != tokens.end();
}

bool reads_log_format(const std::vector<Token>& tokens) {
  for (size_t i = 2; i < tokens.size(); ++i) {
    const Token &key = tokens[i - 2], &value = tokens[i];
    if (key.kind == TokenKind::string && (key.text == "format" || key.text == "value.format") &&
        tokens[i - 1].is("=") && value.text == kLogFormat)
      return true;
  }
  return false;
}

/// 0 unless it is one of the functions for logs.
WeirVersion level_of_function(std::string_view name) {
  if (name == "LOG_DATE") return kLevel0_6;
  return name == "LOG_TIME" || name == "LOG_NUMBER" ? kLevel0_5 : 0;
}

thread_local FormWatch* current_form_watch = nullptr;

}  // namespace

std::string log_function_in(std::string_view script, WeirVersion level) {
  const auto tokens = tokenize(script);
  if (!tokens) return "";
  std::set<std::string> declared;
  for (size_t i = 1; i + 1 < tokens->size(); ++i) {
    const Token &before = (*tokens)[i - 1], &token = (*tokens)[i], &next = (*tokens)[i + 1];
    const std::string name = token.kind == TokenKind::string ? "" : ascii_upper(token.text);
    if (level_of_function(name) <= level) continue;
    if (before.is("FUNCTION") || (before.is("EXISTS") && i >= 4 && (*tokens)[i - 4].is("FUNCTION")))
      declared.insert(name);
    if (next.is("(") && !precedes_a_table(before) && !declared.contains(name)) return name;
  }
  return "";
}

Status NewestForm::check(WeirVersion cluster_level) const {
  if (level <= cluster_level) return {};
  return Error::complete(ErrorCode::unsupported_version, "job",
                         what + " needs weir.version " + std::to_string(level) + ": " + kLevelAdvice);
}

FormWatch::FormWatch(std::string_view script) : outer_(std::exchange(current_form_watch, this)) {
  const auto tokens = tokenize(script);
  if (!tokens) return;
  for (const NewerOption& option : kNewerOptions)
    if (sets_option(*tokens, option.key)) note("'" + std::string(option.key) + "'", option.level);
  if (reads_log_format(*tokens)) note("the format 'log'", kLevel0_6);
  for (std::string name; !(name = log_function_in(script, newest_.level)).empty();) note(name, level_of_function(name));
}

FormWatch::~FormWatch() { current_form_watch = outer_; }

void FormWatch::note(std::string what, WeirVersion level) {
  if (current_form_watch && level > current_form_watch->newest_.level)
    current_form_watch->newest_ = {std::move(what), level};
}

Status check_level_of_script(std::string_view script, WeirVersion level, Dialect dialect) {
  if (level >= kNewestLevel) return {};
  const FormWatch forms(script);
  (void)compile_stored(script, dialect);
  return forms.newest().check(level);
}

}  // namespace weir::processor
