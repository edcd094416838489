#pragma once
#include <string>
#include <string_view>

/// The names that Prometheus gives OpenTelemetry's metrics and attributes (OpenTelemetry's specification, "Prometheus
/// and OpenMetrics Compatibility"), except that characters outside ASCII stay.
namespace weir::processor {

/// "http.server.duration" in "ms" becomes "http_server_duration_milliseconds". `type`: as in a MetricRecord; "gauge"
/// only for a Gauge, not for a Sum that may fall.
std::string otlp_metric_name(std::string_view name, std::string_view unit, std::string_view type);
/// normalize() does the rest.
std::string otlp_label_name(std::string_view key);

}  // namespace weir::processor
