#pragma once
#include <optional>
#include <string>

#include "processor/plan/plan.h"

namespace weir::processor {

/// Whether a job can continue with the state of another script. Empty if it can; otherwise what is different, and what
/// the user can do.
///
/// It can if each state is the one that `to` would have made from the same records (state_meaning.h), and lies at the
/// same place in a checkpoint. docs/use/jobs.md has the rule under "Changing a job".
std::string state_mismatch(const CompiledJob& from, const CompiledJob& to);

/// A job of an older release has that release's types, and ignores some settings (sql/stored_script.h). If its state
/// suits the script of `to` only under those rules, and the script adds nothing that they ignore, this is its plan
/// under them.
std::optional<CompiledJob> as_released_job(const CompiledJob& from, const CompiledJob& to);

}  // namespace weir::processor
