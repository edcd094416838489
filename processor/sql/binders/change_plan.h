#pragma once
#include "processor/plan/plan.h"

namespace weir::processor {

/// Whether the job writes the changes of each PRIMARY KEY of this output as one ordered series of change events.
bool logs_by_primary_key(const OutputPlan& output, Dialect dialect);

/// Decides from the readers of each changing table what the job has to remember of it (LatestNode::Memory), and warns
/// of options that make changes unsafe. Needs a pruned plan.
void plan_changes(CompiledJob& job);

}  // namespace weir::processor
