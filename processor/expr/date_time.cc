#include "processor/expr/date_time.h"

#include <algorithm>
#include <array>

#include "processor/expr/calendar.h"
#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"

namespace weir::processor {

namespace {

bool has_only_digits(std::string_view text) { return text.find_first_not_of("0123456789") == std::string_view::npos; }

/// Reads one to three numbers with a separator between them. Returns how many, or 0 if the text is anything else.
size_t read_three_numbers(std::string_view text, char separator, std::array<int64_t, 3>& out) {
  for (size_t count = 0; count < out.size();) {
    const size_t end = text.find(separator);
    const std::string_view digits = trim_blanks(text.substr(0, end));
    const std::optional<int64_t> number = parse_int(digits);
    if (!number || !has_only_digits(digits)) return 0;
    out[count++] = *number;
    if (end == std::string_view::npos) return count;
    text.remove_prefix(end + 1);
  }
  return 0;
}

}  // namespace

int64_t time_of_day(int64_t millis) {
  int64_t rest = millis % kDayMillis;
  return rest < 0 ? rest + kDayMillis : rest;
}
int64_t day_of(int64_t millis) { return (millis - time_of_day(millis)) / kDayMillis; }

void append_date(std::string& out, int64_t day) {
  append_timestamp(out, day * kDayMillis, ' ', 0);
  out.resize(out.size() - std::string_view(" 00:00:00").size());
}

void append_time(std::string& out, int64_t millis) {
  std::string text;
  append_timestamp(text, millis);
  out.append(text, std::string_view("1970-01-01 ").size());
}

std::optional<int64_t> parse_date(std::string_view text, bool lenient) {
  if (lenient && text.find(' ') != std::string_view::npos) return std::nullopt;
  auto millis = lenient ? parse_timestamp(text, TimeLayout::cast)
                        : parse_timestamp(std::string(text) + "T00:00", TimeLayout::iso);
  if (!millis) return std::nullopt;
  const int64_t day = day_of(*millis);
  if (!lenient) return day;
  // A day that the month does not have is its last one for a TIMESTAMP, but no DATE.
  std::string written;
  append_date(written, day);
  const size_t wanted = text.rfind('-');
  if (wanted == std::string_view::npos || wanted == 0) return day;
  return parse_int(text.substr(wanted + 1)) == parse_int(written.substr(written.size() - 2)) ? std::optional(day)
                                                                                             : std::nullopt;
}

std::optional<int64_t> parse_time(std::string_view text, bool lenient) {
  auto millis = parse_timestamp("1970-01-01 " + std::string(text), lenient ? TimeLayout::cast : TimeLayout::sql);
  if (!millis) return std::nullopt;
  return time_of_day(*millis);
}

std::optional<int64_t> cast_to_date(std::string_view text) {
  text = trim_blanks(text);
  std::array<int64_t, 3> parts{0, 1, 1};
  if (read_three_numbers(text.substr(0, text.find(' ')), '-', parts) == 0) return std::nullopt;
  const auto [year, month, day] = parts;
  if (year > 9999 || month < 1 || month > 12 || day < 1 || day > days_in_month(year, month)) return std::nullopt;
  return days_of(year, month, day);
}

std::optional<int64_t> cast_to_time(std::string_view text) {
  const size_t point = text.find('.');
  const bool whole = point == std::string_view::npos;
  std::array<int64_t, 3> parts{};
  if (read_three_numbers(text.substr(0, point), ':', parts) < (whole ? 1U : 3U)) return std::nullopt;
  const auto [hour, minute, second] = parts;
  std::string fraction(whole ? "" : trim_blanks(text.substr(point + 1)));
  if (hour > 23 || minute > 59 || second > 59 || !has_only_digits(fraction)) return std::nullopt;
  fraction.resize(4, '0');
  return std::min(((hour * 60 + minute) * 60 + second) * 1000 + (*parse_int(fraction) + 5) / 10, kDayMillis - 1);
}

}  // namespace weir::processor
