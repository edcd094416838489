#pragma once
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "processor/sql/binders/relation.h"

namespace weir::processor {

/// A join of two relations, and what it compares.
struct JoinSpec {
  Position at;
  JoinKind kind = JoinKind::inner;
  std::vector<const ast::Expr*> on{};              // parts of the condition
  std::vector<std::pair<size_t, size_t>> equal{};  // columns on the left and on the right
  const ast::Expr* where = nullptr;                // of the query: an inner join may use its conditions, too
  // The right side is a subquery. `on` names its columns from this one on, before those on the left.
  std::optional<size_t> subquery_names{};
  bool nulls_equal = false;  // NULL equals NULL; only for `equal`
};
/// Joins two relations with the operator that keeps the least: rows of the same window, rows that are close in time, or
/// tables. Gives the columns of both sides.
Result<Relation> join_relations(const JoinSpec& spec, Relation left, Relation right, Catalog& catalog);

/// JOIN of the tables in FROM.
Result<Relation> bind_join(const ast::Join& join, const ast::Expr* where, Relation left, Relation right,
                           Catalog& catalog);
/// Applies ON, USING or NATURAL to rows that were repeated for those of a LATERAL subquery, UNNEST or VALUES. The first
/// `left_size` columns are their own. Errors: an outer join has a condition.
Status filter_pairs(const ast::Join& join, size_t left_size, Relation& pairs);

}  // namespace weir::processor
