#pragma once
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "processor/sql/syntax/ast.h"

/// The tables that a script names, found without binding it.
namespace weir::processor {

/// `name` in backticks.
std::string quoted_name(std::string_view name);

struct TableNames {
  std::vector<ast::Name> undeclared;  // the first use of each
  std::vector<std::string> declared;
  bool writes = false;  // the script has an INSERT or a CREATE TABLE … AS
};
/// Empty if the script cannot be parsed.
TableNames table_names(std::string_view script);
TableNames table_names(const ast::Statement& statement);

/// Whether the script may use tables that it does not declare.
bool lacks_tables(std::string_view script);

/// Puts backticks around the topics with dots and dashes that the script names without them: FROM shop.orders-v2. They
/// take the place of spaces where possible, so that errors keep their position.
std::string quote_topics(const std::string& script, const std::set<std::string>& topics);

/// The result includes the catalog and database, which the parser drops: shop.orders.
std::string name_as_written(std::string_view script, const ast::Name& name);

/// SHOW TABLES, DESCRIBE t or SHOW CREATE TABLE t.
struct Inquiry {
  enum class Kind : uint8_t { tables, columns, declaration };
  Kind kind = Kind::tables;
  std::string table;

  /// If `text` is one such statement and nothing else.
  static std::optional<Inquiry> parse(const std::string& text);
  /// A SELECT that needs the same table.
  std::string query() const { return "SELECT * FROM " + quoted_name(table); }
};

}  // namespace weir::processor
