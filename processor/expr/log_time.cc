#include "processor/expr/log_time.h"

#include <array>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/time_zone.h"
#include "processor/expr/calendar.h"
#include "processor/expr/text.h"

namespace weir::processor {
namespace {

constexpr int64_t kLeastEpoch = 100'000'000;  // in each unit; a thousand times as much is in the next one
constexpr int64_t kLeastLogTimeMs = 1000 * kLeastEpoch;
constexpr size_t kLogTimeBytesMax = 100;

/// 0 if the text is not a number.
int64_t epoch_ms(std::string_view text) {
  uint64_t whole = 0;
  size_t at = 0;
  for (; at < text.size() && at < 19 && is_digit(text[at]); ++at) whole = whole * 10 + (text[at] - '0');
  if (at < text.size()) {
    const std::optional<double> real = text[at] == '.' && is_digit(text.back()) ? parse_double(text) : std::nullopt;
    if (!real || *real >= 1e19) return 0;
    // The error of a double must not move .123 into the millisecond before it.
    if (*real < 1e11) return static_cast<int64_t>(*real * 1000 + 0.0005);
    whole = static_cast<uint64_t>(*real);
  }
  if (whole < 1000 * kLeastEpoch) return static_cast<int64_t>(whole * 1000);
  while (whole >= 1'000'000 * kLeastEpoch) whole /= 1000;
  return static_cast<int64_t>(whole);
}

/// Collects the parts of a date and time in whatever order they come.
class LogTimeReader {
 public:
  explicit LogTimeReader(std::string_view text) : at_(text.data()), end_(text.data() + text.size()) {}

  std::optional<LogTime> read(int64_t near_ms) {
    read_iso_start();
    // What follows a whole time, such as the name of its zone, adds nothing.
    while (at_ < end_ && !(has_offset_ && date_count_ + (month_ > 0) == 3))
      if (!read_part()) return std::nullopt;
    const std::optional<int64_t> day = time_ms_ >= 0 ? find_day(near_ms) : std::nullopt;
    if (!day) return std::nullopt;
    return LogTime{has_offset_ || is_utc_ ? LogTime::Form::zoned : LogTime::Form::local,
                   *day * kMillisPerDay + time_ms_ - offset_ms_};
  }

 private:
  struct Number {
    int64_t value = 0, digits = 0;
  };
  static bool is_letter(char c) { return (c | 32) >= 'a' && (c | 32) <= 'z'; }
  char peek(ptrdiff_t ahead = 0) const { return ahead < end_ - at_ ? at_[ahead] : '\0'; }

  Number number(int64_t digits_max) {
    Number n;
    for (; n.digits < digits_max && is_digit(peek()); ++n.digits) n.value = n.value * 10 + (*at_++ - '0');
    return n;
  }

  /// Most times begin with yyyy-MM-dd, which this reads faster than read_part() would.
  void read_iso_start() {
    if (end_ - at_ < 16 || at_[4] != '-' || at_[7] != '-' || (at_[10] != 'T' && at_[10] != ' ')) return;
    for (const int i : {0, 1, 2, 3, 5, 6, 8, 9})
      if (!is_digit(at_[i])) return;
    const auto two = [this](int i) { return int64_t{at_[i] - '0'} * 10 + (at_[i + 1] - '0'); };
    date_ = {Number{two(0) * 100 + two(2), 4}, Number{two(5), 2}, Number{two(8), 2}};
    date_count_ = 3;
    at_ += 11;
  }

  bool read_part() {
    const char c = peek();
    if (is_digit(c)) return read_number();
    if (is_letter(c)) return read_word();
    if ((c == '+' || c == '-') && time_ms_ >= 0 && is_digit(peek(1))) return read_offset();
    has_dots_ |= c == '.' && time_ms_ < 0;
    ++at_;
    // Bytes beyond ASCII are the signs for year, month and day in Chinese, Japanese and Korean.
    return c < 0 || std::string_view(" -/.,:[]").find(c) != std::string_view::npos;
  }

  bool read_number() {
    const Number n = number(5);
    if (n.digits <= 2 && peek() == ':' && time_ms_ < 0) return read_time(n.value);
    if (n.digits > 4 || date_count_ == date_.size()) return false;
    date_[date_count_++] = n;
    return true;
  }

  bool read_time(int64_t hour) {
    ++at_;
    const Number minute = number(2);
    Number second{0, 2}, millis;
    if (peek() == ':') {
      ++at_;
      second = number(2);
    }
    if ((peek() == '.' || peek() == ',' || peek() == ':') && is_digit(peek(1))) {
      ++at_;
      for (millis = number(3); millis.digits < 3; ++millis.digits) millis.value *= 10;
      while (is_digit(peek())) ++at_;
    }
    time_ms_ = ((hour * 60 + minute.value) * 60 + second.value) * 1000 + millis.value;
    return hour < 24 && minute.digits == 2 && minute.value < 60 && second.digits == 2 && second.value <= 60;
  }

