#include "tools/admin/manage/quantities.h"

#include <ctime>
#include <iterator>

#include <fmt/format.h>

#include "base/text/typed_values.h"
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
  const auto ms = typed::duration_ms(text);
  return ms ? ms : usage(ms.error().detail);
}

Result<int64_t> parse_time_ms(const std::string& text) {
  const auto ms = typed::moment_ms(text, wall_clock_ms());
  return ms ? ms : usage(ms.error().detail);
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
