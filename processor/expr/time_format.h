#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/time_zone.h"

namespace weir::processor {

/// A pattern of Java for writing times, such as "yyyy-MM-dd HH:mm". (Reading with a DateTimeFormatter is TimePattern,
/// in time_parser.h.)
class TimeFormat {
 public:
  /// Flink uses two classes of Java, which differ: SSS is a fraction of a second for java.time.format.DateTimeFormatter
  /// and a number of milliseconds for java.text.SimpleDateFormat, and only the latter writes zones.
  enum class Style : uint8_t { date_time, simple };

  /// nullopt if the pattern has an unsupported part, which `why` then names.
  static std::optional<TimeFormat> compile(std::string_view pattern, Style style, std::string& why);
  /// `nanos`: after the millisecond. `initials`: MMMMM and EEEEE give only the first letter of the name.
  void append(std::string& out, int64_t local_ms, int64_t offset_ms, int64_t nanos = 0, bool initials = false) const;
  /// Reads a time as a lenient SimpleDateFormat does: the 32nd of a month is the first of the next, and text after the
  /// time is ignored. The result is in UTC; a null `zone` is UTC.
  std::optional<int64_t> parse(std::string_view text, const TimeZone* zone) const;

 private:
  struct Part {
    char letter;  // '\'' for literal text
    size_t count = 0;
    std::string text;
  };
  Style style_ = Style::date_time;
  std::vector<Part> parts_;
};

}  // namespace weir::processor
