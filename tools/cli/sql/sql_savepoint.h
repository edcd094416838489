#pragma once
#include <string>

#include "processor/plan/plan.h"
#include "tools/cli/sql/submit.h"

/// What `weir sql` does for a script that starts from a savepoint.
namespace weir::cli {

/// For --check: compares the script with the savepoint's as a node would. Until the savepoint is taken, the job of its
/// name, or of the script's name, stands in for it. Returns the line to print; empty if the script names no savepoint.
/// Errors: why the job would not start.
Result<std::string> check_savepoint(const SubmitOptions& options, const processor::CompiledJob& plan);

/// Before a job is submitted: replaces the plan if the savepoint needs it to be that of an older release.
Status follow_savepoint(const SubmitOptions& options, processor::CompiledJob& plan);

}  // namespace weir::cli
