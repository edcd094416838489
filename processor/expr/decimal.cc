#include "processor/expr/decimal.h"

#include <algorithm>
#include <array>
#include <boost/multiprecision/cpp_int.hpp>
#include <charconv>
#include <cstdlib>

#include "base/util/bytes.h"

namespace weir::processor {

namespace {

/// Holds every intermediate result: a dividend has at most 38 digits and is multiplied by at most 10^76.
using Wide = boost::multiprecision::int512_t;
using Unsigned = unsigned __int128;

constexpr size_t kDecimalBytes = 16;

Unsigned magnitude(Int128 v) { return v < 0 ? -static_cast<Unsigned>(v) : static_cast<Unsigned>(v); }

constexpr auto kPowersOfTen = [] {
  std::array<Unsigned, kDecimalDigitsMax + 1> powers{1};
  for (size_t n = 1; n < powers.size(); ++n) powers[n] = powers[n - 1] * 10;
  return powers;
}();
constexpr Unsigned power_of_ten(int n) { return kPowersOfTen[static_cast<size_t>(n)]; }

/// m / divisor, rounded half up.
Unsigned rounded_quotient(Unsigned m, Unsigned divisor) {
  const Unsigned quotient = m / divisor;
  const Unsigned rest = m - quotient * divisor;
  return quotient + (rest >= divisor - rest ? 1 : 0);
}

std::optional<Int128> with_sign(Unsigned m, bool negative, int precision) {
  if (m >= power_of_ten(precision)) return std::nullopt;
  return negative ? -static_cast<Int128>(m) : static_cast<Int128>(m);
}

/// 10^n for n up to 114: 76 digits of scale and 38 of a divisor.
const Wide& wide_power(int n) {
  static const std::array<Wide, 115> powers = [] {
    std::array<Wide, 115> p;
    p[0] = 1;
    for (size_t i = 1; i < p.size(); ++i) p[i] = p[i - 1] * 10;
    return p;
  }();
  return powers[static_cast<size_t>(n)];
}

Wide wide(Int128 v) {
  Unsigned m = magnitude(v);
  Wide w = static_cast<uint64_t>(m >> 64);
  w = (w << 64) + static_cast<uint64_t>(m);
  return v < 0 ? Wide(-w) : w;
}

Wide divide_half_up(const Wide& a, const Wide& b) {
  Wide quotient = a / b, rest = a % b;
  if (abs(rest) * 2 >= abs(b)) quotient += (a < 0) == (b < 0) ? 1 : -1;
  return quotient;
}

Wide with_scale(const Wide& v, int from, int to) {
  return to >= from ? Wide(v * wide_power(to - from)) : divide_half_up(v, wide_power(from - to));
}

std::optional<Int128> fitting(const Wide& v, int precision) {
  const Wide m = abs(v);
  if (m >= wide_power(precision)) return std::nullopt;
  auto low = static_cast<uint64_t>(m & Wide(UINT64_MAX)), high = static_cast<uint64_t>(m >> 64);
  auto out = static_cast<Int128>(static_cast<Unsigned>(high) << 64 | low);
  return v < 0 ? -out : out;
}

int digits_of(const Wide& v) {
  const Wide m = abs(v);
  int n = 1;
  while (m >= wide_power(n)) ++n;
  return n;
}

std::string digits_text(Unsigned v) {
  char b[40];
  size_t i = sizeof b;
  for (; v > UINT64_MAX; v /= 10) b[--i] = static_cast<char>('0' + static_cast<int>(v % 10));
  auto rest = static_cast<uint64_t>(v);  // which is divided much faster
  do b[--i] = static_cast<char>('0' + rest % 10), rest /= 10;
  while (rest);
  return std::string(b + i, sizeof b - i);
}

Type adjusted(int precision, int scale) {
  if (precision <= kDecimalDigitsMax) return {TypeKind::decimal, precision, scale};
  int whole = precision - scale;
  return {TypeKind::decimal, kDecimalDigitsMax, std::max(kDecimalDigitsMax - whole, std::min(scale, 6))};
}

std::string_view write_decimal(Int128 v, uint8_t* to) {
  store_be(to, static_cast<uint64_t>(static_cast<Unsigned>(v) >> 64) ^ uint64_t{1} << 63);
  store_be(to + 8, static_cast<uint64_t>(v));
  return {reinterpret_cast<const char*>(to), kDecimalBytes};
}

}  // namespace

std::string decimal_bytes(Int128 v) {
  uint8_t bytes[kDecimalBytes];
  return std::string(write_decimal(v, bytes));
}

std::string_view store_decimal(Int128 v, Arena& arena) { return write_decimal(v, arena.allocate(kDecimalBytes)); }

void put_decimal(Vector& out, size_t row, Int128 v) {
  out.null[row] = 0;
  out.strings[row] = write_decimal(v, &out.decimals[row * kDecimalBytes]);
}

Int128 load_decimal(std::string_view bytes) {
  const auto* b = reinterpret_cast<const uint8_t*>(bytes.data());
  return static_cast<Int128>(static_cast<Unsigned>(load_be<uint64_t>(b) ^ uint64_t{1} << 63) << 64 |
                             load_be<uint64_t>(b + 8));
}

std::optional<Int128> rescale(Int128 v, int scale, Type to) {
  const int more = to.scale - scale;
  if (more < -kDecimalDigitsMax) return fitting(with_scale(wide(v), scale, to.scale), to.precision);
  if (more < 0) return with_sign(rounded_quotient(magnitude(v), power_of_ten(-more)), v < 0, to.precision);
  if (magnitude(v) >= power_of_ten(to.precision - more)) return std::nullopt;
  return v * static_cast<Int128>(power_of_ten(more));
}

bool parse_decimal(std::string_view s, Type to, std::optional<Int128>& out) {
  out.reset();
  bool negative = !s.empty() && s[0] == '-';
  if (negative || (!s.empty() && s[0] == '+')) s.remove_prefix(1);
  int64_t exponent = 0;
  if (size_t e = s.find_first_of("eE"); e != std::string_view::npos) {
    std::string_view text = s.substr(e + 1);
    bool plus = !text.empty() && text[0] == '+';
    if (plus) text.remove_prefix(1);
    if (text.empty() || (plus && text[0] == '-')) return false;
    auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), exponent);
    if (error != std::errc() || end != text.data() + text.size()) return false;
    if (exponent > INT32_MAX || exponent < INT32_MIN) return false;
    s = s.substr(0, e);
  }
  // The digits without leading zeros, and how many of them stand before the point after scaling.
  std::string digits;
  bool any = false, point = false;
  int64_t after_point = 0;
  for (char c : s) {
    if (c == '.') {
      if (point) return false;
      point = true;
      continue;
    }
    if (c < '0' || c > '9') return false;
    any = true;
    after_point += point;
    if (c != '0' || !digits.empty()) digits += c;
  }
  if (!any) return false;
  int64_t keep = static_cast<int64_t>(digits.size()) + exponent - after_point + to.scale;
  if (digits.empty() || keep < 0) return out = 0, true;
  if (keep > kDecimalDigitsMax) return true;
  bool up = static_cast<size_t>(keep) < digits.size() && digits[static_cast<size_t>(keep)] >= '5';
  digits.resize(static_cast<size_t>(keep), '0');
  Unsigned v = 0;
  for (char c : digits) v = v * 10 + static_cast<Unsigned>(c - '0');
  v += up;
  if (v < power_of_ten(to.precision)) out = negative ? -static_cast<Int128>(v) : static_cast<Int128>(v);
  return true;
}

