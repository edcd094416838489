#pragma once
#include <string>
#include <vector>

#include "base/views/views.h"
#include "processor/plan/plan.h"

namespace weir::processor::monitor {

/// Tells people which metrics each table of a job gives, and what is left out and why. Tables without windows or groups
/// are not listed. `metric_topics`: the setting weir.series.topics.
std::vector<service::JobResultView> describe_results(const CompiledJob& job,
                                                     const std::vector<std::string>& metric_topics);

}  // namespace weir::processor::monitor
