#include "processor/monitor/template/go_format.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <optional>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/characters.h"
#include "processor/monitor/template/go_text.h"
#include "processor/monitor/template/go_time.h"

namespace weir::processor::tmpl {
namespace {

constexpr int kPrintWidthMax = 1'000'000;  // as in Go

/// One directive of a format, such as `%-8.2f`.
struct Directive {
  uint32_t verb = 'v';
  bool plus = false, left = false, sharp = false, space = false, zero = false;
  bool plus_names = false;  // `%+v` names fields instead of showing signs
  int width = 0, precision = -1;

  bool among(std::string_view verbs) const { return verb < 0x80 && verbs.find(static_cast<char>(verb)) < verbs.size(); }
  bool go_syntax() const { return verb == 'v' && sharp; }
  std::string sign(bool negative) const { return negative ? "-" : plus && !plus_names ? "+" : space ? " " : ""; }
};

/// The result of a value's method String; nullopt if it has none.
std::optional<std::string> own_text(const Value& v) {
  if (v.is(Value::Kind::time)) return v.time().text();
  if (v.type() == kDuration) return go_duration(v.integer());
  if (v.type() == kMonth) return std::string(month_name(v.integer()));
  if (v.type() == kWeekday) return std::string(weekday_name(v.integer()));
  return std::nullopt;
}

/// Appends values as one directive says. The directive applies to each element of a list, a map or a record.
class ValuePrinter {
 public:
  ValuePrinter(std::string& out, const Directive& directive) : out_(out), d_(directive) {}

  void print(const Value& v) {
    if (d_.verb == 'T') return pad(v.type());
    if (d_.among("vsqxX")) {
      if (const auto text = own_text(v)) return string(*text);
    }
    if (v.depth() > 0) return items(v);
    if (v.is(Value::Kind::none) && d_.verb == 'v') return pad("<nil>");
    if (v.is(Value::Kind::boolean) && d_.among("vt")) return pad(v.truth() ? "true" : "false");
    if (v.is(Value::Kind::integer) && d_.among("cqU")) return character(v.integer());
    if (v.is(Value::Kind::integer) && d_.among("vdboOxX")) return integer(v.integer());
    if (v.is(Value::Kind::number) && d_.among("veEfFgGxX")) return number(v.number());
    if (v.is(Value::Kind::string) && d_.among("vsqxX")) return string(v.text());
    wrong_verb(v);
  }

 private:
  void wrong_verb(const Value& v) {
    out_ += "%!";
    append_rune(out_, d_.verb);
    out_ += v.is(Value::Kind::none) ? "(" : fmt::format("({}=", v.type());
    Directive plain = d_;
    plain.verb = 'v';
    plain.sharp = false;
    ValuePrinter(out_, plain).print(v);
    out_ += ')';
  }

  void pad(std::string_view text, bool may_use_zeros = true) {
    const auto missing = static_cast<size_t>(d_.width == 0 ? 0
                                                           : std::max<int64_t>(0, d_.width - character_count(text)));
    if (!d_.left) out_.append(missing, d_.zero && may_use_zeros ? '0' : ' ');
    out_ += text;
    if (d_.left) out_.append(missing, ' ');
  }

  void string(std::string_view text) {
    if (d_.among("xX")) return bytes(text.substr(0, static_cast<size_t>(d_.precision)));
    if (d_.precision >= 0) text = text.substr(0, byte_of_character(text, d_.precision));
    if (d_.verb != 'q' && !d_.go_syntax()) return pad(text);
    const bool raw = d_.verb == 'q' && d_.sharp && std::none_of(text.begin(), text.end(), [](char c) {
                       return c == '`' || (c != '\t' && std::iscntrl(static_cast<unsigned char>(c)));
                     });
    pad(raw ? fmt::format("`{}`", text) : go_quote(text, '"', d_.plus));
  }

  void bytes(std::string_view text) {
    std::string hex;
    for (const char c : text) {
      const bool starts = hex.empty() || d_.space;
      hex += fmt::format("{}{}{:02x}", starts && !hex.empty() ? " " : "", starts && d_.sharp ? "0x" : "",
                         static_cast<unsigned char>(c));
    }
    pad(d_.verb == 'X' ? ascii_upper(hex) : hex);
  }

