#include "base/text/duration.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>

#include "base/text/ascii.h"

namespace weir {
namespace {

struct Unit {
  std::string_view name;
  int64_t ms;
  bool whole;  // written only if nothing remains: 90d is easier to read than 12w6d
  std::string_view flink_names{};
};
constexpr std::string_view kBlanks = " \t\r\n";
constexpr int64_t kDay = 86'400'000;
/// A duration has them in this order, each at most once.
constexpr std::array<Unit, 7> kUnits = {{{"y", 365 * kDay, true},
                                         {"w", 7 * kDay, true},
                                         {"d", kDay, false, " d day days "},
                                         {"h", 3'600'000, false, " h hour hours "},
                                         {"m", 60'000, false, " m min minute minutes "},
                                         {"s", 1000, false, " s sec secs second seconds "},
                                         {"ms", 1, false, "  ms milli millis millisecond milliseconds "}}};
constexpr int64_t kLongestMs = std::numeric_limits<int64_t>::max() / 1'000'000;  // Prometheus counts nanoseconds

}  // namespace

std::optional<int64_t> parse_duration(std::string_view text, DurationStyle style) {
  const bool flink = style == DurationStyle::flink;
  const auto skip_blanks = [&] {
    text.remove_prefix(flink ? std::min(text.find_first_not_of(kBlanks), text.size()) : 0);
  };
  skip_blanks();
  if (flink) text = text.substr(0, text.find_last_not_of(kBlanks) + 1);
  if (text == "0") return 0;
  if (text.empty()) return std::nullopt;
  const int64_t longest = style == DurationStyle::prometheus ? kLongestMs : std::numeric_limits<int64_t>::max();
  int64_t total = 0;
  for (auto unit = kUnits.begin(); !text.empty(); ++unit) {
    int64_t count = 0;
    const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    if (digits == 0 || std::from_chars(text.data(), text.data() + digits, count).ec != std::errc()) return std::nullopt;
    text.remove_prefix(digits);
    skip_blanks();
    std::string name(flink ? text : text.substr(0, text.find_first_of("0123456789")));
    text.remove_prefix(name.size());
    if (name.empty() && style == DurationStyle::command && unit == kUnits.begin()) name = "s";
    for (char& c : name) c = flink && c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
    unit = std::find_if(unit, kUnits.end(), [&](const Unit& u) {
      return flink ? name.find(' ') == name.npos && u.flink_names.find(" " + name + " ") != name.npos : u.name == name;
    });
    if (unit == kUnits.end() || count > (longest - total) / unit->ms) return std::nullopt;
    total += count * unit->ms;
  }
  return total;
}

std::string duration_text(int64_t ms) {
  if (ms == 0) return "0s";
  std::string out;
  for (const Unit& unit : kUnits) {
    if (ms < unit.ms || (unit.whole && ms % unit.ms != 0)) continue;
    out += std::to_string(ms / unit.ms) + std::string(unit.name);
    ms %= unit.ms;
  }
  return out;
}

std::optional<int64_t> parse_memory_size(std::string_view text) {
  const auto skip_blanks = [&] { text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size())); };
  skip_blanks();
  uint64_t count = 0;
  const auto number = std::from_chars(text.data(), text.data() + text.size(), count);
  if (number.ec != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(number.ptr - text.data()));
  skip_blanks();
  const std::string unit = ascii_upper(text.substr(0, text.find_last_not_of(kBlanks) + 1));
  int shift = 0;
  for (const std::string_view names :
       {"  B BYTES ", " K KB KIB KIBIBYTES ", " M MB MIB MEBIBYTES ", " G GB GIB GIBIBYTES ", " T TB TIB TEBIBYTES "}) {
    if (unit.find(' ') == unit.npos && names.find(" " + unit + " ") != names.npos &&
        count <= uint64_t{INT64_MAX} >> shift)
      return static_cast<int64_t>(count << shift);
    shift += 10;
  }
  return std::nullopt;
}

}  // namespace weir
