#pragma once
#include <vector>

#include "processor/plan/plan.h"

namespace weir::processor {

/// The columns of an output that are zero in each window for which a key has no row: COUNTs over windows of fixed
/// times, and their multiples and sums. There are none if a condition or a rank may have removed the row.
std::vector<size_t> count_columns(const CompiledJob& job, size_t output);

}  // namespace weir::processor
