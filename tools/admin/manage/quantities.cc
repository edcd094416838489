#include "tools/admin/manage/quantities.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <ctime>
#include <iterator>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "base/text/time_text.h"
#include "base/util/clock.h"
#include "tools/admin/manage/errors.h"

namespace weir::manage {

std::string format_time(int64_t wall_ms) {
  int64_t seconds = wall_ms / 1000, ms = wall_ms % 1000;
  if (ms < 0) {
    ms += 1000;
    --seconds;
  }
  auto t = static_cast<time_t>(seconds);
  tm parts{};
  if (!::gmtime_r(&t, &parts)) return std::to_string(wall_ms);
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}.{:03}", parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday,
                     parts.tm_hour, parts.tm_min, parts.tm_sec, ms);
}

Result<int64_t> parse_duration_ms(const std::string& text) {
  if (const auto ms = parse_duration(text, DurationStyle::command)) return *ms;
  return usage(fmt::format("`{}` is not a duration; expected 250ms, 90s, 5m, 2h or 7d", text));
}

Result<int64_t> parse_time_ms(const std::string& text) {
  int64_t ms = 0;
  auto [rest, code] = std::from_chars(text.data(), text.data() + text.size(), ms);
  if (code == std::errc() && rest == text.data() + text.size()) return ms;
  if (const auto time = parse_time(text)) return *time;
  if (text == "now") return wall_clock_ms();
  std::string_view ago = text;
  if (ago.ends_with(" ago"))
    ago.remove_suffix(4);
  else if (ago.starts_with('-'))
    ago.remove_prefix(1);
  if (const auto age = parse_duration(ago)) return std::max<int64_t>(0, wall_clock_ms() - *age);
  return usage(fmt::format(
      "`{}` is not a time; expected 5m or 1h for that long ago, 2026-01-31T12:00:00Z, or milliseconds since 1970",
      text));
}

std::string size_text(int64_t bytes) {
  double v = static_cast<double>(bytes);
  const char* units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
  size_t u = 0;
  while (v >= 1024 && u + 1 < std::size(units)) {
    v /= 1024;
    ++u;
  }
  return u == 0 ? fmt::format("{} B", bytes) : fmt::format("{:.1f} {}", v, units[u]);
}

}  // namespace weir::manage
