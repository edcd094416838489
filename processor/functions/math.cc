#include <algorithm>
#include <charconv>
#include <cmath>
#include <numbers>

#include "base/text/ascii.h"
#include "processor/expr/decimal.h"
#include "processor/expr/text.h"
#include "processor/functions/each_row.h"
#include "processor/functions/registry.h"
#include "processor/typing/coercion.h"
#include "processor/typing/exact_types.h"

namespace weir::processor {

namespace {

int64_t same_integer(int64_t v) { return v; }

double absolute(double v) { return std::fabs(v); }
/// The least value of a type is its own absolute value, as in Java.
int64_t absolute_integer(int64_t v) { return v < 0 ? static_cast<int64_t>(-static_cast<uint64_t>(v)) : v; }
double sign(double v) { return v > 0 ? 1 : v < 0 ? -1 : v; }
int64_t sign_integer(int64_t v) { return v > 0 ? 1 : v < 0 ? -1 : 0; }

/// Keeps a number of decimal places, based on the shortest decimal digits as BigDecimal.valueOf(double) does. Rounds
/// half away from zero, or else cuts towards zero. Like a BigDecimal, the result is never a negative zero.
double keep_real_places(double v, int64_t places, bool round) {
  if (!std::isfinite(v) || v == 0) return v == 0 ? 0 : v;
  places = std::clamp<int64_t>(places, -400, 400);  // beyond any double
  char buffer[32];
  std::string digits(buffer, std::to_chars(buffer, std::end(buffer), std::fabs(v), std::chars_format::scientific).ptr);
  const size_t exponent = digits.find('e');
  const int64_t kept = *parse_int(digits.substr(exponent + 1)) + 1 + places;
  digits.resize(exponent);
  std::erase(digits, '.');
  if (kept >= std::ssize(digits)) return v;
  if (kept < 0) return 0;
  const auto end = static_cast<size_t>(kept);
  const int64_t whole = parse_int(digits.substr(0, end)).value_or(0) + (round && digits[end] >= '5');
  return *parse_double(std::to_string(v < 0 ? -whole : whole) + "e" + std::to_string(-places));
}

/// NaN if the text is not a number.
double log_number(std::string_view text) {
  // Most have a few digits and perhaps a point. Both numbers are then exact, and so is the rounding of their quotient.
  constexpr size_t kExactBytesMax = 15;
  int64_t digits = 0, divisor = 0;
  size_t at = 0;
  for (; at < std::min(text.size(), kExactBytesMax); ++at) {
    if (is_digit(text[at])) {
      digits = digits * 10 + (text[at] - '0');
      divisor *= 10;
    } else if (text[at] == '.' && divisor == 0 && at + 1 < text.size()) {
      divisor = 1;
    } else {
      break;
    }
  }
  if (at > 0 && at == text.size())
    return static_cast<double>(digits) / static_cast<double>(std::max<int64_t>(divisor, 1));
  text = trim_blanks(text);
  // Java would also read 5d, which in a log means five days.
  return !text.empty() && is_digit(text.back()) ? parse_double(text).value_or(NAN) : NAN;
}

/// A monitor calls this for each record, so it does without each_row().
void log_numbers(FunctionCall& call) {
  const Vector& texts = *call.in[0];
  call.rows.each([&](size_t i) {
    const double number = texts.null[i] ? NAN : log_number(texts.strings[i]);
    call.out.reals[i] = number;
    call.out.null[i] = !std::isfinite(number);
  });
}

/// Rounds or truncates an integer. Only negative `digits` have an effect: -2 keeps hundreds.
int64_t keep_integer_places(int64_t v, int64_t digits, bool round) {
  if (digits >= 0) return v;
  if (digits < -18) return 0;
  int64_t unit = 1;
  for (; digits < 0; ++digits) unit *= 10;
  int64_t rest = v % unit;
  uint64_t down = static_cast<uint64_t>(v - rest);
  if (round && rest >= unit - rest) down += static_cast<uint64_t>(unit);
  if (round && -rest >= unit + rest) down -= static_cast<uint64_t>(unit);
  return static_cast<int64_t>(down);
}

double round_real(double v, std::optional<int64_t> places) { return keep_real_places(v, places.value_or(0), true); }
int64_t round_integer(int64_t v, std::optional<int64_t> p) { return keep_integer_places(v, p.value_or(0), true); }
double truncate_real(double v, std::optional<int64_t> places) { return keep_real_places(v, places.value_or(0), false); }
int64_t truncate_integer(int64_t v, std::optional<int64_t> p) { return keep_integer_places(v, p.value_or(0), false); }

// The same for DECIMAL. A result that does not fit its type is NULL.

Int128 absolute_decimal(Int128 v, int) { return v < 0 ? -v : v; }
Int128 sign_decimal(Int128 v, int scale) {
  Int128 one = v > 0 ? 1 : v < 0 ? -1 : 0;
  for (; scale > 0; --scale) one *= 10;
  return one;
}

template <Int128 (*kFunction)(Int128 v, int scale)>
void each_decimal(FunctionCall& c) {
  const Vector& in = *c.in[0];
  c.rows.each([&](size_t i) {
    c.out.null[i] = in.null[i];
    if (in.null[i]) return;
    c.out.strings[i] = store_decimal(kFunction(load_decimal(in.strings[i]), in.type.scale), c.context.arena);
  });
}

enum class Rounding { half_up, truncate, floor, ceiling };

/// `v` without its last `digits` digits.
template <Rounding kHow>
Int128 without_digits(Int128 v, int64_t digits) {
  if (digits > kDecimalDigitsMax) return 0;
  Int128 unit = 1;
  for (int64_t d = 0; d < digits; ++d) unit *= 10;
  Int128 whole = v / unit, rest = v % unit;
  const Int128 far = absolute_decimal(rest, 0);
  if (kHow == Rounding::half_up && far >= unit - far) whole += rest < 0 ? -1 : 1;
  if (kHow == Rounding::floor && rest < 0) --whole;
  if (kHow == Rounding::ceiling && rest > 0) ++whole;
  return whole;
}

/// Keeps as many places behind the point as the second argument says, or none.
template <Rounding kHow>
void round_decimal(FunctionCall& c) {
  constexpr Int128 kTenthOfMost = (Int128{1} << 126) / 5;
  const Vector& in = *c.in[0];
  const int scale = c.out.type.scale;
  c.rows.each([&](size_t i) {
    c.out.null[i] = in.null[i] || (c.in.size() > 1 && c.in[1]->null[i]);
    if (c.out.null[i]) return;
    const int64_t places = c.in.size() > 1 ? std::max<int64_t>(c.in[1]->ints[i], -2 * kDecimalDigitsMax) : 0;
    Int128 v = load_decimal(in.strings[i]);
    int64_t have = in.type.scale;
    if (places < have) v = without_digits<kHow>(v, have - places), have = places;
    for (; have < scale && v != 0; ++have, v *= 10)
      if (v > kTenthOfMost || v < -kTenthOfMost) return void(c.out.null[i] = 1);
    auto fits = rescale(v, scale, c.out.type);
    c.out.null[i] = !fits;
    if (fits) c.out.strings[i] = store_decimal(*fits, c.context.arena);
  });
}

template <auto Real, auto Whole, auto Decimal>
void each_number_or_decimal(FunctionCall& call) {
  call.in[0]->type.is_decimal() ? Decimal(call) : each_number<Real, Whole>(call);
}

/// LogicalTypeMerging.findRoundDecimalType of Flink.
Type rounded_type(const CallSite& site) {
  const Type type = site.args[0]->type;
  if (!type.is_decimal()) return type;
  int64_t places = 0;
  if (site.args.size() > 1) {
    const Expr& e = *site.args[1];
    if (e.op != Op::literal || e.null) return type;
    places = e.integer;
  }
  if (places >= type.scale) return type;
  const int kept = static_cast<int>(std::max<int64_t>(places, 0));
  return {TypeKind::decimal, std::min(kDecimalDigitsMax, 1 + type.precision - type.scale + kept), kept};
}

Result<ExprPtr> bind_round(CallSite& site) {
  Type type = rounded_type(site);
  return make_call(*find_function(site.name), type, std::move(site.args));
}

Result<ExprPtr> bind_whole(CallSite& site) {
  Type type = site.args[0]->type;
  if (type.is_decimal()) type.scale = 0;
  return make_call(*find_function(site.name), type, std::move(site.args));
}

double log_of(double a, std::optional<double> b) { return b ? std::log(*b) / std::log(a) : std::log(a); }
double log2_of(double v) { return std::log(v) / std::log(2.0); }
double cot(double v) { return 1 / std::tan(v); }
double degrees(double v) { return v * (180 / std::numbers::pi); }
double radians(double v) { return v * (std::numbers::pi / 180); }
constexpr double kPi = std::numbers::pi, kE = std::numbers::e;
template <const double* kValue>
void constant(FunctionCall& c) {
  c.rows.each([&](size_t i) { c.out.null[i] = 0, c.out.reals[i] = *kValue; });
}

/// A function of the C library, which is overloaded.
template <double (*kFunction)(double)>
double of_library(double v) {
  return kFunction(v);
}

Result<ExprPtr> bind_mod(CallSite& site) {
  ExprPtr a = site.args[0], b = site.args[1];
  if (ExprPtr exact = decimal_operation(Op::mod, a, b)) return exact;
  auto common = result_type(a->type, b->type, site.dialect);
  if (!common || !common->is_numeric()) return type_mismatch(site.at, "compute MOD of", a->type, b->type);
  Type result = b->type.is_integer() && common->is_integer() ? b->type : *common;
  return make_call(Op::mod, result, {coerce(a, *common), coerce(b, *common)});
}

Function real(const char* name, void (*eval)(FunctionCall&), const char* text, FunctionExample example,
              const char* parameters = "DOUBLE") {
  return {.name = name, .parameters = parameters, .result = kDouble, .eval = eval, .text = text, .examples = {example}};
}

}  // namespace

const std::vector<Function>& math_functions() {
  static const std::vector<Function> rows = {
      {.name = "ABS",
       .parameters = "NUMBER",
       .eval = each_number_or_decimal<absolute, absolute_integer, each_decimal<absolute_decimal>>,
       .text = "Absolute value.",
       .examples = {{"ABS(-2.5)", "2.5"}}},
      {.name = "SIGN",
       .parameters = "NUMBER",
       .eval = each_number_or_decimal<sign, sign_integer, each_decimal<sign_decimal>>,
       .text = "-1, 0 or 1.",
       .examples = {{"SIGN(-7)", "-1"}}},
      {.name = "MOD",
       .parameters = "ANY, ANY",
       .bind = bind_mod,
       .text = "Remainder of a division, with the sign of the first number. The same as `%`.",
       .examples = {{"MOD(-7, 2)", "-1"}},
       .usage = "MOD(NUMBER, NUMBER)"},
      {.name = "FLOOR",
       .parameters = "NUMBER",
       .eval = each_number_or_decimal<of_library<std::floor>, same_integer, round_decimal<Rounding::floor>>,
       .bind = bind_whole,
       .text = "Rounds down to a whole number.",
       .examples = {{"FLOOR(-2.5)", "-3"}}},
      {.name = "CEIL",
       .parameters = "NUMBER",
       .eval = each_number_or_decimal<of_library<std::ceil>, same_integer, round_decimal<Rounding::ceiling>>,
       .bind = bind_whole,
       .text = "Rounds up to a whole number.",
       .examples = {{"CEIL(-2.5)", "-2"}}},
      {.name = "CEILING",
       .parameters = "NUMBER",
       .eval = each_number_or_decimal<of_library<std::ceil>, same_integer, round_decimal<Rounding::ceiling>>,
       .bind = bind_whole,
       .text = "The same as `CEIL`.",
       .examples = {{"CEILING(7)", "7"}}},
      {.name = "ROUND",
       .parameters = "NUMBER [, INTEGER]",
       .eval = each_number_or_decimal<round_real, round_integer, round_decimal<Rounding::half_up>>,
       .bind = bind_round,
       .text = "Rounds half away from zero to a number of decimal places; a negative number rounds to tens, hundreds …",
       .examples = {{"ROUND(1.005, 2)", "1.01"}, {"ROUND(1250, -2)", "1300"}}},
      {.name = "TRUNCATE",
       .parameters = "NUMBER [, INTEGER]",
       .eval = each_number_or_decimal<truncate_real, truncate_integer, round_decimal<Rounding::truncate>>,
       .bind = bind_round,
       .text = "The same, but cuts digits off.",
       .examples = {{"TRUNCATE(42.329, 2)", "42.32"}, {"TRUNCATE(42, -1)", "40"}}},
      real("SQRT", each_row<of_library<std::sqrt>>, "Square root; `NaN` of a negative number.", {"SQRT(6.25)", "2.5"}),
      {.name = "POWER",
       .parameters = "DOUBLE, DOUBLE",
       .result = kDouble,
       .eval = each_row<static_cast<double (*)(double, double)>(std::pow)>,
       .text = "The first number raised to the second.",
       .examples = {{"POWER(2, 10)", "1024.0"}}},
      real("EXP", each_row<of_library<std::exp>>, "e raised to the number.", {"EXP(0)", "1.0"}),
      real("LN", each_row<of_library<std::log>>, "Natural logarithm.", {"LN(1)", "0.0"}),
      real("LOG", each_row<log_of>,
           "Natural logarithm; of two numbers, the logarithm of the second to the base of the first.",
           {"LOG(2, 8)", "3.0"}, "DOUBLE [, DOUBLE]"),
      {.name = "LOG_NUMBER",
       .parameters = "STRING",
       .result = kDouble,
       .eval = log_numbers,
       .text = "Reads a number from a field of a log; NULL if the text is not a finite number. Not in Flink.",
       .examples = {{"LOG_NUMBER('0.25')", "0.25"}, {"LOG_NUMBER('NaN')", "NULL"}}},
      real("LOG10", each_row<of_library<std::log10>>, "Logarithm to base 10.", {"LOG10(1000)", "3.0"}),
      real("LOG2", each_row<log2_of>, "Logarithm to base 2.", {"LOG2(8)", "3.0"}),
      real("SIN", each_row<of_library<std::sin>>, "Sine.", {"SIN(0)", "0.0"}),
      real("COS", each_row<of_library<std::cos>>, "Cosine.", {"COS(0)", "1.0"}),
      real("TAN", each_row<of_library<std::tan>>, "Tangent.", {"TAN(0)", "0.0"}),
      real("COT", each_row<cot>, "Cotangent.", {"COT(0)", "Infinity"}),
      real("ASIN", each_row<of_library<std::asin>>, "Arc sine.", {"ASIN(0)", "0.0"}),
      real("ACOS", each_row<of_library<std::acos>>, "Arc cosine.", {"ACOS(1)", "0.0"}),
      real("ATAN", each_row<of_library<std::atan>>, "Arc tangent.", {"ATAN(0)", "0.0"}),
      real("ATAN2", each_row<static_cast<double (*)(double, double)>(std::atan2)>, "Arc tangent of a point (y, x).",
           {"ATAN2(0, 1)", "0.0"}, "DOUBLE, DOUBLE"),
      real("SINH", each_row<of_library<std::sinh>>, "Hyperbolic sine.", {"SINH(0)", "0.0"}),
      real("COSH", each_row<of_library<std::cosh>>, "Hyperbolic cosine.", {"COSH(0)", "1.0"}),
      real("TANH", each_row<of_library<std::tanh>>, "Hyperbolic tangent.", {"TANH(0)", "0.0"}),
      real("DEGREES", each_row<degrees>, "Radians as degrees.", {"DEGREES(PI())", "180.0"}),
      real("RADIANS", each_row<radians>, "Degrees as radians.", {"RADIANS(180)", "3.141592653589793"}),
      real("PI", constant<&kPi>, "π.", {"PI()", "3.141592653589793"}, ""),
      real("E", constant<&kE>, "Euler's number.", {"E()", "2.718281828459045"}, ""),
  };
  return rows;
}

}  // namespace weir::processor
