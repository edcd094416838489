#pragma once
#include "processor/sql/binders/relation.h"

namespace weir::processor {

/// JOIN … FOR SYSTEM_TIME AS OF: joins each row on the left with the version of the right table at its event time.
Result<Relation> bind_temporal_join(const ast::Join& join, const ast::Expr* where, Relation left, Relation right,
                                    Catalog& catalog);

}  // namespace weir::processor
