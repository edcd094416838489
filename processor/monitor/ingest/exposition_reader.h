#pragma once
#include <functional>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/series/metric_record.h"

namespace weir::processor {

enum class PageFormat : uint8_t { prometheus, open_metrics };

/// Calls `take_sample` with each sample of a page in Prometheus' text format (0.0.4 or 1.0.0) or in OpenMetrics, and
/// with whether the page gives its time; otherwise that is `default_ms`. The time may be one that no record can have.
/// Exemplars are skipped. Errors: malformed, with the line; those of `take_sample`.
Status read_exposition(std::string_view text, PageFormat format, int64_t default_ms,
                       const std::function<Status(MetricRecord, bool has_time)>& take_sample);

/// The samples of a page in Prometheus' text format, without those whose time no record can have.
Result<std::vector<MetricRecord>> parse_exposition(std::string_view text, int64_t default_ms);

}  // namespace weir::processor
