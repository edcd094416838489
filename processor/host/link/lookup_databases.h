#pragma once
#include "processor/job/core/job_core.h"
#include "processor/sinks/file_access.h"

namespace weir::processor::host {

/// The databases that the lookups of a job or a query ask. They wait for answers as outside_wait.h describes,
/// and begin no query after `until`.
Surroundings::Databases databases_of(const CompiledJob& job, const FileAccess& access,
                                     MonoTime until = MonoTime::max());

/// Takes their place, unless it is empty. Only the simulator sets it.
inline Surroundings::Databases g_simulated_databases;

}  // namespace weir::processor::host
