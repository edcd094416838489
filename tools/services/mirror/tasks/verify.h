#pragma once
#include <set>

#include "tools/services/mirror/state/task.h"

namespace weir::mirror {

/// Compares both sides record by record, up to where the source ends when it begins. After a cutover it compares up to
/// the cut, and after a return also the records that went back. If it finds no difference, that ends the doubts
/// that there were before it.
Result<TaskSummary> verify(Task& task, const TaskOptions& options);

/// Compares what the copiers cannot prove of these copies, and gives the differences: all of a doubted topic, and the
/// source's last records below a copy's start.
Result<std::vector<std::string>> unproven_differences(Task& task, int64_t timeout_ms,
                                                      const std::set<std::string>& topics);

}  // namespace weir::mirror
