#pragma once
#include <span>

#include "processor/sql/binders/relation.h"

namespace weir::processor {

/// Gives the relation's rows a stamp if its columns, its filter or `more` need one (functions/stamped.h), so that
/// these have one value wherever they are used.
void stamp_rows(Relation& rows, Catalog& catalog, std::span<ExprPtr> more = {});
/// Puts a stamp before each step of a pruned plan that still needs one, and plans the journal. Errors: a call stands
/// where no single row could carry its value.
Status finish_stamps(CompiledJob& job);

}  // namespace weir::processor
