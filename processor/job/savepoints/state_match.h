#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/ops/aggregates.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// A difference between two scripts.
struct ScriptChange {
  std::string what;
  bool acceptable = false;  // the job can run, with old records counted the old way
};
struct ScriptChanges {
  std::vector<ScriptChange> all;                 // Only the first difference of each state is named.
  std::map<size_t, StoredAggregates> regrouped;  // by node of the new script: its GROUP BY had other aggregates
  std::vector<std::string> kept_steps;           // the names of the new script's steps with state
};
/// An aggregate over other values is a new one, unless the new script accepts changes.
ScriptChanges changes_between(const CompiledJob& from, const CompiledJob& to);

/// What it means to a running job if its script is replaced, in sentences.
struct ScriptReplacement {
  std::vector<std::string> stays, changes;
};
/// Errors: invalid_argument if the new script cannot continue with the job's state.
Result<ScriptReplacement> describe_replacement(const CompiledJob& from, const CompiledJob& to);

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
