#pragma once
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/series/metric_record.h"

namespace weir::processor {

/// The samples of a page in Prometheus' text format 0.0.4. `default_ms`: the time of samples without a timestamp.
/// Errors: malformed, with the line.
Result<std::vector<MetricRecord>> parse_exposition(std::string_view text, int64_t default_ms);

}  // namespace weir::processor
