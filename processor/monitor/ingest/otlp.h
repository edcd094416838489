#pragma once
#include <string_view>

#include "base/util/result.h"
#include "processor/monitor/ingest/pushed_metrics.h"

namespace weir::processor {

/// The points of an OpenTelemetry ExportMetricsServiceRequest (OTLP 1.x) in protobuf or JSON, as the series that
/// Prometheus makes of them (docs/monitor/monitoring.md). A malformed part is refused by itself. Errors: malformed,
/// message_too_large.
Result<PushedMetrics> parse_otlp(std::string_view request);
Result<PushedMetrics> parse_otlp_json(std::string_view request);

}  // namespace weir::processor
