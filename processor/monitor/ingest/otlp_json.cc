#include "processor/monitor/ingest/otlp_json.h"

#include <simdjson.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <new>

#include <fmt/format.h>
#include <protozero/pbf_writer.hpp>

#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "base/text/hex.h"
#include "processor/monitor/ingest/json_cursor.h"
#include "processor/monitor/ingest/otlp_logs.h"
#include "processor/monitor/ingest/pushed_metrics.h"

// This follows protobuf's JSON mapping: numbers may be strings, null stands for a missing field, and unknown fields are
// skipped.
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
  if (key.contains('_')) {
    for (size_t i = 0; i < key.size(); ++i)
      name += key[i] == '_' && i + 1 < key.size() ? static_cast<char>(key[++i] & ~0x20) : key[i];
    key = name;
  }
  const Type any = message >= Type::numbers && message <= Type::summaries ? Type::any_data
                   : message >= Type::number && message <= Type::summary  ? Type::any_point
                                                                          : message;
  const Field* found = std::ranges::find_if(
      kFields, [&](const Field& f) { return (f.in == message || f.in == any) && f.name == key; });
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
  const auto bytes = value.get(text) ? std::nullopt : bytes_of_hex(text);
  if (bytes) out.add_bytes(field, *bytes);
  return bytes.has_value();
}

/// Protobuf's mapping takes both alphabets of Base64, with or without padding.
bool add_base64(uint32_t field, element value, protozero::pbf_writer& out) {
  std::string_view sent;
  if (value.get(sent)) return false;
  std::string text(sent), bytes;
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  if (!decode_base64(text, bytes) && !decode_base64(text.append((4 - text.size() % 4) % 4, '='), bytes)) return false;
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
  bool flag = false;
  int64_t integer = 0;
  uint64_t natural = 0;
  double real = 0;
  const uint32_t n = field.number;
  switch (field.type) {
    case Type::string:
      return !value.get(text) && (out.add_string(n, text.data(), text.size()), true);
    case Type::bytes:
      return add_base64(n, value, out);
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

/// An AnyValue with the text of any JSON.
std::string as_text_value(element value) {
  std::string bytes;
  std::string_view text;
  protozero::pbf_writer(bytes).add_string(1, value.get(text) ? simdjson::minify(value) : std::string(text));
  return bytes;
}

/// Keeps a field of a log record that cannot be read, as an attribute of the same name.
void add_as_attribute(std::string_view name, element value, protozero::pbf_writer& record) {
  protozero::pbf_writer attribute(record, 6);
  attribute.add_string(1, name.data(), name.size());
  attribute.add_message(2, as_text_value(value));
}

Result<std::string> translate(element json, const Field& message);

Status add_field(const Field& field, element value, protozero::pbf_writer& out) {
  if (field.type < Type::request) return add_scalar(field, value, out) ? Status() : wrong_value(field.name);
  const Result<std::string> inner = translate(value, field);
  if (!inner && field.type != Type::any_value) return inner.error();
  out.add_message(field.number, inner ? *inner : as_text_value(value));
  return {};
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
      Status added = add_field(*field, one, out);
      if (added) return {};
      if (message.type == Type::log_record) {
        add_as_attribute(field->name, one, out);
        return {};
      }
      if (message.type != Type::any_value || one.is_object()) return added;
      bytes += as_text_value(one);
      return {};
    };
    const bool may_repeat = field->type != Type::any_value || message.type == Type::list;
    if (simdjson::dom::array many; may_repeat && !value.get(many)) {
      for (const element one : many) TRY(add(one));
    } else {
      TRY(add(value));
    }
  }
  return bytes;
}

/// Whether a message holds records or points.
bool is_envelope(Type type) {
  return type == Type::resource_logs || type == Type::scope_logs || type == Type::resource_metrics ||
         (type >= Type::scope_metrics && type <= Type::summaries);
}

bool is_record(Type type) { return type == Type::log_record || (type >= Type::number && type <= Type::summary); }

/// Walks through the envelopes of a request, and parses each of their parts by itself.
class Translator {
 public:
  Translator(std::string_view request, size_t part_bytes_max) : in_(request), part_bytes_max_(part_bytes_max) {}

