#pragma once
#include <string>

#include "processor/monitor/alerting/desk/metric_catalog.h"

namespace weir::processor {
struct CompiledJob;
}

namespace weir::cli {

/// The metrics that a job's results give, for the checks of alert rules.
processor::monitor::JobMetrics metrics_of_job(const std::string& name, int64_t created_ms,
                                              const processor::CompiledJob& job);

}  // namespace weir::cli
