#pragma once
#include <map>
#include <string>

#include "base/util/result.h"
#include "processor/sql/binders/relation.h"
#include "processor/sql/syntax/ast.h"
#include "processor/table/table.h"

namespace weir::processor {

/// The column of a table that a value over the columns of `node` is, if it is one.
struct SourceColumn {
  const Table* table = nullptr;  // null: it is none
  size_t column = 0;
};
SourceColumn source_column(const Catalog& catalog, int node, const Expr& value);
/// The cast by which Flink makes a value fit VARCHAR(n) or VARBINARY(n), whatever the settings. There is none if the
/// value is declared to fit; `from` is that declaration, or null.
ExprPtr cut_to_length(ExprPtr value, const ast::TypeName* from, const ast::TypeName& to);
/// Cuts or pads a value to the length that the type names, if it names one.
ExprPtr fit_to_length(ExprPtr value, const ast::TypeName& to);

/// What NOT NULL and the lengths of its columns mean for the rows that are written to a table: the settings
/// 'table.exec.sink.not-null-enforcer', '….type-length-enforcer' and '….nested-constraint-enforcer'.
class SinkConstraints {
 public:
  explicit SinkConstraints(const std::map<std::string, std::string>& settings);

  /// Applies them to the value of a column, which has the column's type. A NULL that fails the job is marked in the
  /// column (`refuses_null`); for one that drops its row, `filter` gets a further condition. `declared` is null if the
  /// column has no declaration. Errors: they would have to hold inside a collection.
  Status apply(ExprPtr& value, TableColumn& column, const ast::TypeName* declared, ExprPtr& filter) const;

 private:
  /// `outer` is the ROW that the value is a field of; null if there is none.
  Status apply(ExprPtr& value, TableColumn& column, const ast::TypeName* declared, ExprPtr& filter,
               const ExprPtr& outer) const;
  bool constrains(const ast::TypeName& type) const;

  bool drops_ = false, trims_ = false, length_fails_ = false, in_rows_ = false, in_collections_ = false;
};

}  // namespace weir::processor
