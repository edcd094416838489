#pragma once
#include <string_view>

#include "base/util/result.h"
#include "processor/expr/dialect.h"
#include "processor/plan/touches.h"

namespace weir::processor {

/// Parses and binds a script: its tables and views become the catalog of the script, each INSERT a pipeline.
/// Errors: invalid_argument, "LINE:COLUMN: what is wrong and what would be right". A script without INSERT is an error.
Result<CompiledJob> compile(std::string_view script, Dialect dialect = kNewestDialect);
/// The same for people: also takes EXPLAIN, and a SELECT by itself, whose rows go to an output table without a topic.
/// Holds the script to the limits of script_limits.h. Users see every mistake as invalid_argument; `cause` tells two of
/// them apart: unknown_column, and nothing_to_run for a script whose statements are correct.
Result<CompiledJob> compile_any(std::string_view script, Dialect dialect = kNewestDialect, ErrorCode* cause = nullptr);

/// What any query of the table or view `name` may touch, if `declarations` come before it. Errors: those of compile().
Result<Touches> touches_of_table(std::string_view declarations, const std::string& name);

}  // namespace weir::processor
