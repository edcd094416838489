#pragma once
#include <string>
#include <vector>

#include "processor/handover/handover.h"

namespace weir::processor {

/// Those of the differences in docs/use/sql.md and docs/reference/functions.md that can affect this job, as sentences.
std::vector<std::string> flink_differences(const CompiledJob& job, const HandoverPlan& plan);

}  // namespace weir::processor
