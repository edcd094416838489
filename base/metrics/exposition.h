#pragma once
#include <array>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "base/metrics/latency_histogram.h"

namespace weir::metrics {

enum class Metric : uint8_t {
#define WEIR_METRIC(id, kind, unit, labels, help) id,
#include "base/metrics/metrics.def"
#undef WEIR_METRIC
};

/// As Prometheus calls it: "weir_requests_total".
std::string_view name_of(Metric metric);

struct Description {
  std::string_view name, type, help;  // the type as Prometheus calls it: "counter"
};
/// Of all metrics.
std::vector<Description> descriptions();

/// Collects samples and writes them as Prometheus reads them (text exposition format 0.0.4), in the order of
/// metrics.def and of the calls.
class Exposition {
 public:
  using Labels = std::initializer_list<std::string_view>;  // values, in the order of the metric's labels

  void add(Metric metric, int64_t value, Labels labels = {}) { add_text(metric, std::to_string(value), labels); }
  void add(Metric metric, double value, Labels labels = {});
  /// With buckets from a quarter of a millisecond to 16 seconds.
  void add(Metric metric, const LatencyHistogram& latencies);
  std::string text() const;

 private:
  void add_text(Metric metric, std::string_view value, Labels labels);

  std::array<std::string, 256> samples_;  // by metric
};

/// The contents of docs/reference/metrics.md.
std::string reference_page();

}  // namespace weir::metrics
