#include "processor/monitor/template/go_time.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "base/text/zone_files.h"

namespace weir::processor::tmpl {
namespace {

/// `count` / 10^`digits`, without trailing zeros.
std::string with_fraction(uint64_t count, size_t digits) {
  std::string text = fmt::format("{:0{}}", count, digits + 1);
  text.insert(text.size() - digits, ".");
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

/// `form` is one of "-07", "-0700", "-07:00", "-070000" and "-07:00:00", or the same with Z.
std::string zone_offset(std::string_view form, int offset) {
  if (form[0] == 'Z' && offset == 0) return "Z";
  const int size = std::abs(offset);
  const char* colon = form.find(':') == std::string_view::npos ? "" : ":";
  return fmt::format("{}{:02}{}{:02}{}{:02}", offset < 0 ? '-' : '+', size / 3600, colon, size / 60 % 60, colon,
                     size % 60)
      .substr(0, form.size());
}

/// Writes the parts of a time that a layout names.
class LayoutWriter {
 public:
  LayoutWriter(const GoTime& time, std::string_view layout) : time_(time), clock_(time.clock()), rest_(layout) {}

  std::string write() {
    while (!rest_.empty()) {
      if (name() || number() || offset() || fraction()) continue;
      out_ += rest_[0];
      rest_.remove_prefix(1);
    }
    return std::move(out_);
  }

 private:
  bool put(std::string_view form, std::string_view text) {
    if (!rest_.starts_with(form)) return false;
    rest_.remove_prefix(form.size());
    out_ += text;
    return true;
  }

  bool put(std::string_view form, int64_t value, char fill = '0') {
    if (!rest_.starts_with(form)) return false;
    std::string digits = std::to_string(value);
    if (digits.size() < form.size()) digits.insert(0, form.size() - digits.size(), fill);
    return put(form, digits);
  }

  bool name() {
    const std::string_view month = month_name(clock_.cs.month()), day = weekday_name(time_.weekday());
    const bool in_word = rest_.size() > 3 && rest_[3] >= 'a' && rest_[3] <= 'z', late = clock_.cs.hour() >= 12;
    return put("January", month) || put("Monday", day) || put("MST", clock_.abbr) || put("PM", late ? "PM" : "AM") ||
           put("pm", late ? "pm" : "am") ||
           (!in_word && (put("Jan", month.substr(0, 3)) || put("Mon", day.substr(0, 3))));
  }

  bool number() {
    const cctz::civil_second& c = clock_.cs;
    const int hour = (c.hour() + 11) % 12 + 1, year_day = cctz::get_yearday(cctz::civil_day(c));
    if (rest_.starts_with("_2006")) return false;
    return put("2006", c.year()) || put("002", year_day) || put("__2", year_day, ' ') || put("_2", c.day(), ' ') ||
           put("01", c.month()) || put("02", c.day()) || put("03", hour) || put("04", c.minute()) ||
           put("05", c.second()) || put("06", c.year() % 100) || put("15", c.hour()) || put("1", c.month()) ||
           put("2", c.day()) || put("3", hour) || put("4", c.minute()) || put("5", c.second());
  }

  bool offset() {
    if (rest_[0] != '-' && rest_[0] != 'Z') return false;
    for (const std::string_view digits : {"070000", "07:00:00", "0700", "07:00", "07"}) {
      const std::string_view form = rest_.substr(0, digits.size() + 1);
      if (form.substr(1) == digits) return put(form, zone_offset(form, clock_.offset));
    }
    return false;
  }

  /// ".000" has that many digits; ".999" leaves out trailing zeros.
  bool fraction() {
    if (rest_.size() < 2 || (rest_[0] != '.' && rest_[0] != ',') || (rest_[1] != '0' && rest_[1] != '9')) return false;
    const std::string_view form = rest_.substr(0, rest_.find_first_not_of(rest_[1], 1));
    if (form.size() < rest_.size() && rest_[form.size()] >= '0' && rest_[form.size()] <= '9') return false;
    std::string text = fmt::format("{}{:09}", form[0], time_.nanos).substr(0, form.size());
    if (form[1] == '9') text.erase(text.find_last_not_of('0') + 1);
    return put(form, text.size() == 1 ? "" : text);
  }

  const GoTime& time_;
  const cctz::time_zone::absolute_lookup clock_;
  std::string_view rest_;
  std::string out_;
};

}  // namespace

GoTime GoTime::of_ms(int64_t time_ms) { return GoTime{time_ms / 1000, 0, {}}.plus(time_ms % 1000 * 1'000'000); }

GoTime GoTime::plus(int64_t duration_ns) const {
  const int64_t part = nanos + duration_ns % kSecondNs + kSecondNs;
  return {seconds + duration_ns / kSecondNs + part / kSecondNs - 1, part % kSecondNs, zone};
}

int64_t GoTime::since(const GoTime& earlier) const {
  int64_t ns = 0;
  if (__builtin_mul_overflow(seconds - earlier.seconds, kSecondNs, &ns) ||
      __builtin_add_overflow(ns, nanos - earlier.nanos, &ns))
    return seconds < earlier.seconds ? INT64_MIN : INT64_MAX;
  return ns;
}

cctz::time_zone::absolute_lookup GoTime::clock() const {
  return zone.lookup(cctz::time_point<cctz::seconds>(cctz::seconds(seconds)));
}

int GoTime::weekday() const { return (static_cast<int>(cctz::get_weekday(cctz::civil_day(clock().cs))) + 1) % 7; }
std::string GoTime::format(std::string_view layout) const { return LayoutWriter(*this, layout).write(); }
std::string GoTime::text() const { return format("2006-01-02 15:04:05.999999999 -0700 MST"); }

std::optional<cctz::time_zone> find_zone(const std::string& name) {
  if (name == "Local") return cctz::local_time_zone();
  if (name.empty() || name == "UTC") return cctz::utc_time_zone();
  return load_zone(name);
}

std::string go_duration(int64_t duration_ns) {
  const uint64_t ns = duration_ns < 0 ? -static_cast<uint64_t>(duration_ns) : static_cast<uint64_t>(duration_ns);
  std::string out = duration_ns < 0 ? "-" : "";
  if (ns == 0) return "0s";
  if (ns < 1000) return out + std::to_string(ns) + "ns";
  if (ns < 1'000'000) return out + with_fraction(ns, 3) + "µs";
  if (ns < 1'000'000'000) return out + with_fraction(ns, 6) + "ms";
  const uint64_t minutes = ns / 60'000'000'000;
  if (minutes >= 60) out += std::to_string(minutes / 60) + "h";
  if (minutes > 0) out += std::to_string(minutes % 60) + "m";
  return out + with_fraction(ns % 60'000'000'000, 9) + "s";
}

std::string_view month_name(int64_t month) {
  static constexpr std::string_view kNames[] = {"January", "February", "March",     "April",   "May",      "June",
                                                "July",    "August",   "September", "October", "November", "December"};
  return kNames[month - 1];
}

std::string_view weekday_name(int64_t weekday) {
  static constexpr std::string_view kNames[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                                "Thursday", "Friday", "Saturday"};
  return kNames[weekday];
}

}  // namespace weir::processor::tmpl
