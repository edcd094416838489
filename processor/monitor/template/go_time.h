#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <cctz/time_zone.h>

namespace weir::processor::tmpl {

inline constexpr int64_t kSecondNs = 1'000'000'000;

/// Go's time.Time: an instant, and the zone in which it is shown.
struct GoTime {
  static constexpr int64_t kZeroSeconds = -62'135'596'800;  // the start of the year 1, which stands for "no time"

  int64_t seconds = kZeroSeconds;  // since 1970
  int64_t nanos = 0;               // below a second, not negative
  cctz::time_zone zone;            // UTC by default

  static GoTime of_ms(int64_t time_ms);
  GoTime plus(int64_t duration_ns) const;
  /// The time since `earlier`, in nanoseconds; the nearest int64_t if that is more than 292 years.
  int64_t since(const GoTime& earlier) const;
  cctz::time_zone::absolute_lookup clock() const;
  /// 0 is Sunday.
  int weekday() const;
  /// `layout` shows how "Mon Jan 2 15:04:05 MST 2006" would be written.
  std::string format(std::string_view layout) const;
  /// "2006-01-02 15:04:05.999 +0000 UTC"
  std::string text() const;
};

/// A zone of the tz database, "UTC" or "Local".
std::optional<cctz::time_zone> find_zone(const std::string& name);
/// "1h2m3.5s", "20ms"
std::string go_duration(int64_t duration_ns);
/// Preconditions: a month is 1 to 12, a weekday 0 to 6.
std::string_view month_name(int64_t month);
std::string_view weekday_name(int64_t weekday);

}  // namespace weir::processor::tmpl
