#pragma once
#include "tools/services/mirror/tasks/sync.h"
#include "tools/services/mirror/tasks/work.h"

/// The service's own work on a mirror's thread.
namespace weir::mirror {

/// The definition after an order to start. Credentials stay only while the source's address does.
Definition changed_definition(Definition before, const Order& order);
/// Tries the source, stores the definition, runs a sync round into `synced`, and waits until every partition's leader
/// has reached the source.
Result<TaskSummary> start_mirror(Work& work, const Order& order, const std::string& owner, Sync& sync,
                                 std::optional<SyncReport>& synced);
/// Makes every topic that has one of the mirror's marks writable, and removes the mirror. It objects if that would
/// strand or hide records. The source may be gone.
Result<TaskSummary> stop_mirror(Work& work, const TaskOptions& options);

}  // namespace weir::mirror