  Result<TranslatedOtlp> run(Type type) {
    const size_t size = in_.rest().size();
    Envelope request;
    const bool whole = read_members(type, request) && in_.rest().empty();
    if (out_.refused > PushedMetrics::kMalformedMax)
      return Error(ErrorCode::message_too_large, "otlp", "too many records are malformed; correct them: " + out_.why);
    if (!whole) {
      return Error(ErrorCode::malformed, "otlp",
                   fmt::format("the body is not a valid JSON object, near byte {}", size - in_.rest().size()));
    }
    out_.protobuf = std::move(request.bytes);
    return std::move(out_);
  }

 private:
  struct Envelope {
    std::string bytes;
    size_t records = 0;
    Status fault;  // in what its records have in common
  };

  /// These return false if the request cannot be read any further.
  bool read_members(Type type, Envelope& out) {
    return in_.members([&](std::string_view key) {
      const Field* field = find_field(type, key);
      if (!field || in_.rest().starts_with("null")) return !in_.value().empty();
      const auto read_one = [&] {
        const bool read = is_envelope(field->type) && in_.rest().starts_with('{') ? read_envelope(*field, out)
                                                                                  : read_part(*field, out);
        return read && out_.refused <= PushedMetrics::kMalformedMax;
      };
      return in_.rest().starts_with('[') ? in_.elements(read_one) : read_one();
    });
  }

  bool read_envelope(const Field& field, Envelope& outer) {
    Envelope inner;
    if (!read_members(field.type, inner)) return false;
    if (!inner.fault) {
      refuse(inner.records, inner.fault.error());
      return true;
    }
    protozero::pbf_writer(outer.bytes).add_message(field.number, inner.bytes);
    outer.records += inner.records;
    return true;
  }

  bool read_part(const Field& field, Envelope& outer) {
    const std::string_view json = in_.value();
    if (json.empty()) return false;
    protozero::pbf_writer out(outer.bytes);
    const Status added = add_part(field, json, out);
    if (added)
      outer.records += is_record(field.type) ? 1 : 0;
    else if (is_record(field.type) || is_envelope(field.type))
      refuse(1, added.error());
    else
      outer.fault = added;
    return true;
  }

  Status add_part(const Field& field, std::string_view json, protozero::pbf_writer& out) {
    constexpr size_t kDepthMax = 64;
    const auto fault = [&](const std::string& what) {
      return Error(ErrorCode::malformed, "otlp", fmt::format("a value of `{}` {}", field.name, what));
    };
    if (json.size() > part_bytes_max_) return fault(fmt::format("has more than {} bytes; shorten it", part_bytes_max_));
    element parsed;
    auto error = json.size() > parser_.capacity() ? parser_.allocate(json.size() + 4096, kDepthMax) : simdjson::SUCCESS;
    if (!error) error = parser_.parse(json.data(), json.size()).get(parsed);
    if (error == simdjson::UTF8_ERROR || error == simdjson::STRING_ERROR) {
      const std::string mended = with_valid_unicode(json);
      error = parser_.parse(mended.data(), mended.size()).get(parsed);
    }
    if (error == simdjson::MEMALLOC) throw std::bad_alloc();
    if (error) return fault(std::string("is not valid JSON: ") + simdjson::error_message(error));
    return add_field(field, parsed, out);
  }

  void refuse(size_t records, const Error& why) {
    if (out_.refused == 0) out_.why = why.detail;
    out_.refused += records;
  }

  JsonCursor in_;
  const size_t part_bytes_max_;
  simdjson::dom::parser parser_;
  TranslatedOtlp out_;
};

}  // namespace otlp_json
}  // namespace

Result<TranslatedOtlp> otlp_logs_from_json(std::string_view request, size_t part_bytes_max) {
  return otlp_json::Translator(request, part_bytes_max).run(otlp_json::Type::logs_request);
}

Result<TranslatedOtlp> otlp_metrics_from_json(std::string_view request) {
  return otlp_json::Translator(request, kOtlpPartBytesMax).run(otlp_json::Type::request);
}

}  // namespace weir::processor
