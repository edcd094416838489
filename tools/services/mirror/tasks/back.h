#pragma once
#include "tools/services/mirror/state/task.h"

namespace weir::mirror {

/// Stops writes here, appends the committed records since the cut to the source exactly once, and sets the source's
/// groups to the same records.
Result<TaskSummary> back(Task& task, const TaskOptions& options);

}  // namespace weir::mirror
