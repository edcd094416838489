#include "base/text/time_text.h"

#include <cctz/time_zone.h>

#include <chrono>

namespace weir {
namespace {

using MillisecondTime = std::chrono::time_point<std::chrono::system_clock, std::chrono::milliseconds>;

}  // namespace

std::optional<int64_t> parse_time(std::string_view text) {
  constexpr size_t kDateSize = 10, kMinutesSize = 16;
  if (text.size() < kDateSize || text[4] != '-' || text.find('\0') != text.npos) return std::nullopt;
  std::string format = "%Y-%m-%d";
  if (text.size() > kDateSize) {
    format += text[kDateSize] == ' ' ? " %H:%M" : "T%H:%M";
    if (text.size() > kMinutesSize && text[kMinutesSize] == ':') format += ":%E*S";
    if (text.find_first_of("Zz+-", kDateSize) != text.npos) format += "%Ez";
  }
  MillisecondTime time;
  if (!cctz::parse(format, std::string(text), cctz::utc_time_zone(), &time)) return std::nullopt;
  return time.time_since_epoch().count();
}

std::string rfc3339(int64_t time_ms) {
  return cctz::format("%E4Y-%m-%dT%H:%M:%E*SZ", MillisecondTime(std::chrono::milliseconds(time_ms)),
                      cctz::utc_time_zone());
}

}  // namespace weir
