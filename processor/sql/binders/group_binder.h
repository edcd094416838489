#pragma once
#include "base/util/result.h"
#include "processor/sql/binders/query_binder.h"
#include "processor/sql/binders/relation.h"
#include "processor/sql/syntax/ast.h"

namespace weir::processor {

/// Whether a query has groups. With an aggregate but no GROUP BY, all rows are one group.
bool has_groups(const ast::Select& select);
/// Binds a SELECT that has groups, with or without windows.
Result<Relation> bind_aggregation(Selecting q);
/// SELECT DISTINCT: a group for each row, per window if the rows have windows.
Result<Relation> distinct_rows(Relation in, Catalog& catalog);

}  // namespace weir::processor
