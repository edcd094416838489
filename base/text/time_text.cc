#include "base/text/time_text.h"

#include <cctz/time_zone.h>

#include <algorithm>
#include <chrono>

namespace weir {
namespace {

using MillisecondTime = std::chrono::time_point<std::chrono::system_clock, std::chrono::milliseconds>;

}  // namespace

std::optional<int64_t> parse_time(std::string_view text) {
  if (text.size() < 5 || text[4] != '-' || text.find('\0') != text.npos) return std::nullopt;
  std::string format = "%Y-%m-%d";
  if (const size_t gap = text.find_first_of("Tt "); gap != text.npos) {
    const size_t zone = text.find_first_of("Zz+-", gap);
    format += text[gap] + std::string(std::ranges::count(text.substr(0, zone), ':') > 1 ? "%H:%M:%E*S" : "%H:%M");
    if (zone != text.npos) format += "%Ez";
  } else if (text.ends_with('Z')) {
    format += 'Z';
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