  void character(int64_t rune) {
    if (d_.verb == 'U') return pad(fmt::format("U+{:04X}", static_cast<uint64_t>(rune)), false);
    std::string text;
    append_rune(text, rune);
    pad(d_.verb == 'q' ? go_quote(text, '\'', d_.plus) : text);
  }

  void integer(int64_t value) {
    if (value == 0 && d_.precision == 0) return pad("", false);
    const int base = d_.among("xX") ? 16 : d_.among("oO") ? 8 : d_.verb == 'b' ? 2 : 10;
    const uint64_t size = value < 0 ? -static_cast<uint64_t>(value) : static_cast<uint64_t>(value);
    char buffer[64];
    std::string digits(buffer, std::to_chars(buffer, buffer + sizeof buffer, size, base).ptr);
    const std::string before = d_.sign(value < 0);
    const int least = d_.precision >= 0 || !d_.zero ? d_.precision : d_.width - static_cast<int>(before.size());
    digits.insert(0, static_cast<size_t>(std::max(0, least - static_cast<int>(digits.size()))), '0');
    if (d_.sharp) digits.insert(0, base == 16 ? "0x" : base == 2 ? "0b" : base == 8 && digits[0] != '0' ? "0" : "");
    if (d_.verb == 'O') digits.insert(0, "0o");
    pad(before + (d_.verb == 'X' ? ascii_upper(digits) : digits), false);
  }

  void number(double value) {
    if (std::isnan(value)) return pad(d_.sign(false) + "NaN", false);
    const std::string before = d_.sign(std::signbit(value));
    if (std::isinf(value)) return pad((before.empty() ? "+" : before) + "Inf", false);
    const char verb = d_.verb == 'v' ? 'g' : static_cast<char>(std::tolower(static_cast<int>(d_.verb)));
    std::string digits = go_float(std::abs(value), verb, d_.precision < 0 && d_.among("eEfF") ? 6 : d_.precision);
    if (d_.among("EGX")) digits = ascii_upper(digits);
    const int zeros = d_.zero ? d_.width - static_cast<int>(before.size() + digits.size()) : 0;
    pad(before + std::string(static_cast<size_t>(std::max(0, zeros)), '0') + digits);
  }

  void items(const Value& v) {
    const bool record = v.is(Value::Kind::record), map = v.is(Value::Kind::map), syntax = d_.go_syntax();
    const bool pointer = v.type().starts_with('*');
    if (pointer) out_ += '&';
    if (syntax) out_ += v.type().substr(pointer ? 1 : 0);
    out_ += record || syntax ? "{" : map ? "map[" : "[";
    for (size_t i = 0; i < v.items().size() && out_.size() <= kValueBytesMax; ++i) {
      if (i > 0) out_ += syntax ? ", " : " ";
      if (map) {
        print(Value::of_text(v.names()[i]));
        out_ += ':';
      }
      if (record && (d_.plus_names || syntax)) out_ += v.names()[i] + ":";
      print(v.items()[i]);
    }
    out_ += record || syntax ? '}' : ']';
  }

  std::string& out_;
  const Directive d_;
};

/// Reads a format and hands out its values. Mistakes are reported in the text, as `%!d(MISSING)` and the like.
class FormatReader {
 public:
  FormatReader(std::string_view format, std::span<const Value> values) : rest_(format), values_(values) {}

  std::string write() {
    while (!rest_.empty() && out_.size() <= kValueBytesMax) {
      const std::string_view literal = rest_.substr(0, rest_.find('%'));
      out_ += literal;
      rest_.remove_prefix(literal.size());
      if (take('%')) directive();
    }
    if (reordered_ || next_ >= values_.size()) return std::move(out_);
    for (size_t i = next_; i < values_.size() && out_.size() <= kValueBytesMax; ++i) {
      out_ += i == next_ ? "%!(EXTRA " : ", ";
      if (!values_[i].is(Value::Kind::none)) out_ += fmt::format("{}=", values_[i].type());
      ValuePrinter(out_, {}).print(values_[i]);
    }
    return out_ + ")";
  }

 private:
  bool take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  bool flag(char c, bool& set) { return take(c) && (set = true); }

  int digits() {
    int n = 0;
    for (; !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '9'; rest_.remove_prefix(1))
      n = std::min(n * 10 + (rest_[0] - '0'), kPrintWidthMax);
    return n;
  }

