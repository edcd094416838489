#include "processor/monitor/promql/value_text.h"

#include <charconv>
#include <cmath>
#include <cstdlib>

#include "base/text/json_text.h"
#include "processor/monitor/series/labels.h"

namespace weir::processor::promql {

namespace {

void append_sample_value(std::string& out, double value) {
  if (std::isnan(value)) {
    out += "NaN";
    return;
  }
  if (std::isinf(value)) {
    out += value > 0 ? "+Inf" : "-Inf";
    return;
  }
  char buffer[32];
  if (std::abs(value) < 1e15 && value == std::trunc(value)) {  // most values, and quick
    if (value == 0 && std::signbit(value)) out += '-';
    out.append(buffer, std::to_chars(buffer, buffer + sizeof buffer, static_cast<int64_t>(value)).ptr);
    return;
  }
  if (std::abs(value) >= 1e-5 && std::abs(value) < 1e15) {
    out.append(buffer, std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::fixed).ptr);
    return;
  }
  // "-1.2345e+30": the digits are the shortest ones, and the point moves by the exponent.
  char* end = std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::scientific).ptr;
  std::string_view text(buffer, static_cast<size_t>(end - buffer));
  if (text.starts_with('-')) {
    out += '-';
    text.remove_prefix(1);
  }
  size_t e = text.find('e');
  int exponent = std::atoi(std::string(text.substr(e + 1)).c_str());
  std::string digits(text.substr(0, 1));
  if (e > 2) digits += text.substr(2, e - 2);
  int size = static_cast<int>(digits.size());
  if (exponent < 0) {
    out += "0.";
    out.append(static_cast<size_t>(-exponent - 1), '0');
    out += digits;
  } else if (exponent + 1 >= size) {
    out += digits;
    out.append(static_cast<size_t>(exponent + 1 - size), '0');
  } else {
    out.append(digits, 0, static_cast<size_t>(exponent) + 1);
    out += '.';
    out.append(digits, static_cast<size_t>(exponent) + 1);
  }
}

/// In seconds.
void append_time(std::string& out, int64_t time_ms) {
  if (time_ms < 0) out += '-';
  uint64_t ms = time_ms < 0 ? -static_cast<uint64_t>(time_ms) : static_cast<uint64_t>(time_ms);
  char buffer[32];
  out.append(buffer, std::to_chars(buffer, buffer + sizeof buffer, ms / 1000).ptr);
  if (ms % 1000 != 0) out += '.' + std::to_string(1000 + ms % 1000).substr(1);
}

/// `[1700000000.123,"1.5"]`
void append_sample(std::string& out, int64_t time_ms, double value) {
  out += '[';
  append_time(out, time_ms);
  out += ",\"";
  append_sample_value(out, value);
  out += "\"]";
}

}  // namespace

std::string number_text(double value) {
  std::string out;
  append_sample_value(out, value);
  return out;
}

std::string to_json(const Value& value, int64_t time_ms) {
  std::string out = "{\"resultType\":\"";
  if (const auto* scalar = std::get_if<double>(&value)) {
    out += "scalar\",\"result\":";
    append_sample(out, time_ms, *scalar);
  } else if (const auto* text = std::get_if<std::string>(&value)) {
    out += "string\",\"result\":[";
    append_time(out, time_ms);
    out += ',' + json_text(*text) + ']';
  } else if (const auto* vector = std::get_if<std::vector<VectorSample>>(&value)) {
    out += "vector\",\"result\":[";
    for (const VectorSample& v : *vector) {
      out += out.back() == '[' ? "{\"metric\":" : ",{\"metric\":";
      out += labels_json(v.labels);
      out += ",\"value\":";
      append_sample(out, v.sample.time_ms, v.sample.value);
      out += '}';
    }
    out += ']';
  } else {
    out += "matrix\",\"result\":[";
    constexpr size_t kSampleBytes = 32;  // mostly
    size_t samples = 0;
    for (const Series& s : std::get<std::vector<Series>>(value)) samples += s.samples.size();
    out.reserve(samples * kSampleBytes);
    for (const Series& s : std::get<std::vector<Series>>(value)) {
      out += out.back() == '[' ? "{\"metric\":" : ",{\"metric\":";
      out += labels_json(s.labels);
      out += ",\"values\":[";
      for (const Sample& sample : s.samples) {
        if (out.back() != '[') out += ',';
        append_sample(out, sample.time_ms, sample.value);
      }
      out += "]}";
    }
    out += ']';
  }
  return out + '}';
}

}  // namespace weir::processor::promql
