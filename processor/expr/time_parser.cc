#include "processor/expr/time_parser.h"

#include <algorithm>
#include <cstring>

#include "base/text/ascii.h"
#include "processor/expr/calendar.h"

namespace weir::processor {

namespace {

struct Fields {
  int64_t year = 1970, month = 1, day = 1, hour = 0, minute = 0, second = 0, millis = 0;
  int64_t finer = 0;           // nanoseconds after the milliseconds
  int64_t half_day_hour = -1;  // hour on a 12-hour clock
  int afternoon = -1;          // 0: AM, 1: PM
};

std::optional<int64_t> resolve(Fields f, bool strict) {
  if (f.month < 1 || f.month > 12 || f.day < 1 || f.day > 31 || f.minute > 59 || f.second > 59) return std::nullopt;
  int64_t last = days_in_month(f.year, f.month);
  if (f.day > last) {
    if (strict) return std::nullopt;
    f.day = last;
  }
  bool next_midnight = f.hour == 24 && f.minute == 0 && f.second == 0 && f.millis == 0 && f.finer == 0;
  if (f.hour > 23 && (strict || !next_midnight)) return std::nullopt;
  return ((days_of(f.year, f.month, f.day) * 24 + f.hour) * 60 + f.minute) * 60'000 + f.second * 1000 + f.millis;
}

/// Consumes the text from left to right. Functions return false or -1 if the text continues differently.
class Reader {
 public:
  explicit Reader(std::string_view text) : rest_(text) {}

