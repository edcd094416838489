#include <simdjson.h>

#include <charconv>

#include "processor/monitor/ingest/otlp.h"
#include "processor/monitor/ingest/otlp_metric.h"

// OTLP's JSON has names in lowerCamelCase and 64-bit integers as strings, but decoders must also accept numbers.
namespace weir::processor {
namespace {

using simdjson::dom::element;

std::string text_of(element e, const char* key) {
  std::string_view text;
  return e[key].get(text) ? std::string() : std::string(text);
}

uint64_t integer_of(element value) {
  uint64_t number = 0;
  std::string_view text;
  if (!value.get(number)) return number;
  if (!value.get(text)) std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

double number_of(element value) {
  double number = 0;
  std::string_view text;
  if (!value.get(number)) return number;
  // "NaN", "Infinity" and 64-bit integers.
  if (!value.get(text)) std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

/// Calls `use` for each element of the array, if there is one. Stops at the first error.
template <class Use>
Status each(element e, const char* key, Use use) {
  simdjson::dom::array array;
  if (e[key].get(array)) return {};
  for (element item : array) TRY(use(item));
  return {};
}

Labels attributes_of(element e) {
  Labels out;
  (void)each(e, "attributes", [&](element attribute) -> Status {
    simdjson::dom::object value;
    if (attribute["value"].get(value)) return {};
    for (auto [kind, v] : value) {
      std::string_view text;
      if (v.is_array() || v.is_object()) continue;
      out.push_back({text_of(attribute, "key"), v.get(text) ? simdjson::minify(v) : std::string(text)});
    }
    return {};
  });
  return out;
}

OtlpMetric::Point point_of(element e) {
  OtlpMetric::Point p;
  p.attributes = attributes_of(e);
  element value;
  if (!e["timeUnixNano"].get(value)) p.time_ns = integer_of(value);
  if (!e["flags"].get(value)) p.no_value = integer_of(value) & 1;
  if (!e["asDouble"].get(value) || !e["asInt"].get(value)) p.value = number_of(value);
  if (!e["count"].get(value)) p.count = integer_of(value);
  if (!e["sum"].get(value)) p.sum = number_of(value);
  (void)each(e, "bucketCounts", [&](element n) { return p.bucket_counts.push_back(integer_of(n)), Status(); });
  (void)each(e, "explicitBounds", [&](element n) { return p.bounds.push_back(number_of(n)), Status(); });
  (void)each(e, "quantileValues", [&](element q) {
    auto& at = p.quantiles.emplace_back();
    if (element n; !q["quantile"].get(n)) at.first = number_of(n);
    if (element n; !q["value"].get(n)) at.second = number_of(n);
    return Status();
  });
  return p;
}

OtlpMetric metric_of(element e) {
  using Kind = OtlpMetric::Kind;
  constexpr std::pair<const char*, Kind> kKinds[] = {
      {"gauge", Kind::gauge}, {"sum", Kind::sum}, {"histogram", Kind::histogram}, {"summary", Kind::summary}};
  OtlpMetric out;
  out.name = text_of(e, "name");
  out.unit = text_of(e, "unit");
  for (const auto& [key, kind] : kKinds) {
    element data;
    if (e[key].get(data)) continue;
    out.kind = kind;
    if (element t; !data["aggregationTemporality"].get(t))
      out.delta = integer_of(t) == 1 || text_of(data, "aggregationTemporality").ends_with("_DELTA");
    if (bool monotonic; !data["isMonotonic"].get(monotonic)) out.monotonic = monotonic;
    (void)each(data, "dataPoints", [&](element point) { return out.points.push_back(point_of(point)), Status(); });
  }
  return out;
}

}  // namespace

Result<PushedMetrics> parse_otlp_json(std::string_view request) {
  simdjson::dom::parser parser;
  element root;
  if (auto error = parser.parse(request.data(), request.size()).get(root))
    return Error(ErrorCode::malformed, "otlp", simdjson::error_message(error));
  PushedMetrics out;
  TRY(each(root, "resourceMetrics", [&](element of_resource) -> Status {
    element resource;
    const Labels service = otlp_service_labels(of_resource["resource"].get(resource) ? Labels()
                                                                                     : attributes_of(resource));
    return each(of_resource, "scopeMetrics", [&](element scope) {
      return each(scope, "metrics", [&](element metric) { return add_otlp_metric(metric_of(metric), service, out); });
    });
  }));
  return out;
}

}  // namespace weir::processor
