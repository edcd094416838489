#pragma once
#include <string>
#include <string_view>

namespace weir::processor {

/// "http.server.duration" in "ms" becomes "http_server_duration_milliseconds". The suffixes are those of Prometheus
/// (OpenTelemetry's specification, "Prometheus and OpenMetrics Compatibility"). Its other changes to a name would
/// rename released series, so an unknown unit adds nothing, and words are neither moved nor joined more tightly.
/// `type`: as in a MetricRecord; "gauge" only for a Gauge, not for a Sum that may fall.
std::string otlp_metric_name(std::string_view name, std::string_view unit, std::string_view type);

}  // namespace weir::processor
