#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "processor/monitor/ingest/pushed_metrics.h"

namespace weir::processor {

/// An OpenTelemetry metric, from either encoding.
struct OtlpMetric {
  struct Point {
    Labels attributes;
    uint64_t time_ns = 0;
    bool no_value = false;  // the series has ended
    double value = 0;       // gauges and sums
    uint64_t count = 0;     // histograms and summaries, like the fields below
    std::optional<double> sum;
    std::vector<uint64_t> bucket_counts;
    std::vector<double> bounds;
    std::vector<std::pair<double, double>> quantiles;
  };
  enum class Kind : uint8_t { unsupported, gauge, sum, histogram, summary } kind = Kind::unsupported;
  std::string name, unit;
  bool monotonic = false;
  bool delta = false;
  std::vector<Point> points;
};

/// The labels `job` and `instance` of a service, as Prometheus names them.
Labels otlp_service_labels(const Labels& resource);
/// Adds the samples of a metric with the labels of its service. Errors: those of PushedMetrics::add().
Status add_otlp_metric(const OtlpMetric& metric, const Labels& service, PushedMetrics& out);

}  // namespace weir::processor
