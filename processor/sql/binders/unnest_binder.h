#pragma once
#include <vector>

#include "processor/sql/binders/relation.h"

namespace weir::processor {

/// Binds `in` CROSS JOIN UNNEST(collection), or LEFT JOIN … ON TRUE: the elements become columns behind those of `in`.
Result<Relation> bind_unnest(const ast::Join& join, Relation in, Catalog& catalog);
/// Binds `in` CROSS JOIN (VALUES …), which keeps no state: the values become columns behind those of `in`.
Result<Relation> repeat_for_values(const ast::From& with, Relation in, Catalog& catalog);
/// Binds (VALUES …) without another table.
Result<Relation> bind_values(const ast::From& values, Catalog& catalog);
/// Applies the names of AS alias(columns), if there are any.
Status rename_columns(const ast::From& from, std::vector<Relation::Column>& columns);

}  // namespace weir::processor
