#pragma once
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/sql/binders/relation.h"
#include "processor/sql/syntax/ast.h"

namespace weir::processor {

struct Correlation;  // sql/subquery_binder.h
struct SortValues;   // sql/order_binder.h

/// A SELECT, and what it has to give besides its columns.
struct Selecting {
  const ast::Select& select;
  Catalog& catalog;
  Correlation* correlation;  // of a subquery; otherwise null
  SortValues* order;         // the values of ORDER BY; null: they are found later
};

/// The name of a result column: its alias, the column that it repeats, or EXPR$position.
std::string column_name(const ast::SelectItem& item, size_t position);
/// PROCTIME()
bool is_processing_time(const ast::Expr& e);

/// Binds a query to a relation. `correlation`: of a subquery that may name columns of the query around it.
Result<Relation> bind_select(const ast::Select& select, Catalog& catalog, Correlation* correlation = nullptr);
/// Gives the columns of a query the names that a view has for them, if there are any.
Status name_columns(const std::vector<ast::Name>& names, const std::string& of, Relation& r);
/// Binds FROM, with its joins; for `where` see bind_join().
Result<Relation> bind_from(const ast::From& from, const ast::Expr* where, Catalog& catalog);
/// Binds an expression over a relation's columns.
Result<ExprPtr> bind_over(const ast::Expr& e, const Relation& relation, const std::string& alias);

}  // namespace weir::processor
