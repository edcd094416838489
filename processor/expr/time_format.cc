#include "processor/expr/time_format.h"

#include <algorithm>
#include <array>

#include "base/text/ascii.h"
#include "base/text/time_zone.h"
#include "processor/expr/calendar.h"

namespace weir::processor {

namespace {

constexpr std::array<std::string_view, 12> kMonths = {"January",   "February", "March",    "April",
                                                      "May",       "June",     "July",     "August",
                                                      "September", "October",  "November", "December"};
constexpr std::array<std::string_view, 7> kDays = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                                   "Thursday", "Friday", "Saturday"};

void append_number(std::string& out, int64_t v, size_t width) {
  std::string digits = std::to_string(v < 0 ? -v : v);
  if (v < 0) out += '-';
  if (digits.size() < width) out.append(width - digits.size(), '0');
  out += digits;
}

/// +01, +0100 or +01:00 for a width of 1, 2 or 3.
void append_offset(std::string& out, int64_t offset_ms, size_t width) {
  int64_t minutes = (offset_ms < 0 ? -offset_ms : offset_ms) / 60'000;
  out += offset_ms < 0 ? '-' : '+';
  append_number(out, minutes / 60, 2);
  if (width == 1) return;
  if (width == 3) out += ':';
  append_number(out, minutes % 60, 2);
}

/// Takes a name or its first three letters, whatever its case; -1 if none is there.
template <size_t kCount>
int take_name(std::string_view& text, const std::array<std::string_view, kCount>& names) {
  auto starts = [&](std::string_view name) {
    if (text.size() < name.size()) return false;
    return std::equal(name.begin(), name.end(), text.begin(), [](char a, char b) { return (a | 32) == (b | 32); });
  };
  for (size_t i = 0; i < kCount; ++i) {
    for (std::string_view name : {names[i], names[i].substr(0, 3)}) {
      if (!starts(name)) continue;
      text.remove_prefix(name.size());
      return static_cast<int>(i);
    }
  }
  return -1;
}

/// Takes Z, +01, +0100 or +01:00; in milliseconds.
std::optional<int64_t> take_offset(std::string_view& text) {
  if (text.starts_with('Z')) return text.remove_prefix(1), 0;
  if (text.size() < 3 || (text[0] != '+' && text[0] != '-') || !is_digit(text[1]) || !is_digit(text[2]))
    return std::nullopt;
  int64_t sign = text[0] == '-' ? -1 : 1, minutes = ((text[1] - '0') * 10 + (text[2] - '0')) * 60;
  text.remove_prefix(3);
  size_t colon = text.starts_with(':');
  if (text.size() >= colon + 2 && is_digit(text[colon]) && is_digit(text[colon + 1])) {
    minutes += (text[colon] - '0') * 10 + (text[colon + 1] - '0');
    text.remove_prefix(colon + 2);
  }
  return sign * minutes * 60'000;
}

}  // namespace

std::optional<TimeFormat> TimeFormat::compile(std::string_view p, Style style, std::string& why) {
  TimeFormat out;
  out.style_ = style;
  auto literal = [&](std::string_view text) {
    if (out.parts_.empty() || out.parts_.back().letter != '\'') out.parts_.push_back({'\'', 0, {}});
    out.parts_.back().text += text;
  };
  std::string_view letters = style == Style::date_time ? "yuMLdHhKkmsSaED" : "yMLdHhKkmsSaEDXZ";
  for (size_t i = 0; i < p.size();) {
    char c = p[i];
    if (c == '\'') {
      std::string text;
      size_t end = i + 1;
      for (; end < p.size(); ++end) {
        if (p[end] == '\'' && (end + 1 >= p.size() || p[end + 1] != '\'')) break;
        if (p[end] == '\'') ++end;  // a doubled quote stands for itself
        text += p[end];
      }
      if (end >= p.size()) return why = "a quote that is not closed", std::nullopt;
      literal(end == i + 1 ? "'" : text);
      i = end + 1;
    } else if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')) {
      size_t n = 1;
      while (i + n < p.size() && p[i + n] == c) ++n;
      bool ok = letters.find(c) != std::string_view::npos && n <= 9 && (c != 'X' || n <= 3);
      if (!ok) return why = "`" + std::string(p.substr(i, n)) + "`", std::nullopt;
      out.parts_.push_back({c, n, {}});
      i += n;
    } else if (style == Style::date_time && std::string_view("[]{}#").find(c) != std::string_view::npos) {
      return why = std::string("`") + c + "`", std::nullopt;
    } else {
      literal({&p[i], 1});
      ++i;
    }
  }
  return out;
}

