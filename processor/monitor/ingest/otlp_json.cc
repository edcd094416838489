#include <simdjson.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include <protozero/pbf_writer.hpp>

#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "processor/monitor/ingest/otlp.h"
#include "processor/monitor/ingest/otlp_logs.h"

// JSON is translated to protobuf, so that one reader decides what both mean. It follows protobuf's JSON mapping:
// numbers may be strings, null stands for a missing field, and unknown fields are skipped.
namespace weir::processor {
namespace {
namespace otlp_json {

using simdjson::dom::element;

enum class Type : uint8_t {
  string,
  bytes,
  boolean,
  hex,
  temporality,
  severity,
  int64,
  uint64,
  sint32,
  fixed64,
  sfixed64,
  real,
  // Messages.
  request,
  resource_metrics,
  resource,
  scope_metrics,
  metric,
  numbers,
  histograms,
  exponentials,
  summaries,
  number,
  histogram,
  exponential,
  summary,
  buckets,
  quantile,
  logs_request,
  resource_logs,
  scope_logs,
  scope,
  log_record,
  key_value,
  any_value,
  list,
  map,
  // Stand for the fields that all of `numbers` to `summaries`, and all of `number` to `summary`, have.
  any_data,
  any_point,
};

struct Field {
  Type in;
  std::string_view name;
  uint32_t number;
  Type type;
};

constexpr Field kFields[] = {
    {Type::key_value, "key", 1, Type::string},
    {Type::key_value, "value", 2, Type::any_value},
    {Type::any_value, "stringValue", 1, Type::string},
    {Type::any_value, "boolValue", 2, Type::boolean},
    {Type::any_value, "intValue", 3, Type::int64},
    {Type::any_value, "doubleValue", 4, Type::real},
    {Type::any_value, "arrayValue", 5, Type::list},
    {Type::any_value, "kvlistValue", 6, Type::map},
    {Type::any_value, "bytesValue", 7, Type::bytes},
    {Type::list, "values", 1, Type::any_value},
    {Type::map, "values", 1, Type::key_value},
    {Type::request, "resourceMetrics", 1, Type::resource_metrics},
    {Type::resource_metrics, "resource", 1, Type::resource},
    {Type::resource_metrics, "scopeMetrics", 2, Type::scope_metrics},
    {Type::resource, "attributes", 1, Type::key_value},
    {Type::scope_metrics, "metrics", 2, Type::metric},
    {Type::metric, "name", 1, Type::string},
    {Type::metric, "unit", 3, Type::string},
    {Type::metric, "gauge", 5, Type::numbers},
    {Type::metric, "sum", 7, Type::numbers},
    {Type::metric, "histogram", 9, Type::histograms},
    {Type::metric, "exponentialHistogram", 10, Type::exponentials},
    {Type::metric, "summary", 11, Type::summaries},
    {Type::any_data, "aggregationTemporality", 2, Type::temporality},
    {Type::numbers, "isMonotonic", 3, Type::boolean},
    {Type::numbers, "dataPoints", 1, Type::number},
    {Type::histograms, "dataPoints", 1, Type::histogram},
    {Type::exponentials, "dataPoints", 1, Type::exponential},
    {Type::summaries, "dataPoints", 1, Type::summary},
    {Type::any_point, "startTimeUnixNano", 2, Type::fixed64},
    {Type::any_point, "timeUnixNano", 3, Type::fixed64},
    {Type::number, "asDouble", 4, Type::real},
    {Type::number, "asInt", 6, Type::sfixed64},
    {Type::number, "attributes", 7, Type::key_value},
    {Type::number, "flags", 8, Type::uint64},
    {Type::histogram, "count", 4, Type::fixed64},
    {Type::histogram, "sum", 5, Type::real},
    {Type::histogram, "bucketCounts", 6, Type::fixed64},
    {Type::histogram, "explicitBounds", 7, Type::real},
    {Type::histogram, "attributes", 9, Type::key_value},
    {Type::histogram, "flags", 10, Type::uint64},
    {Type::exponential, "attributes", 1, Type::key_value},
    {Type::exponential, "count", 4, Type::fixed64},
    {Type::exponential, "sum", 5, Type::real},
    {Type::exponential, "scale", 6, Type::sint32},
    {Type::exponential, "zeroCount", 7, Type::fixed64},
    {Type::exponential, "positive", 8, Type::buckets},
    {Type::exponential, "negative", 9, Type::buckets},
    {Type::exponential, "flags", 10, Type::uint64},
    {Type::exponential, "zeroThreshold", 14, Type::real},
    {Type::buckets, "offset", 1, Type::sint32},
    {Type::buckets, "bucketCounts", 2, Type::uint64},
    {Type::summary, "count", 4, Type::fixed64},
    {Type::summary, "sum", 5, Type::real},
    {Type::summary, "quantileValues", 6, Type::quantile},
    {Type::summary, "attributes", 7, Type::key_value},
    {Type::summary, "flags", 8, Type::uint64},
    {Type::quantile, "quantile", 1, Type::real},
    {Type::quantile, "value", 2, Type::real},
    {Type::logs_request, "resourceLogs", 1, Type::resource_logs},
    {Type::resource_logs, "resource", 1, Type::resource},
    {Type::resource_logs, "scopeLogs", 2, Type::scope_logs},
    {Type::scope_logs, "scope", 1, Type::scope},
    {Type::scope_logs, "logRecords", 2, Type::log_record},
    {Type::scope, "name", 1, Type::string},
    {Type::scope, "attributes", 3, Type::key_value},
    {Type::log_record, "timeUnixNano", 1, Type::fixed64},
    {Type::log_record, "severityNumber", 2, Type::severity},
    {Type::log_record, "severityText", 3, Type::string},
    {Type::log_record, "body", 5, Type::any_value},
    {Type::log_record, "attributes", 6, Type::key_value},
    {Type::log_record, "traceId", 9, Type::hex},
    {Type::log_record, "spanId", 10, Type::hex},
    {Type::log_record, "observedTimeUnixNano", 11, Type::fixed64},
    {Type::log_record, "eventName", 12, Type::string},
};

/// `key`: in lowerCamelCase, or with underscores as in the .proto file.
const Field* find_field(Type message, std::string_view key) {
  std::string name;
  for (size_t i = 0; i < key.size(); ++i)
    name += key[i] == '_' && i + 1 < key.size() ? static_cast<char>(key[++i] & ~0x20) : key[i];
  const Type any = message >= Type::numbers && message <= Type::summaries ? Type::any_data
                   : message >= Type::number && message <= Type::summary  ? Type::any_point
                                                                          : message;
  const Field* found = std::ranges::find_if(
      kFields, [&](const Field& f) { return (f.in == message || f.in == any) && f.name == name; });
  return found == std::end(kFields) ? nullptr : found;
}

template <class Number>
bool read_number(element value, Number& out) {
  if (std::string_view text; !value.get(text)) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
    return error == std::errc() && end == text.data() + text.size();
  }
  if (!value.get(out)) return true;
  // An integer may be written as 1.7e18.
  double real = 0;
  if (value.get(real) || real != std::floor(real) || real < 0 || real > 9e18) return false;
  out = static_cast<Number>(real);
  return true;
}

/// OTLP writes the ids of traces and spans in hexadecimal, unlike other bytes.
bool add_hex(uint32_t field, element value, protozero::pbf_writer& out) {
  std::string_view text;
  if (value.get(text) || text.size() % 2 != 0) return false;
  std::string bytes;
  for (size_t i = 0; i < text.size(); i += 2) {
    const int high = hex_digit(text[i]), low = hex_digit(text[i + 1]);
    if (high < 0 || low < 0) return false;
    bytes += static_cast<char>(high * 16 + low);
  }
  out.add_bytes(field, bytes);
  return true;
}

/// OTLP prescribes a number, but the printers of protobuf write a name such as SEVERITY_NUMBER_ERROR2.
bool add_severity(uint32_t field, element value, protozero::pbf_writer& out) {
  int64_t number = 0;
  if (std::string_view text; !value.get(text) && text.starts_with("SEVERITY_NUMBER_")) {
    const std::string name = ascii_lower(text.substr(text.rfind('_') + 1));
    for (size_t i = 0; i < kLogLevels.size(); ++i)
      if (name.starts_with(kLogLevels[i])) number = static_cast<int64_t>(i * kSeveritiesPerLevel + 1);
  } else if (!read_number(value, number)) {
    return false;
  }
  out.add_int64(field, number);
  return true;
}

/// False if the value is not of the field's type.
bool add_scalar(const Field& field, element value, protozero::pbf_writer& out) {
  std::string_view text;
  std::string bytes;
  bool flag = false;
  int64_t integer = 0;
  uint64_t natural = 0;
  double real = 0;
  const uint32_t n = field.number;
  switch (field.type) {
    case Type::string:
      return !value.get(text) && (out.add_string(n, text.data(), text.size()), true);
    case Type::bytes:
      return !value.get(text) && decode_base64(text, bytes) && (out.add_bytes(n, bytes), true);
    case Type::hex:
      return add_hex(n, value, out);
    case Type::severity:
      return add_severity(n, value, out);
    case Type::boolean:
      return !value.get(flag) && (out.add_bool(n, flag), true);
    case Type::temporality:
      if (!value.get(text) && text.starts_with("AGGREGATION_TEMPORALITY_"))
        return out.add_enum(n, text.ends_with("_DELTA") ? 1 : 2), true;
      [[fallthrough]];
    case Type::int64:
      return read_number(value, integer) && (out.add_int64(n, integer), true);
    case Type::sint32:
      return read_number(value, integer) && integer == static_cast<int32_t>(integer) &&
             (out.add_sint64(n, integer), true);
    case Type::sfixed64:
      return read_number(value, integer) && (out.add_sfixed64(n, integer), true);
    case Type::uint64:
      return read_number(value, natural) && (out.add_uint64(n, natural), true);
    case Type::fixed64:
      return read_number(value, natural) && (out.add_fixed64(n, natural), true);
    default:
      return read_number(value, real) && (out.add_double(n, real), true);
  }
}

Error wrong_value(std::string_view name) {
  return Error(ErrorCode::malformed, "otlp", "`" + std::string(name) + "` has a value of the wrong type");
}

Result<std::string> translate(element json, const Field& message) {
  simdjson::dom::object object;
  if (json.get(object)) return wrong_value(message.name);
  std::string bytes;
  protozero::pbf_writer out(bytes);
  for (const auto [key, value] : object) {
    const Field* field = find_field(message.type, key);
    if (!field || value.is_null()) continue;
    const auto add = [&](element one) -> Status {
      if (field->type < Type::request) return add_scalar(*field, one, out) ? Status() : wrong_value(field->name);
      TRY_ASSIGN(const std::string inner, translate(one, *field));
      return out.add_message(field->number, inner), Status();
    };
    if (simdjson::dom::array many; !value.get(many)) {
      for (const element one : many) TRY(add(one));
    } else {
      TRY(add(value));
    }
  }
  return bytes;
}

Result<std::string> translate_request(std::string_view request, Type type) {
  constexpr size_t kDepthMax = 64;
  simdjson::dom::parser parser;
  element root;
  auto error = parser.allocate(std::max<size_t>(request.size(), 32), kDepthMax);
  if (!error) error = parser.parse(request.data(), request.size()).get(root);
  if (error) return Error(ErrorCode::malformed, "otlp", simdjson::error_message(error));
  return translate(root, {type, "request", 0, type});
}

}  // namespace otlp_json
}  // namespace

Result<PushedMetrics> parse_otlp_json(std::string_view request) {
  TRY_ASSIGN(const std::string bytes, otlp_json::translate_request(request, otlp_json::Type::request));
  return parse_otlp(bytes);
}

Result<std::string> otlp_logs_from_json(std::string_view request) {
  return otlp_json::translate_request(request, otlp_json::Type::logs_request);
}

}  // namespace weir::processor
