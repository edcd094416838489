#pragma once
#include <vector>

#include "processor/sql/binders/relation.h"

namespace weir::processor {

/// The values of ORDER BY, over the node that gives the query's rows.
struct SortValues {
  std::vector<ExprPtr> values;
  bool by_time = false;  // the first one is the event time
};

/// Adds a value of ORDER BY: a position, a name that the query gives, or an expression over `from`, whose names `scope`
/// has.
Status add_sort_value(const ast::Expr& e, const Relation& out, const Relation& from, Scope& scope, SortValues& order);

/// Applies ORDER BY, LIMIT and OFFSET. Without a LIMIT, a job can only order by event time, which takes no row back.
/// `partition_by`: the values that the LIMIT is for, each by itself.
Result<Relation> bind_order(const ast::Select& select, SortValues order, std::vector<ExprPtr> partition_by, Relation in,
                            Catalog& catalog);

}  // namespace weir::processor
