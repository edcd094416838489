#include "base/text/typed_values.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <string>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "base/text/printable.h"
#include "base/text/shortened.h"
#include "base/text/time_text.h"

namespace weir::typed {
namespace {

Error refusal_of(std::string_view text, std::string_view why) {
  return Error::complete(ErrorCode::invalid_argument, "value",
                         fmt::format("`{}` {}", printable(shortened(std::string(text), 100)), why));
}

/// Some programs pad the numbers that they print.
std::string_view without_padding(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return text;
}

/// Removes the sign, and returns whether it was a minus.
bool take_minus(std::string_view& text) {
  const bool minus = text.starts_with('-');
  if (minus || text.starts_with('+')) text.remove_prefix(1);
  return minus;
}

/// What else a number may be than milliseconds since 1970; empty if nothing speaks against that.
std::string other_meaning(int64_t number) {
  const std::string digits = std::to_string(number);
  const size_t count = digits.size();
  if (count == 10) return fmt::format("seconds; give {}000", digits);
  if (digits.starts_with("20") && (count == 8 || count == 12 || count == 14 || count == 17))
    return fmt::format("a date; give {}-{}-{}", digits.substr(0, 4), digits.substr(4, 2), digits.substr(6, 2));
  if (digits[0] <= '4' && (count == 16 || count == 19)) return "a finer unit; give " + digits.substr(0, 13);
  return "";
}

}  // namespace

template <class T>
std::optional<T> whole_number(std::string_view text) {
  text = without_padding(text);
  const bool minus = take_minus(text), hex = text.starts_with("0x") || text.starts_with("0X");
  if (hex) text.remove_prefix(2);
  uint64_t size = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), size, hex ? 16 : 10);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  const uint64_t size_max = minus ? 0 - static_cast<uint64_t>(std::numeric_limits<T>::min())
                                  : static_cast<uint64_t>(std::numeric_limits<T>::max());
  if (size > size_max) return std::nullopt;
  return static_cast<T>(minus ? 0 - size : size);
}
template std::optional<int64_t> whole_number(std::string_view);
template std::optional<uint64_t> whole_number(std::string_view);

std::optional<double> real_number(std::string_view text) {
  if (const auto whole = whole_number(text)) return static_cast<double>(*whole);
  text = without_padding(text);
  const bool minus = take_minus(text);
  double size = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), size);
  if (error != std::errc() || end != text.data() + text.size() || !std::isfinite(size) || std::signbit(size))
    return std::nullopt;
  return minus ? -size : size;
}

Result<int64_t> duration_ms(std::string_view text, BareDuration bare) {
  if (bare == BareDuration::refused && whole_number(text)) return refusal_of(text, "needs a unit, as in 12h or 30d");
  if (const auto ms = parse_duration(text, DurationStyle::command)) return *ms;
  return refusal_of(text, "is not a duration; expected 250ms, 90s, 5m, 2h or 7d");
}

Result<int64_t> moment_ms(std::string_view text, int64_t now_ms) {
  if (const auto number = whole_number(text)) {
    if (*number < 0) return refusal_of(text, "needs a unit if it means a time ago, as in 5m or 1h");
    const std::string other = other_meaning(*number);
    if (other.empty()) return *number;
    return refusal_of(text, fmt::format("would count milliseconds since 1970, but looks like {}, or a time such as "
                                        "2026-01-31T12:00:00Z",
                                        other));
  }
  if (const auto time = parse_time(text)) return std::max<int64_t>(*time, 0);
  if (text == "now") return now_ms;
  std::string_view ago = text;
  if (ago.ends_with(" ago"))
    ago.remove_suffix(4);
  else if (ago.starts_with('-'))
    ago.remove_prefix(1);
  if (const auto age = parse_duration(ago)) return std::max<int64_t>(now_ms - *age, 0);
  return refusal_of(
      text, "is not a time; expected 5m or 1h for that long ago, 2026-01-31T12:00:00Z, or milliseconds since 1970");
}

}  // namespace weir::typed
