#include "processor/monitor/series/metric_record.h"

#include <simdjson.h>

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <limits>
#include <optional>

#include "base/text/json_text.h"
#include "base/text/time_text.h"

namespace weir::processor {
namespace {

using simdjson::dom::element;

constexpr std::array<std::string_view, 4> kTypes = {"counter", "gauge", "histogram", "summary"};
/// Smaller numbers are seconds: in milliseconds they would be before March 1973.
constexpr double kLeastMillis = 1e11, kMostMillis = 1e15;
constexpr size_t kRecordBytesMax = 64 << 10;  // the parser keeps several times as much memory
constexpr size_t kShownNameBytes = 100;

Error wrong(std::string what) { return Error(ErrorCode::malformed, "metric", std::move(what)); }

Result<int64_t> read_time(element value) {
  double number = 0;
  std::string_view text;
  if (!value.get(number)) {
    if (auto time = metric_time(number)) return *time;
  } else if (!value.get(text)) {
    if (auto time = parse_time(text)) return *time;
  }
  return wrong("timestamp: must be milliseconds or seconds since 1970, or a string such as 2024-05-31T12:00:00Z");
}

/// Values that JSON cannot write as numbers are strings; null ends the series.
Result<double> read_value(element value) {
  double number = 0;
  std::string_view text;
  if (!value.get(number)) return number;
  if (value.is_null()) return std::bit_cast<double>(kStaleBits);
  if (!value.get(text)) {
    constexpr double kInf = std::numeric_limits<double>::infinity();
    if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
    if (text == "+Inf") return kInf;
    if (text == "-Inf") return -kInf;
  }
  return wrong("value: must be a number, \"NaN\", \"+Inf\", \"-Inf\", or null if the series has ended");
}

/// A label's value; nullopt for arrays and objects.
std::optional<std::string> label_text(element value) {
  if (std::string_view text; !value.get(text)) return std::string(text);
  if (value.is_null()) return std::string();
  if (value.is_array() || value.is_object()) return std::nullopt;
  return simdjson::minify(value);
}

Result<MetricRecord> read_record(element json, int64_t default_ms, bool with_origin) {
  simdjson::dom::object object;
  if (json.get(object)) return wrong("a record must be a JSON object");
  MetricRecord out;
  out.sample.time_ms = default_ms;
  std::string_view name;
  element metric;
  // If "metric" has the metric's name, "name" is a label like any other.
  const bool has_metric = !object["metric"].get(metric);
  bool has_value = false;
  std::optional<double> delta;
  int64_t since_ms = 0;
  for (auto [key, value] : object) {
    std::string_view text;
    const bool is_text = !value.get(text);
    if (key == (has_metric ? "metric" : "name")) {
      if (!is_text || text.empty()) return wrong(std::string(key) + ": must be a string, the name of the metric");
      name = text;
    } else if (key == "value") {
      TRY_ASSIGN(out.sample.value, read_value(value));
      has_value = true;
    } else if (double number = 0; key == "delta" && !value.get(number)) {
      delta = number;
    } else if (key == "since" && !value.get(number)) {
      since_ms = metric_time(number).value_or(0);
    } else if (key == "timestamp") {
      TRY_ASSIGN(out.sample.time_ms, read_time(value));
    } else if (key == "labels") {
      simdjson::dom::object labels;
      if (value.get(labels)) return wrong("labels: must be an object");
      for (auto [label, of_label] : labels) {
        auto label_value = label_text(of_label);
        if (!label_value) return wrong("labels." + std::string(label) + ": must be a string");
        out.labels.push_back({std::string(label), std::move(*label_value)});
      }
    } else if (key == "type" && is_metric_type(text)) {
      out.type = text;
    } else if (is_text) {
      out.labels.push_back({std::string(key), std::string(text)});
    } else if (!value.is_null()) {
      if (out.ignored_field.empty()) out.ignored_field = key.substr(0, kShownNameBytes);
      if (with_origin) out.origin += std::hash<std::string>()(std::string(key) + ':' + simdjson::minify(value));
    }
  }
  if (name.empty()) return wrong("the field \"name\" (or \"metric\") is missing");
  if (!has_value && !delta) return wrong("the field \"value\" is missing");
  if (!has_value) {
    // Deltas with the same time count once, so the sender has to choose it.
    if (object["timestamp"].error()) return wrong("a record with \"delta\" needs a \"timestamp\"");
    out.sample.value = *delta;
    out.delta_since_ms = since_ms;
  }
  std::erase_if(out.labels, [](const Label& l) { return l.name == kMetricName; });
  out.labels.push_back({kMetricName, std::string(name)});
  normalize(out.labels);
  return out;
}

Result<MetricRecord> parse_record(std::string_view json, int64_t default_ms, bool with_origin) {
  if (json.size() > kRecordBytesMax) return wrong("a record must not have more than 64 KiB");
  static thread_local simdjson::dom::parser parser;
  element parsed;
  if (auto error = parser.parse(json.data(), json.size()).get(parsed)) return wrong(simdjson::error_message(error));
  return read_record(parsed, default_ms, with_origin);
}

/// Whether a name keeps the byte at this position; `:` is only for names of metrics.
bool allowed(char c, bool first, bool metric) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c == ':' && metric) ||
         (c >= '0' && c <= '9' && !first) || static_cast<unsigned char>(c) >= 0x80;
}

