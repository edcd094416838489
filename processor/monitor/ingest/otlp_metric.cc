#include "processor/monitor/ingest/otlp_metric.h"

#include <bit>
#include <charconv>
#include <limits>

namespace weir::processor {
namespace {

constexpr std::pair<std::string_view, std::string_view> kUnits[] = {
    {"s", "seconds"},      {"ms", "milliseconds"}, {"us", "microseconds"}, {"ns", "nanoseconds"},
    {"min", "minutes"},    {"h", "hours"},         {"d", "days"},          {"By", "bytes"},
    {"KiBy", "kibibytes"}, {"MiBy", "mebibytes"},  {"%", "percent"},       {"Cel", "celsius"}};

/// "http.server.duration" in "ms" becomes "http.server.duration_milliseconds"; counters end in `_total`.
std::string full_name(const OtlpMetric& metric, bool counter) {
  std::string name = metric.name;
  for (const auto& [unit, word] : kUnits)
    if (metric.unit == unit && name.find(word) == std::string::npos) name.append("_").append(word);
  if (metric.kind == OtlpMetric::Kind::gauge && metric.unit == "1") name += "_ratio";
  if (counter && !name.ends_with("_total")) name += "_total";
  return name;
}

std::string number_text(double value) {
  char text[32];
  return {text, std::to_chars(text, text + sizeof text, value).ptr};
}

}  // namespace

Labels otlp_service_labels(const Labels& resource) {
  std::string space, name, instance;
  for (const Label& l : resource) {
    if (l.name == "service.namespace") space = l.value + "/";
    if (l.name == "service.name") name = l.value;
    if (l.name == "service.instance.id") instance = l.value;
  }
  return {{"job", name.empty() ? "" : space + name}, {"instance", instance}};
}

Status add_otlp_metric(const OtlpMetric& metric, const Labels& service, PushedMetrics& out) {
  using Kind = OtlpMetric::Kind;
  const size_t points = std::max<size_t>(metric.points.size(), 1);
  if (metric.kind == Kind::unsupported) {
    out.refuse(points, metric.name + " is an exponential histogram; send one with explicit buckets");
    return {};
  }
  if (metric.delta) {
    out.refuse(points, metric.name + " has delta temporality; send cumulative values");
    return {};
  }
  const bool counter = metric.kind == Kind::sum && metric.monotonic;
  const std::string name = full_name(metric, counter);
  const char* type = counter                          ? "counter"
                     : metric.kind == Kind::histogram ? "histogram"
                     : metric.kind == Kind::summary   ? "summary"
                                                      : "gauge";
  for (const OtlpMetric::Point& p : metric.points) {
    auto add = [&](const char* suffix, double value, Labels more = {}) {
      MetricRecord record{std::move(more), {static_cast<int64_t>(p.time_ns / 1'000'000), value}, type};
      if (p.no_value) record.sample.value = std::bit_cast<double>(kStaleBits);
      record.labels.insert(record.labels.end(), service.begin(), service.end());
      record.labels.insert(record.labels.end(), p.attributes.begin(), p.attributes.end());
      record.labels.push_back({kMetricName, name + suffix});
      normalize(record.labels);
      return out.add(std::move(record));
    };
    if (metric.kind == Kind::gauge || metric.kind == Kind::sum) {
      TRY(add("", p.value));
      continue;
    }
    uint64_t below = 0;
    for (size_t i = 0; i < p.bounds.size() && i < p.bucket_counts.size(); ++i)
      TRY(add("_bucket", static_cast<double>(below += p.bucket_counts[i]), {{"le", number_text(p.bounds[i])}}));
    if (metric.kind == Kind::histogram) TRY(add("_bucket", static_cast<double>(p.count), {{"le", "+Inf"}}));
    for (const auto& [quantile, value] : p.quantiles) TRY(add("", value, {{"quantile", number_text(quantile)}}));
    if (p.sum) TRY(add("_sum", *p.sum));
    TRY(add("_count", static_cast<double>(p.count)));
  }
  return {};
}

}  // namespace weir::processor
