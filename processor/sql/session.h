#pragma once
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/table/table.h"

namespace weir::processor {

/// The tables, views and settings that queries can use by name. Each query becomes a script with those that it needs.
class SqlSession {
 public:
  /// The statements of a text, each with its semicolon; none while the last one is not complete.
  static std::vector<std::string> statements(const std::string& text);

  struct Script {
    std::string text;
    size_t lines_before = 0;  // of definitions, before the statement

    /// An error at LINE:COLUMN of the script as one of the statement.
    Error in_statement(Error error) const;
  };
  Script script_for(const std::string& statement) const;
  struct Definition {
    std::string name;  // empty: of SET, which every script needs
    std::string text;
  };
  /// Those that the statement needs, in their order.
  std::vector<Definition> definitions_for(const std::string& statement) const;

  /// Keeps a CREATE or SET statement, which must be correct.
  void define(const std::string& statement);
  /// Keeps the tables and views that a script declares, unless there is already one of the name.
  void add_tables(const std::string& script);
  /// False if there is no such table or view.
  bool drop(const std::string& name);
  /// Drops those that a script declares itself.
  void drop_tables(const std::string& script);
  std::vector<std::string> names() const;
  /// Those of a table or view; none if there is no such table, or something is wrong with it.
  std::vector<TableColumn> columns_of(const std::string& table) const;

 private:
  std::vector<Definition> definitions_;
};

/// A column's type with the fields of its ROWs.
std::string described_type(const TableColumn& column);

}  // namespace weir::processor