void append_decimal(std::string& out, Int128 v, int scale) {
  if (v < 0) out += '-';
  std::string digits = digits_text(magnitude(v));
  auto after = static_cast<size_t>(scale);
  if (digits.size() <= after) digits.insert(0, after + 1 - digits.size(), '0');
  out.append(digits, 0, digits.size() - after);
  if (after) out += '.', out.append(digits, digits.size() - after);
}

void append_short_decimal(std::string& out, Int128 v, int scale) {
  if (v == 0) return void(out += '0');
  std::string digits = digits_text(magnitude(v));
  const size_t zeros = digits.size() - 1 - digits.find_last_not_of('0');
  digits.resize(digits.size() - zeros);
  if (zeros > 0) v /= static_cast<Int128>(power_of_ten(static_cast<int>(zeros))), scale -= static_cast<int>(zeros);
  int exponent = static_cast<int>(digits.size()) - 1 - scale;
  if (scale >= 0 && exponent >= -6) return append_decimal(out, v, scale);
  if (v < 0) out += '-';
  out += digits[0];
  if (digits.size() > 1) out += '.', out.append(digits, 1);
  out += exponent >= 0 ? "E+" : "E";
  out += std::to_string(exponent);
}

double decimal_to_double(Int128 v, Type type) {
  // DecimalDataUtils.doubleValue: one division for what fits a long, else the nearest double. The division gives
  // that, too, if a double holds both of its operands.
  if (type.precision <= 18 || (magnitude(v) < Unsigned{1} << 53 && type.scale <= 22))
    return static_cast<double>(static_cast<int64_t>(v)) / static_cast<double>(power_of_ten(type.scale));
  std::string text;
  append_decimal(text, v, type.scale);
  return std::strtod(text.c_str(), nullptr);
}