void TimeFormat::append(std::string& out, int64_t local_ms, int64_t offset_ms, int64_t nanos, bool initials) const {
  const auto letters = [&](const Part& p) {
    return p.count <= 3 ? 3 : p.count == 5 && initials ? 1 : std::string_view::npos;
  };
  int64_t days = floor_div(local_ms, kMillisPerDay), ms = local_ms - days * kMillisPerDay;
  Date date = date_of(days);
  int64_t hour = ms / 3'600'000;
  for (const Part& p : parts_) {
    switch (p.letter) {
      case '\'':
        out += p.text;
        break;
      case 'y':
      case 'u': {
        int64_t year = p.letter == 'y' && date.year <= 0 ? 1 - date.year : date.year;
        if (p.count == 2) {
          append_number(out, floor_mod(year, 100), 2);
          break;
        }
        if (style_ == Style::date_time && p.count >= 4 && year > 9999 && std::to_string(year).size() > p.count)
          out += '+';
        append_number(out, year, p.count);
        break;
      }
      case 'M':
      case 'L':
        if (p.count <= 2)
          append_number(out, date.month, p.count);
        else
          out += kMonths[static_cast<size_t>(date.month - 1)].substr(0, letters(p));
        break;
      case 'E':
        out += kDays[static_cast<size_t>(day_of_week(days))].substr(0, letters(p));
        break;
      case 'd':
        append_number(out, date.day, p.count);
        break;
      case 'D':
        append_number(out, days - days_of(date.year, 1, 1) + 1, p.count);
        break;
      case 'H':
        append_number(out, hour, p.count);
        break;
      case 'k':
        append_number(out, hour == 0 ? 24 : hour, p.count);
        break;
      case 'K':
        append_number(out, hour % 12, p.count);
        break;
      case 'h':
        append_number(out, hour % 12 == 0 ? 12 : hour % 12, p.count);
        break;
      case 'm':
        append_number(out, ms / 60'000 % 60, p.count);
        break;
      case 's':
        append_number(out, ms / 1000 % 60, p.count);
        break;
      case 'S': {
        if (style_ == Style::simple) {
          append_number(out, ms % 1000, p.count);
          break;
        }
        std::string digits;
        append_number(digits, ms % 1000, 3);
        append_number(digits, nanos, 6);
        digits.resize(p.count, '0');
        out += digits;
        break;
      }
      case 'a':
        out += hour < 12 ? "AM" : "PM";
        break;
      case 'X':
        if (offset_ms == 0)
          out += 'Z';
        else
          append_offset(out, offset_ms, p.count);
        break;
      default:
        append_offset(out, offset_ms, 2);
        break;
    }
  }
}

std::optional<int64_t> TimeFormat::parse(std::string_view text, const TimeZone* zone) const {
  int64_t year = 1970, month = 1, day = 1, day_of_year = 0, hour = 0, half_day_hour = -1, minute = 0, second = 0,
          millis = 0;
  int afternoon = 0;
  std::optional<int64_t> offset;
  auto numeric = [](const Part& p) {
    return p.letter != '\'' && p.letter != 'a' && p.letter != 'E' && p.letter != 'X' && p.letter != 'Z' &&
           !((p.letter == 'M' || p.letter == 'L') && p.count > 2);
  };
  for (size_t i = 0; i < parts_.size(); ++i) {
    const Part& p = parts_[i];
    if (p.letter == '\'') {
      if (!text.starts_with(p.text)) return std::nullopt;
      text.remove_prefix(p.text.size());
      continue;
    }
    while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
    if (!numeric(p)) {
      int name = 0;
      if (p.letter == 'a')
        name = afternoon = take_name(text, std::array<std::string_view, 2>{"AM", "PM"});
      else if (p.letter == 'E')
        name = take_name(text, kDays);
      else if (p.letter == 'X' || p.letter == 'Z')
        name = (offset = take_offset(text)) ? 0 : -1;
      else
        month = (name = take_name(text, kMonths)) + 1;
      if (name < 0) return std::nullopt;
      continue;
    }
    // A number directly before another one has as many digits as the pattern has letters.
    size_t most = i + 1 < parts_.size() && numeric(parts_[i + 1]) ? p.count : 9, n = 0;
    bool negative = text.starts_with('-');
    if (negative) text.remove_prefix(1);
    int64_t v = 0;
    for (; n < most && n < text.size() && is_digit(text[n]); ++n) v = v * 10 + (text[n] - '0');
    if (n == 0) return std::nullopt;
    text.remove_prefix(n);
    if (negative) v = -v;
    switch (p.letter) {
      case 'y':
        // Java completes two digits to a year from 80 years ago to 20 years ahead; here that century is a fixed one,
        // because a job must not depend on the clock.
        year = p.count <= 2 && n == 2 && !negative ? v + (v < 46 ? 2000 : 1900) : v;
        break;
      case 'M':
      case 'L':
        month = v;
        break;
      case 'd':
        day = v;
        break;
      case 'D':
        day_of_year = v;
        break;
      case 'H':
        hour = v;
        break;
      case 'k':
        hour = v == 24 ? 0 : v;
        break;
      case 'K':
      case 'h':
        half_day_hour = v == 12 ? 0 : v;
        break;
      case 'm':
        minute = v;
        break;
      case 's':
        second = v;
        break;
      default:
        millis = v;
        break;
    }
  }
  if (half_day_hour >= 0) hour = half_day_hour + 12 * afternoon;
  int64_t days = day_of_year ? days_of(year, 1, 1) + day_of_year - 1 : days_of(year, month, 1) + day - 1;
  int64_t local = ((days * 24 + hour) * 60 + minute) * 60'000 + second * 1000 + millis;
  if (offset) return local - *offset;
  return zone ? zone->to_utc(local, TimeZone::Repeated::last) : local;
}

}  // namespace weir::processor
