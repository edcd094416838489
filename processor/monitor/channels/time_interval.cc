#include "processor/monitor/channels/time_interval.h"

#include <re2/re2.h>
#include <algorithm>
#include <array>
#include <chrono>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace weir::processor::alert {
namespace {

constexpr std::array<const char*, 7> kWeekdays = {"sunday",   "monday", "tuesday", "wednesday",
                                                  "thursday", "friday", "saturday"};
constexpr std::array<const char*, 12> kMonths = {"january", "february", "march",     "april",   "may",      "june",
                                                 "july",    "august",   "september", "october", "november", "december"};

/// A name of the list, counted from `first`, or a number.
template <size_t N>
std::optional<int> member(const std::string& text, const std::array<const char*, N>* names, int first) {
  for (size_t i = 0; names && i < N; ++i)
    if (equals_ignore_case(text, (*names)[i])) return static_cast<int>(i) + first;
  int number = 0;
  return RE2::FullMatch(text, "(-?[0-9]{1,4})", &number) ? std::optional(number) : std::nullopt;
}

int minute_of(const std::string& text) {
  int hour = 0, minute = 0;
  if (!RE2::FullMatch(text, "([0-9]{2}):([0-9]{2})", &hour, &minute)) return -1;
  return minute < 60 && hour * 60 + minute <= 1440 ? hour * 60 + minute : -1;
}

}  // namespace

TimeInterval TimeInterval::parse(const YAML::Node& node, Mistake& mistake) {
  TimeInterval out;
  YamlFields fields(node, "a time interval", mistake);
  for (const YAML::Node& times : fields.list("times")) {
    YamlFields range(times, "a range of times", mistake);
    const int start = minute_of(range.text("start_time")), end = minute_of(range.text("end_time"));
    if (start < 0 || end <= start)
      mistake.add(times, "a range needs `start_time` and, behind it, `end_time`, such as \"09:00\" and \"17:30\"");
    out.minutes_.push_back({start, end - 1});
    range.done();
  }
  auto read = [&](const char* name, const auto* names, int first, int least, int most) {
    std::vector<Range> ranges;
    for (const std::string& text : fields.texts(name)) {
      const size_t colon = text.find(':');
      const auto from = member(text.substr(0, colon), names, first);
      const auto to = colon == std::string::npos ? from : member(text.substr(colon + 1), names, first);
      const bool fits = from && to && *from >= least && *to <= most && *to >= least && *from <= most &&
                        (*from <= *to || (*from > 0) != (*to > 0));
      if (!fits) fields.mistake(name, fmt::format("`{}` is not a range of `{}`", text, name));
      if (fits) ranges.push_back({*from, *to});
    }
    return ranges;
  };
  constexpr const std::array<const char*, 1>* kNoNames = nullptr;
  out.weekdays_ = read("weekdays", &kWeekdays, 0, 0, 6);
  out.days_ = read("days_of_month", kNoNames, 0, -31, 31);
  out.months_ = read("months", &kMonths, 1, 1, 12);
  out.years_ = read("years", kNoNames, 0, 1, 9999);
  for (const char* name : {"times", "weekdays", "days_of_month", "months", "years"})
    out.never_ |= fields.has(name) && fields.list(name).empty();
  if (const std::string zone = fields.text("location"); !zone.empty()) {
    out.zone_ = TimeZone::compile(zone);
    if (!out.zone_) fields.mistake("location", fmt::format("there is no time zone `{}`", zone));
  }
  fields.done();
  return out;
}

bool TimeInterval::contains(int64_t time_ms) const {
  if (never_) return false;
  const int64_t local = zone_ ? zone_->to_local(time_ms) : time_ms;
  using namespace std::chrono;
  const sys_time<milliseconds> at{milliseconds(local)};
  const sys_days day = floor<days>(at);
  const year_month_day date(day);
  const int last = static_cast<int>(static_cast<unsigned>((date.year() / date.month() / std::chrono::last).day()));
  auto in = [](const std::vector<Range>& ranges, int value, int end) {
    return ranges.empty() || std::any_of(ranges.begin(), ranges.end(), [value, end](const Range& r) {
             auto position = [end](int n) { return n < 0 ? end + n + 1 : n; };
             return value >= position(r.first) && value <= position(r.last);
           });
  };
  return in(minutes_, static_cast<int>(duration_cast<minutes>(at - day).count()), 0) &&
         in(days_, static_cast<int>(static_cast<unsigned>(date.day())), last) &&
         in(months_, static_cast<int>(static_cast<unsigned>(date.month())), 0) &&
         in(weekdays_, static_cast<int>(weekday(day).c_encoding()), 0) && in(years_, static_cast<int>(date.year()), 0);
}

}  // namespace weir::processor::alert