Type decimal_result(char op, Type a, Type b) {
  int whole_a = a.precision - a.scale, whole_b = b.precision - b.scale, scale = std::max(a.scale, b.scale);
  switch (op) {
    case '*':
      return adjusted(a.precision + b.precision + 1, a.scale + b.scale);
    case '/':
      scale = std::max(6, a.scale + b.precision + 1);
      return adjusted(whole_a + b.scale + scale, scale);
    case '%':
      return adjusted(std::min(whole_a, whole_b) + scale, scale);
    default:
      return adjusted(std::max(whole_a, whole_b) + scale + 1, scale);
  }
}

std::optional<Int128> decimal_compute(char op, Int128 a, int scale_a, Int128 b, int scale_b, Type to) {
  int scale = std::max(scale_a, scale_b);
  // Most operands leave room for the exact result in 128 bits.
  auto has_room = [](Int128 v, int digits) {
    return digits >= 0 && digits < kDecimalDigitsMax && magnitude(v) < power_of_ten(kDecimalDigitsMax - 1 - digits);
  };
  if (op == '+' || op == '-') {
    if (has_room(a, scale - scale_a) && has_room(b, scale - scale_b)) {
      const Int128 x = a * static_cast<Int128>(power_of_ten(scale - scale_a));
      const Int128 y = b * static_cast<Int128>(power_of_ten(scale - scale_b));
      return rescale(op == '+' ? x + y : x - y, scale, to);
    }
    Wide x = with_scale(wide(a), scale_a, scale), y = with_scale(wide(b), scale_b, scale);
    return fitting(with_scale(op == '+' ? Wide(x + y) : Wide(x - y), scale, to.scale), to.precision);
  }
  if (op == '*' && magnitude(a) <= INT64_MAX && magnitude(b) <= INT64_MAX) return rescale(a * b, scale_a + scale_b, to);
  if (op == '*') return fitting(with_scale(wide(a) * wide(b), scale_a + scale_b, to.scale), to.precision);
  if (op == '%') {
    Wide x = with_scale(wide(a), scale_a, scale), y = with_scale(wide(b), scale_b, scale);
    return fitting(with_scale(Wide(x % y), scale, to.scale), to.precision);
  }
  // A quotient has 38 significant digits before it gets its scale (MathContext of DecimalDataUtils.divide). With a
  // dividend of at most 37 digits, that first rounding cannot change the second one.
  if (const int more = to.scale + scale_b - scale_a; has_room(a, more))
    return with_sign(rounded_quotient(magnitude(a) * power_of_ten(more), magnitude(b)), (a < 0) != (b < 0),
                     to.precision);
  int shift = kDecimalDigitsMax - digits_of(wide(a)) + digits_of(wide(b));
  Wide dividend = wide(a) * wide_power(shift), quotient = divide_half_up(dividend, wide(b));
  int quotient_scale = scale_a - scale_b + shift;
  if (int extra = digits_of(quotient) - kDecimalDigitsMax; extra > 0) {
    quotient = divide_half_up(dividend, wide(b) * wide_power(extra));
    quotient_scale -= extra;
  }
  return fitting(with_scale(quotient, quotient_scale, to.scale), to.precision);
}

}  // namespace weir::processor