  /// `[2]` selects the next value. Returns false if it is malformed or out of range.
  bool position() {
    if (!take('[')) return true;
    reordered_ = true;
    const auto n = static_cast<size_t>(digits());
    if (!take(']') || n == 0 || n > values_.size()) return false;
    next_ = n - 1;
    return true;
  }

  /// The value for a `*`.
  std::optional<int> star() {
    if (next_ >= values_.size()) return std::nullopt;
    const Value& v = values_[next_++];
    if (!v.is(Value::Kind::integer) || v.integer() < -kPrintWidthMax || v.integer() > kPrintWidthMax)
      return std::nullopt;
    return static_cast<int>(v.integer());
  }

  /// Returns false if a position is wrong.
  bool width_and_precision(Directive& d) {
    bool valid = position();
    const std::optional<int> width = take('*') ? star() : digits();
    if (!width) out_ += "%!(BADWIDTH)";
    d.width = std::abs(width.value_or(0));
    d.left |= width.value_or(0) < 0;
    d.zero &= !d.left;
    if (rest_.size() > 1 && take('.')) {
      valid &= position();
      d.precision = std::max(-1, take('*') ? star().value_or(-1) : digits());
      if (d.precision < 0) out_ += "%!(BADPREC)";
    }
    return position() && valid;
  }

  void directive() {
    Directive d;
    while (flag('+', d.plus) || flag('-', d.left) || flag('#', d.sharp) || flag(' ', d.space) || flag('0', d.zero)) {
    }
    const bool valid = width_and_precision(d);
    if (rest_.empty()) {
      out_ += "%!(NOVERB)";
      return;
    }
    d.verb = take_rune(rest_);
    d.plus_names = d.plus && d.verb == 'v';
    if (d.verb == '%') {
      out_ += '%';
    } else if (valid && next_ < values_.size()) {
      ValuePrinter(out_, d).print(values_[next_++]);
    } else {
      out_ += "%!";
      append_rune(out_, d.verb);
      out_ += valid ? "(MISSING)" : "(BADINDEX)";
    }
  }

  std::string_view rest_;
  std::span<const Value> values_;
  size_t next_ = 0;
  bool reordered_ = false;
  std::string out_;
};

}  // namespace

std::string go_sprintf(std::string_view format, std::span<const Value> values) {
  return FormatReader(format, values).write();
}

std::string go_sprint(std::span<const Value> values, bool line) {
  std::string out;
  for (size_t i = 0; i < values.size() && out.size() <= kValueBytesMax; ++i) {
    if (i > 0 && (line || (!values[i - 1].is(Value::Kind::string) && !values[i].is(Value::Kind::string)))) out += ' ';
    ValuePrinter(out, {}).print(values[i]);
  }
  if (line) out += '\n';
  return out;
}

std::string printed(const Value& value) {
  if (value.is(Value::Kind::string)) return value.text();
  if (value.is(Value::Kind::none)) return "<no value>";
  return go_sprint({&value, 1}).substr(value.type().starts_with('*') ? 1 : 0);
}

std::string go_float(double value, char verb, int precision) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  if (verb == 'g' && precision < 0) {
    const std::string text = go_float(value, 'e');
    const long exponent = std::strtol(text.c_str() + text.find('e') + 1, nullptr, 10);
    return exponent < -4 || exponent >= 6 ? text : go_float(value, 'f');
  }
  using std::chars_format;
  const chars_format form = verb == 'e'   ? chars_format::scientific
                            : verb == 'f' ? chars_format::fixed
                            : verb == 'g' ? chars_format::general
                                          : chars_format::hex;
  if (verb == 'g') precision = std::min(precision, 800);  // a double has fewer digits
  std::string out(static_cast<size_t>(400 + precision), '\0');
  char *const first = out.data(), *const last = first + out.size();
  const char* end = (precision < 0 ? std::to_chars(first, last, value, form)
                                   : std::to_chars(first, last, value, form, precision))
                        .ptr;
  out.resize(static_cast<size_t>(end - first));
  if (verb != 'x') return out;
  if (out.find('p') + 3 == out.size()) out.insert(out.size() - 1, "0");
  return out.insert(std::signbit(value) ? 1 : 0, "0x");
}

}  // namespace weir::processor::tmpl