  bool read_offset() {
    const int64_t sign = *at_++ == '-' ? -1 : 1;
    const Number hours = number(2);
    if (peek() == ':') ++at_;
    const Number minutes = number(2);
    offset_ms_ = sign * (hours.value * 60 + minutes.value) * 60'000;
    has_offset_ = true;
    return hours.value <= 18 && minutes.value < 60;
  }

  bool read_word() {
    const char* const from = at_;
    while (is_letter(peek())) ++at_;
    const std::string_view word(from, static_cast<size_t>(at_ - from));
    if (word == "Z" || word == "z" || word == "UTC" || word == "GMT") {
      is_utc_ = true;
      return true;
    }
    if (word == "T" || word == "t" || word == "at") return true;
    if (word.size() == 2 && (word[1] | 32) == 'm') return set_half_of_day(static_cast<char>(word[0] | 32));
    if (word.size() < 3) return false;
    const char start[] = {static_cast<char>(word[0] | 32), static_cast<char>(word[1] | 32),
                          static_cast<char>(word[2] | 32)};
    const auto place_in = [&](std::string_view names) {
      for (size_t i = 0; i < names.size(); i += 3)
        if (names.substr(i, 3) == std::string_view(start, 3)) return static_cast<int64_t>(i / 3 + 1);
      return int64_t{0};
    };
    if (const int64_t month = place_in("janfebmaraprmayjunjulaugsepoctnovdec"))
      return std::exchange(month_, month) == 0;
    // An abbreviation such as CST names several zones, so the time counts as one without a zone.
    const bool names_zone = time_ms_ >= 0 && word.size() <= 5 && word.back() <= 'Z';
    return names_zone || place_in("montuewedthufrisatsun") > 0;
  }

  bool set_half_of_day(char half) {
    constexpr int64_t kHourMs = 3'600'000;
    if ((half != 'a' && half != 'p') || time_ms_ < kHourMs || time_ms_ >= 13 * kHourMs) return false;
    time_ms_ = time_ms_ % (12 * kHourMs) + (half == 'p' ? 12 * kHourMs : 0);
    return true;
  }

  std::optional<int64_t> find_day(int64_t near_ms) const {
    const auto day_of = [](int64_t year, int64_t month, int64_t day) -> std::optional<int64_t> {
      if (month < 1 || month > 12 || day < 1 || (day > 28 && day > days_in_month(year, month))) return std::nullopt;
      return days_of(year, month, day);
    };
    const auto& [first, second, third] = date_;
    if (month_ == 0 && date_count_ == 3 && first.digits == 4) return day_of(first.value, second.value, third.value);
    if (month_ == 0 && date_count_ == 3 && third.digits == 4 && has_dots_)
      return day_of(third.value, second.value, first.value);
    if (month_ > 0 && date_count_ == 2 && second.digits == 4) return day_of(second.value, month_, first.value);
    if (month_ > 0 && date_count_ == 2 && first.digits == 4) return day_of(first.value, month_, second.value);
    if (month_ == 0 || date_count_ != 1 || near_ms == LogTime::kNoTimestamp) return std::nullopt;
    const int64_t latest = floor_div(near_ms, kMillisPerDay) + 1, year = date_of(latest).year;
    const std::optional<int64_t> day = day_of(year, month_, first.value);
    return day && *day <= latest ? day : day_of(year - 1, month_, first.value);
  }

  const char* at_;
  const char* const end_;
  std::array<Number, 3> date_{};  // the numbers of the date, in the order of the text
  size_t date_count_ = 0;
  int64_t month_ = 0;     // if it is given by its name
  int64_t time_ms_ = -1;  // since midnight
  int64_t offset_ms_ = 0;
  bool has_dots_ = false, has_offset_ = false, is_utc_ = false;
};

}  // namespace

std::optional<LogTime> LogTime::parse(std::string_view text, int64_t near_ms) {
  if (text.size() < 9 || text.size() > kLogTimeBytesMax) return std::nullopt;
  // No date begins like 17000 or 1.700.
  if (is_digit(text[4]) && is_digit(text[0]) && is_digit(text[2]) && is_digit(text[3]) &&
      (is_digit(text[1]) || text[1] == '.')) {
    const int64_t ms = epoch_ms(text);
    return ms >= kLeastLogTimeMs ? std::optional(LogTime{Form::epoch, ms}) : std::nullopt;
  }
  const std::optional<LogTime> time = LogTimeReader(text).read(near_ms);
  return time && time->ms >= kLeastLogTimeMs ? time : std::nullopt;
}

int64_t LogTime::instant(const TimeZone& zone, int64_t near_ms) const {
  if (form != Form::local || zone.is_utc()) return ms;
  const int64_t later = zone.to_utc(ms, TimeZone::Repeated::last);
  return later - kLogTimeAheadMsMax > near_ms ? zone.to_utc(ms, TimeZone::Repeated::first) : later;
}

}  // namespace weir::processor
