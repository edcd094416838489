#pragma once
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <span>
#include <string>
#include <string_view>

#include <fmt/format.h>

/// Numbers for people. None has an exponent.
namespace weir {

/// The shortest text that gives the same number when it is read: "0.00001".
inline std::string exact_decimal(double value) {
  std::array<char, 400> text{};  // The least double has 324 places.
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), value, std::chars_format::fixed).ptr};
}

/// With so many significant digits, but with all that come before the point: "59,453", "0.0129".
inline std::string rounded_decimal(double value, int digits) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Inf" : "+Inf";
  if (value == 0) return "0";
  const int places = std::max(0, digits - 1 - static_cast<int>(std::floor(std::log10(std::abs(value)))));
  std::string text = fmt::format("{:.{}f}", std::abs(value), places);
  if (places > 0) text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  for (size_t end = std::min(text.find('.'), text.size()); end > 3; end -= 3) text.insert(end - 3, ",");
  return value < 0 ? "-" + text : text;
}

/// `unit` is "ns", "us", "ms", "s", "bytes", or "%" for a ratio; any other text just follows the number. Durations and
/// sizes get the unit that fits: 0.5 s are "500 ms".
inline std::string quantity_text(double value, std::string_view unit, int digits) {
  static constexpr std::string_view kDurations[] = {"ns", "µs", "ms", "s"};
  static constexpr std::string_view kSizes[] = {"bytes", "KiB", "MiB", "GiB", "TiB"};
  if (unit == "%") value *= 100;
  if (unit == "us") unit = "µs";
  const bool is_size = unit == kSizes[0];
  const auto units = is_size ? std::span<const std::string_view>(kSizes)
                             : std::span<const std::string_view>(kDurations);
  const double step = is_size ? 1024 : 1000;
  if (auto fit = std::ranges::find(units, unit); fit != units.end() && value != 0 && std::isfinite(value)) {
    for (; fit != units.begin() && std::abs(value) < 1; --fit) value *= step;
    for (; fit + 1 != units.end() && std::abs(value) >= step; ++fit) value /= step;
    unit = *fit;
  }
  return rounded_decimal(value, digits) + (unit.empty() ? "" : " ") + std::string(unit);
}

}  // namespace weir
