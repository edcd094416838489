#pragma once
#include <vector>

#include "processor/sql/binders/relation.h"

namespace weir::processor {

/// What a subquery needs from the row of the query around it. Its relation has the columns that it selects, then one
/// for each of `keys`; if there are `others`, those of its FROM follow.
struct Correlation {
  explicit Correlation(const Relation& around) : outer(around) {}
  /// Takes a condition of the subquery's WHERE that names columns of the query around it. False if it is wrong.
  bool take(const ast::Expr& condition, const Relation& inner);

  const Relation& outer;
  std::vector<const ast::Expr*> keys;          // expressions of the subquery
  std::vector<const ast::Expr*> outer_values;  // what they equal: one for each
  std::vector<const ast::Expr*> others;        // conditions that are no such equalities
  size_t selected = 0;
  // With aggregates but neither GROUP BY nor HAVING, a query has one row even of no rows, which its relation lacks.
  bool always_has_row = false;
  ExprPtr of_no_rows;  // the first column of that row; null if it takes further subqueries
};

/// Applies WHERE to a relation. [NOT] IN (SELECT …) and [NOT] EXISTS become joins, and so do subqueries that are
/// values. `correlation` is that of the subquery whose WHERE it is, or null.
Status bind_where(const ast::Expr& where, Relation& in, Correlation* correlation, Catalog& catalog);
/// Adds a hidden column to `in` for each subquery in an expression, and lets `scope`, a scope over `in`, find it.
Status bind_subqueries(const ast::Expr& e, Relation& in, RelationScope& scope, Catalog& catalog);
bool has_subquery(const ast::Expr& e);

/// LATERAL (SELECT …): joins each row with those of the subquery, whose columns get the table's name.
Result<Relation> bind_lateral(const ast::Join& join, Relation in, Catalog& catalog);

}  // namespace weir::processor
