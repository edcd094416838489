#pragma once
#include "tools/admin/copy/access_plan.h"
#include "tools/services/mirror/state/state.h"

/// The notes in which a mirror keeps its copy::AccessLedger (format.md).
namespace weir::mirror {

copy::AccessLedger stored_ledger(const State& state);
/// Has only the notes that differ.
Change ledger_change(const State& state, const copy::AccessLedger& ledger);

/// Remembers the changes of the plan that take a right away. `here`: the topics that exist already.
Change revocations_change(const State& state, const copy::AccessPlan& plan, const copy::Topics& here, WallMillis now);
/// Those of the last hour that may concern the applications of these topics.
std::vector<std::string> recent_revocations(const State& state, const std::set<std::string>& topics, WallMillis now);

}  // namespace weir::mirror
