#pragma once
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/expr/dialect.h"
#include "processor/sql/syntax/ast.h"
#include "processor/sql/syntax/lexer.h"
#include "processor/sql/syntax/parser.h"

namespace weir::processor {

/// Recursive descent over the tokens of one script. parser.cc holds the statements, parser_query.cc the queries,
/// parser_expr.cc the expressions, and parser_call.cc the arguments of calls.
class Parser {
 public:
  Parser(std::vector<Token> tokens, Dialect dialect) : tokens_(std::move(tokens)), dialect_(dialect) {}
  Result<std::vector<ast::Statement>> script();
  /// What stands between two semicolons.
  struct Piece {
    std::span<const Token> tokens;           // of the parser
    std::vector<ast::Statement> statements;  // at most one
    Status status;
  };
  /// Instead of script(): continues after a statement with an error. Declared functions stay unknown.
  std::vector<Piece> pieces();
  /// Those that script() has read.
  ScriptOptions take_options() { return std::move(options_); }

 private:
  // Tokens.
  const Token& peek(size_t ahead = 0) const { return tokens_[std::min(i_ + ahead, tokens_.size() - 1)]; }
  const Token& take() { return tokens_[i_ + 1 < tokens_.size() ? i_++ : i_]; }
  bool at(std::string_view word) const { return peek().is(word); }
  bool accept(std::string_view word);
  Status expect(std::string_view word, std::string_view where = {});
  Error unexpected(std::string_view expected) const;
  Result<ast::Name> name(std::string_view what);
  Result<ast::Name> object_name(std::string_view what);
  Result<ast::TableName> table_name(std::string_view what);

  // Statements.
  Status statement(std::vector<ast::Statement>& out);
  Status statement_set(std::vector<ast::Statement>& out);
  Status set_of_inserts(std::string_view where, std::vector<ast::Statement>& out);
  Status inserts(std::vector<ast::Statement>& out);
  Status explain(std::vector<ast::Statement>& out);
  Result<ast::Statement> create();
  bool at_create_function() const;
  Status create_function();
  Status java_function(const ast::Name& function);
  Result<ast::CreateTable> create_table();
  Result<ast::CreateView> create_view();
  Result<ast::Like> like();
  /// IF NOT EXISTS, or nothing.
  Result<bool> if_not_exists();
  Result<ast::Statement> drop();
  Status ignored_statement();
  void jar_file();
  Status partition_values(ast::Insert& insert);
  Status on_conflict(ast::Insert& insert);
  Status table_element(ast::CreateTable& table);
  Result<std::vector<ast::Option>> options(std::string_view behind);
  Result<ast::Statement> insert();
  Result<ast::Statement> set_option();
  Result<ast::TypeName> type_name();
  Error no_end_of_statement() const;
  Status nullability(ast::TypeName& type);
  Status type_parts(ast::TypeName& type);

  // Queries.
  /// At the beginning of a query.
  bool at_query(size_t ahead = 0) const;
  /// Whether what comes next cannot be part of a query without ORDER BY, LIMIT and UNION.
  bool at_query_end() const;
  /// (name, …), or nothing.
  Result<std::vector<ast::Name>> column_names();
  Result<std::unique_ptr<ast::Select>> select();
  Result<std::unique_ptr<ast::Select>> simple_select();
  Status set_operations(ast::Select& first);
  Status order_and_limit(ast::Select& query);
  Result<std::vector<ast::SortKey>> sort_keys();
  Result<int64_t> row_count(std::string_view clause);
  Status query_hints(std::vector<std::vector<ast::Option>>& lookups);
  Result<ast::From> from();
  Result<ast::From> from_item();
  Status values(ast::From& item);
  Status joins(ast::From& left);
  Result<ast::WindowCall> window_call();
  Result<ast::TableName> window_table(const std::string& function);
  // parser_match.cc
  /// MATCH_RECOGNIZE (…), or nothing.
  Status match_recognize(ast::From& item);
  Status after_match(ast::Match& match);
  Status pattern(ast::Match& match);
  Status quantifier(ast::Match::Variable& variable);

  // Expressions, weakest binding first.
  Result<ast::ExprPtr> expression();
  Result<ast::ExprPtr> and_expr();
  Result<ast::ExprPtr> not_expr();
  Result<ast::ExprPtr> predicate();
  Result<ast::ExprPtr> additive();
  Result<ast::ExprPtr> multiplicative();
  Result<ast::ExprPtr> unary();
  Result<ast::ExprPtr> postfix();
  Result<ast::ExprPtr> primary();
  Result<ast::ExprPtr> collection();
  /// `text` is EXISTS or nothing.
  Result<ast::ExprPtr> subquery(Position at, std::string text = {});
  Result<ast::ExprPtr> case_expr();
  Result<ast::ExprPtr> cast_expr();
  Result<ast::ExprPtr> call(ast::Name function);
  Result<std::shared_ptr<const ast::Over>> over();
  /// WINDOW name AS (…), …: defines what the calls with OVER since `first_named` refer to.
  /// [WINDOW name AS (…), …] [QUALIFY condition]
  Status windows(size_t first_named, ast::ExprPtr& qualify);
  Result<ast::ExprPtr> interval();
  // parser_call.cc
  Status arguments(ast::Expr& call);
  Status argument(ast::Expr& call);
  Status word_argument(ast::Expr& call, std::string word);
  Status unit_argument(ast::Expr& call);
  Status json_on_null(ast::Expr& call);
  Status json_object_aggregate_arguments(ast::Expr& call);
  Status json_constructor_arguments(ast::Expr& call);
  Status json_exists_clause(ast::Expr& call);
  Status json_value_clauses(ast::Expr& call);
  Status json_query_clauses(ast::Expr& call);
  Status trim_arguments(ast::Expr& call);
  /// Makes `child` the next argument; an error if the tree becomes deeper than kExprHeightMax.
  Status adopt(ast::Expr& parent, ast::ExprPtr child) const;
  Status deepen(ast::Expr& parent, const ast::Expr& child) const;
  ast::ExprPtr make(ast::ExprKind kind, Position at, std::string text = {}) const;

  struct DeclaredFunction {
    std::string program;  // "LANGUAGE identifier"
    ast::TypeName returns;
  };

  std::vector<Token> tokens_;
  Dialect dialect_;
  size_t i_ = 0;
  ScriptOptions options_;
  std::map<std::string, DeclaredFunction> functions_;          // by name in upper case
  std::vector<std::pair<ast::Expr*, ast::Name>> named_overs_;  // calls with OVER name whose WINDOW is still to come
  std::vector<ast::NamedQuery> window_tables_;                 // subqueries in window functions, until their query ends
  int depth_ = 0;  // of nested expressions; bounded, because scripts are untrusted
};

}  // namespace weir::processor
