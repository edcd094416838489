#pragma once
#include <vector>

#include "processor/job/core/job_core.h"
#include "processor/source.h"

namespace weir::processor {

/// Where a new job begins and ends in each partition of an input. `topic` comes from describe_table().
/// Errors: invalid_argument.
Result<std::vector<PartitionProgress>> first_progress(const SourceOptions& source, const std::string& name,
                                                      const TopicBounds& topic, bool holds_backlog);

}  // namespace weir::processor
