#pragma once
#include "processor/sql/binders/relation.h"

namespace weir::processor {

/// Adds a column to `in` for each call with OVER in an expression, and lets `scope`, a scope over `in`, find it. For
/// ROW_NUMBER, the rows must carry their window, which PARTITION BY names; an aggregate needs an event time to order
/// by.
Status bind_overs(const ast::Expr& e, Relation& in, RelationScope& scope, Catalog& catalog);
/// Where the relation's filter says `row number <= N`, lets the operator that numbers the rows keep no others.
void limit_ranks(Relation& in, Catalog& catalog);

}  // namespace weir::processor
