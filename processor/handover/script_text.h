#pragma once
#include <map>
#include <string>
#include <vector>

#include "processor/sql/syntax/ast.h"
#include "processor/sql/syntax/lexer.h"

namespace weir::processor {

/// Whether an option of a script's table goes to Flink as it is. The handover decides where reading begins and how the
/// clients connect.
bool is_passed_to_flink(const std::string& key);
/// ('key' = 'value', …)
std::string option_list(const std::vector<ast::Option>& options);

/// The tokens of a script that parses, from which parts of it are written out for Flink. Ranges are of tokens.
class ScriptText {
 public:
  struct Replacement {
    size_t end;
    std::string text;
  };
  using Edits = std::multimap<size_t, Replacement>;  // by their first token; they do not overlap

  explicit ScriptText(std::vector<Token> tokens) : tokens_(std::move(tokens)) {}

  const Token& operator[](size_t t) const { return tokens_[std::min(t, tokens_.size() - 1)]; }
  size_t index(Position at) const;
  size_t begin_of(const ast::Select& query) const;
  /// Behind catalog.database.name.
  size_t end_of(const ast::Name& name) const;
  /// The end of the statement or of the parentheses that hold `from`, or the first of `words` at its depth.
  size_t end_from(size_t from, std::initializer_list<std::string_view> words = {}) const;

  /// The range without comments and without the hinted options that Flink does not get. Exact aggregates replace the
  /// approximate ones.
  std::string text(size_t from, size_t end, const Edits& edits = {}) const;
  /// If hinted options begin at `at`, moves it behind them. Returns a hint with those that Flink gets, and `more`.
  std::string hint(size_t& at, std::vector<ast::Option> more = {}) const;

 private:
  std::string word(size_t& at) const;

  std::vector<Token> tokens_;
};

}  // namespace weir::processor
