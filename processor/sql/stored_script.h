#pragma once
#include <string>
#include <string_view>

#include "base/util/result.h"
#include "processor/expr/dialect.h"
#include "processor/plan/plan.h"

/// The scripts of existing jobs and savepoints. A job has to go on as it began, so from the second dialect on, its
/// script has a mark: a comment in the last line.
namespace weir::processor {

/// The text under which a script that compile() has accepted is stored.
std::string script_to_store(std::string_view script, Dialect dialect = kNewestDialect);
/// The dialect that the mark names; the first one if there is no mark.
Dialect marked_dialect(std::string_view stored);
/// A stored script as its user wrote it.
std::string_view script_as_written(std::string_view stored);

/// Compiles a stored script. In the first dialect, what the job's release ignored stays without effect,
/// and is named in its `warnings`. Errors: those of compile().
Result<CompiledJob> compile_stored(std::string_view stored, Dialect dialect);
/// The same in the marked_dialect().
Result<CompiledJob> compile_stored(std::string_view stored);

}  // namespace weir::processor
