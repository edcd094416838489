#include <cctype>
#include <cerrno>
#include <cmath>
#include <cstdlib>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "processor/monitor/template/functions.h"
#include "processor/monitor/template/go_format.h"
#include "processor/monitor/template/go_text.h"
#include "processor/monitor/template/go_time.h"

namespace weir::processor::tmpl {
namespace {

Result<double> to_number(const Value& v) {
  if (v.is(Value::Kind::number)) return v.number();
  if (v.is(Value::Kind::integer)) return static_cast<double>(v.integer()) / (v.type() == kDuration ? 1e9 : 1);
  if (!v.is(Value::Kind::string)) return call_error(fmt::format("can't convert {} to float", v.type()));
  const std::string& text = v.text();
  char* end = nullptr;
  errno = 0;
  const double number = std::strtod(text.c_str(), &end);
  const bool too_large = errno == ERANGE && std::isinf(number);
  const bool valid = !text.empty() && end == text.c_str() + text.size() &&
                     !std::isspace(static_cast<unsigned char>(text[0])) &&
                     (text.find_first_of("xX") == std::string::npos || text.find_first_of("pP") != std::string::npos);
  if (valid && !too_large) return number;
  return call_error(fmt::format("strconv.ParseFloat: parsing {}: {}", go_quote(text),
                                valid ? "value out of range" : "invalid syntax"));
}

std::string four_digits(double v) { return go_float(v, 'g', 4); }

std::string with_large_prefix(double v, double step, std::string_view letters, const char* suffix) {
  size_t steps = 0;
  for (; steps < letters.size() && std::abs(v) >= step; ++steps) v /= step;
  return steps == 0 ? four_digits(v) : four_digits(v) + letters[steps - 1] + suffix;
}

/// Precondition: `v` is between -1 and 1.
std::string with_small_prefix(double v) {
  constexpr std::string_view kLetters = "munpfazy";
  if (v == 0) return four_digits(v);
  size_t steps = 0;
  for (; steps < kLetters.size() && std::abs(v) < 1; ++steps) v *= 1000;
  return four_digits(v) + kLetters[steps - 1];
}

/// Go's conversion on x86-64, which is defined for every number.
int64_t whole_part(double v) { return std::abs(v) < 0x1p63 ? static_cast<int64_t>(v) : INT64_MIN; }

Result<Value> metric_text(double v) {
  return Value::of_text(std::abs(v) < 1 ? with_small_prefix(v) : with_large_prefix(v, 1000, "kMGTPEZY", ""));
}

Result<Value> binary_text(double v) { return Value::of_text(with_large_prefix(v, 1024, "kMGTPEZY", "i")); }

Result<Value> humanize_duration(double v) {
  if (std::abs(v) < 1) return Value::of_text(with_small_prefix(v) + "s");
  const int64_t s = whole_part(std::abs(v));
  const int64_t days = s / 86400, hours = s / 3600 % 24, minutes = s / 60 % 60;
  std::string out = v < 0 ? "-" : "";
  if (days != 0) out += fmt::format("{}d ", days);
  if (days != 0 || hours != 0) out += fmt::format("{}h ", hours);
  out += s / 60 != 0 ? fmt::format("{}m {}", minutes, s % 60) : four_digits(std::abs(v));
  return Value::of_text(out + "s");
}

Result<Value> percentage_text(double v) { return Value::of_text(four_digits(v * 100) + "%"); }

Result<Value> time_at(double v) {
  if (!std::isfinite(v)) return call_error("value is NaN or Inf");
  if (std::abs(v * 1e9) > 0x1p63)
    return call_error(go_float(v, 'g') + " cannot be represented as a nanoseconds timestamp since it overflows int64");
  return Value::of_time(GoTime::of_ms(whole_part(v * 1e9) / 1'000'000));
}

Result<Value> timestamp_text(double v) {
  TRY_ASSIGN(const Value time, time_at(v));
  return Value::of_text(printed(time));
}

Result<Value> duration_of(double v) { return Value::of_integer(whole_part(v * 1e9), kDuration); }

/// Unless `kAll` is set, NaN and the infinities are written as they are.
template <Result<Value> (*kConvert)(double), bool kAll = false>
Result<Value> of_a_number(Expansion& expansion, Arguments a) {
  const Result<double> number = to_number(a[0]);
  if (!number && a[0].is(Value::Kind::string) && expansion.environment().keeps_texts) return a[0];
  TRY_ASSIGN(const double v, number);
  return kAll || std::isfinite(v) ? kConvert(v) : Value::of_text(four_digits(v));
}

Result<Value> parsed_duration(Expansion&, Arguments a) {
  const std::optional<int64_t> ms = parse_duration(a[0].text());
  if (ms) return Value::of_number(static_cast<double>(*ms) / 1000);
  return call_error(a[0].text().empty() ? "empty duration string"
                                        : "not a valid duration string: " + go_quote(a[0].text()));
}

constexpr Function kNumberFunctions[] = {
    {"humanize", "a", of_a_number<metric_text>},
    {"humanize1024", "a", of_a_number<binary_text>},
    {"humanizeDuration", "a", of_a_number<humanize_duration>},
    {"humanizePercentage", "a", of_a_number<percentage_text, true>},
    {"humanizeTimestamp", "a", of_a_number<timestamp_text>},
    {"toTime", "a", of_a_number<time_at, true>},
    {"toDuration", "a", of_a_number<duration_of, true>},
    {"parseDuration", "s", parsed_duration},
};

}  // namespace

std::span<const Function> number_functions() { return kNumberFunctions; }

}  // namespace weir::processor::tmpl
