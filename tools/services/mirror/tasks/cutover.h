#pragma once
#include "tools/services/mirror/tasks/sync.h"

namespace weir::mirror {

/// Waits until the source is quiet and copied, settles its open transactions, and makes the topics writable here.
/// `sync` is the one that runs the mirror's rounds.
Result<TaskSummary> cutover(Task& task, const TaskOptions& options, Sync& sync);

}  // namespace weir::mirror
