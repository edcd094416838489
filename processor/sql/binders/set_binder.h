#pragma once
#include <vector>

#include "processor/sql/binders/relation.h"

namespace weir::processor {

/// A query of a set operation, and where it stands.
struct SetPart {
  Relation rows;
  Position at;
};

/// The rows of all queries (UNION ALL), in the types that hold the values of each.
Result<Relation> bind_union(std::vector<SetPart> parts, Catalog& catalog);
/// The rows of the first query that the second one has (INTERSECT) or lacks (EXCEPT). Equal rows stay as often as they
/// are there.
Result<Relation> bind_difference(const ast::SetOperand& operand, Relation first, Relation second, Catalog& catalog);

}  // namespace weir::processor
