#include "base/config/units.h"

#include <array>
#include <charconv>
#include <cmath>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/duration.h"

namespace weir::config {
namespace {

constexpr int64_t kMsPerDay = 86'400'000;
constexpr std::array<std::string_view, 5> kSizeUnits = {"B", "KiB", "MiB", "GiB", "TiB"};

/// Milliseconds in the unit of a setting; 0 if it is not a time.
int64_t time_unit_of(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, int64_t>, 4> kEndings = {
      {{".ms", 1}, {".seconds", 1000}, {".minutes", 60'000}, {".hours", 3'600'000}}};
  for (const auto& [ending, ms] : kEndings)
    if (name.ends_with(ending)) return ms;
  return 0;
}

bool counts_bytes(std::string_view name) {
  return name.find(".bytes") != std::string_view::npos || name.ends_with(".throttled.rate") ||
         name.ends_with(".buffer.size");
}

/// The number that turns a limit off.
int64_t no_limit_of(std::string_view name) {
  return name.starts_with("retention.") || name.starts_with("log.retention.") ? -1 : INT64_MAX;
}

/// KB, MB, GB and TB are powers of 1000. With "iB", or as a single letter, they are powers of 1024.
std::optional<int64_t> bytes_in(std::string_view lower) {
  double count = 0;
  const auto [rest, error] = std::from_chars(lower.data(), lower.data() + lower.size(), count,
                                             std::chars_format::fixed);
  std::string_view unit = lower.substr(static_cast<size_t>(rest - lower.data()));
  if (error != std::errc() || unit.empty()) return std::nullopt;
  if (unit != "b") {
    const size_t power = std::string_view("kmgt").find(unit[0]);
    unit.remove_prefix(1);
    if (power == std::string_view::npos || !(unit.empty() || unit == "b" || unit == "ib")) return std::nullopt;
    count *= std::pow(unit == "b" ? 1000 : 1024, power + 1);
  }
  return count >= 0 && count < 0x1p63 ? std::optional<int64_t>(std::llround(count)) : std::nullopt;
}

}  // namespace

Result<std::string> without_unit(std::string_view name, std::string_view value) {
  const int64_t unit_ms = time_unit_of(name);
  std::string text(value);
  std::erase(text, ' ');
  const std::string lower = ascii_lower(text);
  if ((unit_ms == 0 && !counts_bytes(name)) || lower.empty() || lower.back() < 'a' || lower.back() > 'z')
    return std::string(value);
  if (lower == "forever" || lower == "unlimited" || lower == "infinite") return std::to_string(no_limit_of(name));
  const auto refuse = [&](std::string_view why) {
    return Error(ErrorCode::invalid_config, "config",
                 fmt::format("Invalid value {} for configuration {}: {}", value, name, why));
  };
  if (unit_ms == 0) {
    if (const auto bytes = bytes_in(lower)) return std::to_string(*bytes);
    if (name.ends_with(".per.second")) return std::string(value);  // a Double, which Java may write as 1.0E7d
    return refuse("Expected a number, or a size such as 512KiB, 100MB or 1GiB");
  }
  // The case matters here, because "1M" could mean a month.
  const auto ms = parse_duration(text, DurationStyle::command);
  if (!ms) return refuse("Expected a number, or a time such as 90s, 5m, 1h30m or 7d");
  if (*ms % unit_ms != 0) return refuse(fmt::format("Expected a multiple of {}", duration_text(unit_ms)));
  return std::to_string(*ms / unit_ms);
}

std::string with_unit(std::string_view name, std::string_view value) {
  const int64_t unit_ms = time_unit_of(name);
  int64_t number = 0;
  const auto [rest, error] = std::from_chars(value.data(), value.data() + value.size(), number);
  if (error != std::errc() || rest != value.data() + value.size() || (unit_ms == 0 && !counts_bytes(name)))
    return std::string(value);
  if (number == no_limit_of(name)) return unit_ms > 0 && number < 0 ? "forever" : "unlimited";
  if (number <= 0 || (unit_ms > 0 && number >= INT64_MAX / unit_ms)) return std::string(value);
  if (const int64_t ms = number * unit_ms; ms > 0)
    return ms % kMsPerDay == 0 ? fmt::format("{}d", ms / kMsPerDay) : duration_text(ms);
  size_t unit = 0;
  for (; number % 1024 == 0 && unit + 1 < kSizeUnits.size(); ++unit) number /= 1024;
  return unit == 0 ? std::string(value) : fmt::format("{}{}", number, kSizeUnits[unit]);
}

}  // namespace weir::config
