#pragma once
#include <string_view>

#include "base/util/result.h"
#include "processor/monitor/ingest/pushed_metrics.h"

namespace weir::processor {

/// The samples of an OpenTelemetry ExportMetricsServiceRequest (OTLP 1.x) in protobuf or JSON, with the names that
/// Prometheus would give them (docs/monitoring.md). Refuses points with delta temporality and exponential histograms.
/// Errors: malformed, message_too_large.
Result<PushedMetrics> parse_otlp(std::string_view request);
Result<PushedMetrics> parse_otlp_json(std::string_view request);

}  // namespace weir::processor