/// Returns whether the name has changed.
bool make_allowed(std::string& name, bool metric) {
  bool changed = !name.empty() && name[0] >= '0' && name[0] <= '9';
  if (changed) name.insert(name.begin(), '_');
  for (size_t i = 0; i < name.size(); ++i) {
    if (allowed(name[i], i == 0, metric)) continue;
    name[i] = '_';
    changed = true;
  }
  return changed;
}

void append_number(std::string& out, double value) {
  if (!std::isfinite(value)) {
    out += is_stale(value) ? "null" : std::isnan(value) ? "\"NaN\"" : value > 0 ? "\"+Inf\"" : "\"-Inf\"";
    return;
  }
  char text[32];
  // Parsers take a number without an exponent for an integer, which may not fit in 64 bits.
  const auto end = std::abs(value) < 1e18
                       ? std::to_chars(text, text + sizeof text, value)
                       : std::to_chars(text, text + sizeof text, value, std::chars_format::scientific);
  out.append(text, end.ptr);
}

}  // namespace

bool is_metric_type(std::string_view type) { return std::find(kTypes.begin(), kTypes.end(), type) != kTypes.end(); }

const char* refuse_record(const MetricRecord& record) {
  if (metric_name(record.labels).empty()) return "a metric needs a name";
  if (!is_metric_time(record.sample.time_ms)) return "a sample has no time, or one in the wrong unit";
  if (record.delta_since_ms && !std::isfinite(record.sample.value)) return "a delta is not a finite number";
  if (record.delta_since_ms && record.type == "counter" && record.sample.value < 0)
    return "a counter's delta is negative";
  for (const Label& l : record.labels)
    if (!simdjson::validate_utf8(l.name) || !simdjson::validate_utf8(l.value)) return "a label is not valid UTF-8";
  return nullptr;
}

std::string ignored_field_warning(const MetricRecord& record) {
  return "the field " + json_text(record.ignored_field) + " of the metric " +
         json_text(metric_name(record.labels).substr(0, kShownNameBytes)) +
         " is not a string, so records that differ only in it are one series; to keep them apart, put it into "
         "\"labels\"";
}

bool is_metric_time(int64_t time_ms) {
  return static_cast<double>(time_ms) >= kLeastMillis && static_cast<double>(time_ms) < kMostMillis;
}

std::optional<int64_t> metric_time(double timestamp) {
  if (std::abs(timestamp) < kLeastMillis) timestamp *= 1000;
  if (!(std::abs(timestamp) < kMostMillis)) return std::nullopt;
  return std::llround(timestamp);
}

void normalize(Labels& labels) {
  std::erase_if(labels, [](const Label& l) { return l.value.empty() || l.name.empty(); });
  const auto sort = [&] {
    const auto by_name = [](const Label& a, const Label& b) { return a.name < b.name; };
    if (!std::is_sorted(labels.begin(), labels.end(), by_name)) std::stable_sort(labels.begin(), labels.end(), by_name);
  };
  const auto remove_doubles = [&] {
    const auto same_name = [](const Label& a, const Label& b) { return a.name == b.name; };
    labels.erase(std::unique(labels.begin(), labels.end(), same_name), labels.end());
  };
  sort();
  remove_doubles();
  bool renamed = false;
  for (Label& l : labels) renamed |= make_allowed(l.name, false);
  if (renamed) {
    sort();
    for (size_t first = 0, i = 1; i < labels.size(); ++i) {
      if (labels[i].name == labels[first].name)
        labels[first].value.append(";").append(labels[i].value);
      else
        first = i;
    }
    remove_doubles();
  }
  for (Label& l : labels)
    if (l.name == kMetricName) make_allowed(l.value, true);
}

Result<MetricRecord> parse_metric_record(std::string_view json, int64_t default_ms) {
  return parse_record(json, default_ms, false);
}

Result<MetricRecord> parse_pushed_record(std::string_view json, int64_t default_ms) {
  return parse_record(json, default_ms, true);
}

std::string to_json(const MetricRecord& record) {
  std::string out = "{\"name\":\"";
  append_json_escaped(out, metric_name(record.labels));
  if (!record.type.empty()) out.append("\",\"type\":\"").append(record.type);
  bool any = false;
  for (const Label& l : record.labels) {
    if (l.name == kMetricName) continue;
    out += any ? "\",\"" : "\",\"labels\":{\"";
    any = true;
    append_json_escaped(out, l.name);
    out += "\":\"";
    append_json_escaped(out, l.value);
  }
  out += any ? "\"}," : "\",";
  if (record.delta_since_ms && is_metric_time(*record.delta_since_ms))
    out.append("\"since\":").append(std::to_string(*record.delta_since_ms)).append(",");
  out += record.delta_since_ms ? "\"delta\":" : "\"value\":";
  append_number(out, record.sample.value);
  return out + ",\"timestamp\":" + std::to_string(record.sample.time_ms) + "}";
}

}  // namespace weir::processor
