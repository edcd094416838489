#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

namespace weir {
class TimeZone;
}

/// Reads times as web servers and loggers write them, without being told their format.
namespace weir::processor {

/// A time that lies further after its record's timestamp comes from a wrong clock.
inline constexpr int64_t kLogTimeAheadMsMax = 600'000;

struct LogTime {
  enum class Form : uint8_t {
    epoch,  // seconds, milliseconds, microseconds or nanoseconds since 1970
    zoned,  // a text with an offset, or in UTC
    local,  // a text without either; `ms` is that of its clock
  };
  static constexpr int64_t kNoTimestamp = INT64_MAX;

  Form form = Form::epoch;
  int64_t ms = 0;

  /// Takes ISO 8601 and its relatives, the common log format, the forms of HTTP, `date`, ctime and syslog, and epochs.
  /// Refuses a date whose day and month could be swapped, and anything before 1973, such as the zero of an unset time.
  /// A date without a year gets the latest one in which it is at most a day after `near_ms`.
  static std::optional<LogTime> parse(std::string_view text, int64_t near_ms = kNoTimestamp);
  /// Milliseconds since 1970 in UTC. In the hour that comes twice, it is the later one unless that is after `near_ms`.
  int64_t instant(const TimeZone& zone, int64_t near_ms = kNoTimestamp) const;
};

}  // namespace weir::processor
