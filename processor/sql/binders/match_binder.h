#pragma once
#include "base/util/result.h"
#include "processor/sql/binders/relation.h"
#include "processor/sql/syntax/ast.h"

namespace weir::processor {

/// MATCH_RECOGNIZE over the rows of `in`. Gives the columns of PARTITION BY, then the measures.
Result<Relation> bind_match(const ast::Match& match, Relation in, Catalog& catalog);

}  // namespace weir::processor
