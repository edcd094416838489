#pragma once
#include "processor/plan/plan.h"
#include "processor/plan/table_copy.h"
#include "processor/sinks/file_access.h"

namespace weir::processor {

/// Copies each table on a thread of its own, which works for the caller's service::FaultScope. Together, the copies of
/// a job may take as much memory as one of its operators.
TableCopier table_copier(const CompiledJob& job, const FileAccess& access);
size_t copy_bytes_max(const CompiledJob& job);

}  // namespace weir::processor