  bool at_end() const { return rest_.empty(); }
  bool take(char c) {
    if (rest_.empty() || rest_[0] != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  bool take(std::string_view text) {
    if (rest_.substr(0, text.size()) != text) return false;
    rest_.remove_prefix(text.size());
    return true;
  }
  /// A number of `least` to `most` digits.
  int64_t number(size_t least, size_t most) {
    int64_t v = 0;
    size_t n = 0;
    for (; n < most && n < rest_.size() && is_digit(rest_[n]); ++n) v = v * 10 + (rest_[n] - '0');
    if (n < least) return -1;
    rest_.remove_prefix(n);
    return v;
  }
  /// The fraction of a second, with `least` to `most` digits.
  bool fraction(size_t least, size_t most, Fields& f) {
    size_t n = 0;
    auto read = [&](int64_t scale, int64_t& into) {
      for (; scale > 0 && n < most && n < rest_.size() && is_digit(rest_[n]); ++n, scale /= 10)
        into += (rest_[n] - '0') * scale;
    };
    read(100, f.millis);
    read(100'000, f.finer);
    rest_.remove_prefix(n);
    return n >= least;
  }
  /// Four digits; five or six after a `+`; four to six after a `-`, which is accepted only if `negative`.
  bool year(bool negative, int64_t& out) {
    constexpr size_t kDigitsMax = 6;  // a longer year might overflow 64-bit milliseconds
    if (take('+')) {
      out = number(5, kDigitsMax);
      return out >= 0;
    }
    bool minus = negative && take('-');
    out = number(4, minus ? kDigitsMax : 4);
    if (out < 0) return false;
    if (minus) out = -out;
    return true;
  }

 private:
  std::string_view rest_;
};

/// yyyy-MM-dd HH:mm:ss.SSS with a day that every month has: what nearly all machines write. Anything else: nullopt, for
/// the slower way.
std::optional<int64_t> parse_usual(std::string_view text) {
  struct Word {  // eight characters, compared at once
    size_t at;
    uint64_t form;    // as they are with all digits 0
    uint64_t limits;  // added to a digit above 9, or to another character above 0, they give the highest bit
  };
  static constexpr auto word = [](size_t at) {
    constexpr const char* kForm = "0000-00-00 00:00:00.000";
    Word w{at, 0, 0};
    for (size_t i = 0; i < 8; ++i) {
      w.form |= uint64_t{static_cast<uint8_t>(kForm[at + i])} << 8 * i;
      w.limits |= uint64_t{kForm[at + i] == '0' ? 0x76u : 0x7fu} << 8 * i;
    }
    return w;
  };
  static constexpr Word kWords[] = {word(0), word(8), word(15)};
  if (text.size() != 23) return std::nullopt;
  uint8_t digits[23];
  uint64_t wrong = 0;
  for (const Word& w : kWords) {
    uint64_t x;
    std::memcpy(&x, text.data() + w.at, 8);
    x ^= w.form;
    wrong |= ((x & 0x7f7f7f7f7f7f7f7f) + w.limits) | x;
    std::memcpy(digits + w.at, &x, 8);
  }
  if (wrong & 0x8080808080808080) return std::nullopt;
  auto two = [&](size_t at) { return digits[at] * 10 + digits[at + 1]; };
  const int month = two(5), day = two(8), hour = two(11), minute = two(14), second = two(17);
  if (month < 1 || month > 12 || day < 1 || day > 28 || hour > 23 || minute > 59 || second > 59) return std::nullopt;
  const int64_t days = days_of(two(0) * 100 + two(2), month, day);
  return ((days * 24 + hour) * 60 + minute) * 60'000 + second * 1000 + digits[20] * 100 + two(21);
}

/// In milliseconds. PostgreSQL writes seconds, too, for local mean time.
std::optional<int64_t> parse_utc_offset(std::string_view text) {
  if (text == "Z" || text == "UTC") return 0;
  Reader in(text);
  const bool minus = in.take('-');
  if (!minus && !in.take('+')) return std::nullopt;
  int64_t seconds = 0;
  for (const int64_t unit : {3600, 60, 1}) {
    if (unit < 3600) in.take(':');
    const int64_t count = in.number(2, 2);
    if (count < 0 || count > (unit == 3600 ? 18 : 59)) break;
    seconds += count * unit;
    if (in.at_end()) return (minus ? -seconds : seconds) * 1000;
  }
  return std::nullopt;
}

}  // namespace

std::optional<int64_t> parse_instant(std::string_view text, int64_t* finer) {
  const size_t zone = text.find_first_of("+-ZU", text.find(':'));
  if (zone == std::string_view::npos) return std::nullopt;
  std::string local(text.substr(0, zone));
  if (local.ends_with(' ')) local.pop_back();
  std::ranges::replace(local, ' ', 'T');
  const std::optional<int64_t> time = parse_timestamp(local, TimeLayout::iso, finer);
  const std::optional<int64_t> offset = parse_utc_offset(text.substr(zone));
  return time && offset ? std::optional(*time - *offset) : std::nullopt;
}

std::optional<int64_t> parse_timestamp(std::string_view text, TimeLayout layout, int64_t* finer) {
  if (finer) *finer = 0;
  if (layout == TimeLayout::sql) {
    if (auto usual = parse_usual(text)) return usual;
  }
  bool cast = layout == TimeLayout::cast;
  bool iso = layout == TimeLayout::iso || layout == TimeLayout::iso_utc;
  size_t least = cast ? 1 : 2;
  Reader in(text);
  Fields f;
  if (!in.year(!cast, f.year) || (cast && f.year == 0) || !in.take('-')) return std::nullopt;
  if ((f.month = in.number(least, 2)) < 0 || !in.take('-')) return std::nullopt;
  if ((f.day = in.number(least, 2)) < 0) return std::nullopt;
  if (cast && in.at_end()) return resolve(f, false);
  if (!(iso ? in.take('T') || (layout == TimeLayout::iso && in.take('t')) : in.take(' '))) return std::nullopt;
  if ((f.hour = in.number(least, 2)) < 0 || !in.take(':')) return std::nullopt;
  if ((f.minute = in.number(least, 2)) < 0) return std::nullopt;
  if (in.take(':')) {
    if ((f.second = in.number(least, 2)) < 0) return std::nullopt;
    if (in.take('.')) in.fraction(0, 9, f);
  } else if (!iso) {
    return std::nullopt;
  }
  if ((layout == TimeLayout::sql_utc || layout == TimeLayout::iso_utc) && !in.take('Z')) return std::nullopt;
  if (!in.at_end()) return std::nullopt;
  if (finer) *finer = f.finer;
  return resolve(f, layout == TimeLayout::iso);
}

std::optional<TimePattern> TimePattern::compile(std::string_view p, std::string& why) {
  TimePattern out;
  std::vector<size_t> open;
  auto literal = [&](std::string_view text) {
    if (out.parts_.empty() || out.parts_.back().letter != '\'') out.parts_.push_back({'\'', 0, {}, 0});
    out.parts_.back().text += text;
  };
  for (size_t i = 0; i < p.size();) {
    char c = p[i];
    if (c == '\'') {
      size_t end = i + 1;
      std::string text;
      for (; end < p.size(); ++end) {
        if (p[end] == '\'' && (end + 1 >= p.size() || p[end + 1] != '\'')) break;
        if (p[end] == '\'') ++end;  // a doubled quote stands for itself
        text += p[end];
      }
      if (end >= p.size()) return why = "a quote that is not closed", std::nullopt;
      literal(text.empty() ? "'" : text);
      i = end + 1;
    } else if (c == '[') {
      open.push_back(out.parts_.size());
      out.parts_.push_back({'[', 0, {}, 0});
      ++i;
    } else if (c == ']') {
      if (open.empty()) return why = "`]` without its `[`", std::nullopt;
      out.parts_.push_back({']', 0, {}, 0});
      out.parts_[open.back()].end = out.parts_.size();
      open.pop_back();
      ++i;
    } else if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')) {
      size_t n = 1;
      while (i + n < p.size() && p[i + n] == c) ++n;
      bool year = (c == 'y' || c == 'u') && (n == 1 || n == 2 || n == 4);
      bool number = std::string_view("MdHhms").find(c) != std::string_view::npos && n <= 2;
      bool other = (c == 'S' && n <= 9) || (c == 'a' && n == 1) || ((c == 'X' || c == 'x') && n <= 3);
      if (!year && !number && !other) return why = "`" + std::string(p.substr(i, n)) + "`", std::nullopt;
      out.parts_.push_back({c, static_cast<int>(n), {}, 0});
      i += n;
    } else if (c == '{' || c == '}' || c == '#') {
      return why = std::string("`") + c + "`", std::nullopt;
    } else {
      literal({&p[i], 1});
      ++i;
    }
  }
  // An unclosed optional part ends with the pattern.
  for (; !open.empty(); open.pop_back()) {
    out.parts_.push_back({']', 0, {}, 0});
    out.parts_[open.back()].end = out.parts_.size();
  }
  return out;
}

std::optional<int64_t> TimePattern::parse(std::string_view text) const {
  struct Retreat {
    Reader in;
    Fields fields;
    size_t part;
  };
  Reader in(text);
  Fields f;
  std::vector<Retreat> optional;
  auto offset = [&](const Part& p) {
    if (p.letter == 'X' && in.take('Z')) return true;
    if (!in.take('+') && !in.take('-')) return false;
    if (in.number(2, 2) < 0) return false;
    if (p.count == 3) return in.take(':') && in.number(2, 2) >= 0;
    return in.number(2, 2) >= 0 || p.count == 1;
  };
  auto read = [&](const Part& p) {
    auto number = [&](int64_t& into) {
      into = in.number(p.count == 1 ? 1 : 2, 2);
      return into >= 0;
    };
    switch (p.letter) {
      case '\'':
        return in.take(p.text);
      case 'y':
      case 'u':
        if (p.count == 4) return in.year(p.letter == 'u', f.year) && (p.letter == 'u' || f.year > 0);
        f.year = p.count == 2 ? in.number(2, 2) : in.number(1, 6);
        if (f.year >= 0 && p.count == 2) f.year += 2000;
        return f.year >= 0;
      case 'M':
        return number(f.month);
      case 'd':
        return number(f.day);
      case 'H':
        return number(f.hour);
      case 'h':
        return number(f.half_day_hour) && f.half_day_hour <= 12;
      case 'm':
        return number(f.minute);
      case 's':
        return number(f.second);
      case 'S':
        return in.fraction(static_cast<size_t>(p.count), static_cast<size_t>(p.count), f);
      case 'a':
        f.afternoon = in.take("AM") ? 0 : in.take("PM") ? 1 : -1;
        return f.afternoon >= 0;
      default:
        return offset(p);
    }
  };
  for (size_t i = 0; i < parts_.size();) {
    const Part& p = parts_[i];
    if (p.letter == '[') {
      optional.push_back({in, f, p.end});
    } else if (p.letter == ']') {
      optional.pop_back();
    } else if (!read(p)) {
      if (optional.empty()) return std::nullopt;
      in = optional.back().in, f = optional.back().fields, i = optional.back().part;
      optional.pop_back();
      continue;
    }
    ++i;
  }
  if (!in.at_end()) return std::nullopt;
  // Java derives the hour of the day only if both `h` and `a` are present.
  if (f.half_day_hour >= 0 && f.afternoon >= 0) f.hour = f.half_day_hour % 12 + 12 * f.afternoon;
  return resolve(f, false);
}

}  // namespace weir::processor
