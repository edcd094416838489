#pragma once
#include "processor/sql/binders/relation.h"

namespace weir::processor {

/// An INNER or LEFT JOIN with FOR SYSTEM_TIME AS OF the processing time. `where` may name the keys; it may be null.
Result<Relation> bind_lookup_join(const ast::Join& join, const ast::Expr* where, Relation left, const Relation& right,
                                  Catalog& catalog);

}  // namespace weir::processor
