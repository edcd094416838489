#include <charconv>

#include <boost/multiprecision/cpp_int.hpp>

#include "base/schema/avro_json.h"
#include "base/text/ascii.h"
#include "base/text/hex.h"
#include "base/text/time_text.h"

namespace weir::schema {
namespace {

using Unscaled = boost::multiprecision::number<boost::multiprecision::cpp_int_backend<>, boost::multiprecision::et_off>;
constexpr int64_t kSecondNanos = 1'000'000'000, kDayNanos = 86'400 * kSecondNanos;

std::optional<std::string> decimal_text(std::string_view bytes, int64_t scale) {
  bytes = without_sign_bytes(bytes);
  if (bytes.size() > kAvroDigitsMax / 2 || std::abs(scale) > kAvroDigitsMax) return std::nullopt;
  const bool negative = !bytes.empty() && (bytes[0] & 0x80);
  Unscaled magnitude;
  for (const char c : bytes) {
    magnitude <<= 8;
    magnitude += static_cast<uint8_t>(negative ? ~c : c);
  }
  if (negative) ++magnitude;
  std::string text = magnitude.str();
  if (scale < 0) text += 'e' + std::to_string(-scale);
  if (const auto digits = static_cast<size_t>(scale); scale > 0) {
    if (text.size() <= digits) text.insert(0, digits + 1 - text.size(), '0');
    text.insert(text.size() - digits, ".");
  }
  return negative ? '-' + text : text;
}

std::optional<AvroInput::Scalar> decimal_of(const AvroType& type, std::string_view text, std::string& bytes) {
  const bool minus = text.starts_with('-');
  int16_t exponent = 0;
  const size_t e = text.find_first_of("eE");
  if (e != text.npos) {
    const char* end = text.data() + text.size();
    const auto read = std::from_chars(text.data() + e + 1 + text.substr(e + 1).starts_with('+'), end, exponent);
    if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  }
  std::string digits(text.substr(0, e).substr(minus));
  int64_t scale = -exponent;
  if (const size_t dot = digits.find('.'); dot != digits.npos)
    scale += static_cast<int64_t>(digits.erase(dot, 1).size() - dot);
  if (digits.empty() || !std::all_of(digits.begin(), digits.end(), is_digit) || std::abs(scale) > kAvroDigitsMax)
    return std::nullopt;
  const bool variable = type.logical == AvroType::Logical::variable_decimal;
  for (; !variable && scale < type.scale; ++scale) digits += '0';
  for (; !variable && scale > type.scale && !digits.empty(); --scale, digits.pop_back())
    if (digits.back() != '0') return std::nullopt;
  digits.erase(0, digits.find_first_not_of('0'));
  if (std::ssize(digits) > (variable ? kAvroDigitsMax : type.precision)) return std::nullopt;
  const bool negative = minus && !digits.empty();
  Unscaled value(digits);
  if (negative) --value;
  bytes.assign(1, '\0');
  export_bits(value, std::back_inserter(bytes), 8);
  for (char& c : bytes) c = negative ? static_cast<char>(~c) : c;
  return AvroInput::Scalar{.whole = scale, .bytes = without_sign_bytes(bytes)};
}

std::optional<std::string> avro_time_text(const AvroType& type, int64_t value) {
  using enum AvroType::Logical;
  const __int128 nanos = static_cast<__int128>(value) * (type.logical == date ? kDayNanos : nanos_per_unit(type));
  const auto fraction = static_cast<int64_t>((nanos % kSecondNanos + kSecondNanos) % kSecondNanos);
  const auto seconds = static_cast<int64_t>((nanos - fraction) / kSecondNanos);
  if (seconds < -62'167'219'200 || seconds > 253'402'300'799) return std::nullopt;  // the years 0 to 9999
  if (type.logical == time && (nanos < 0 || nanos >= kDayNanos)) return std::nullopt;
  std::string text = rfc3339(seconds * 1000).substr(0, type.logical == date ? 10 : 19);
  if (fraction != 0) text += '.' + std::to_string(kSecondNanos + fraction).substr(1, static_cast<size_t>(type.scale));
  return type.logical == time ? text.substr(11) : type.logical == instant ? text + 'Z' : text;
}

std::optional<AvroInput::Scalar> avro_time_of(const AvroType& type, std::string_view text) {
  using enum AvroType::Logical;
  const auto nanos = parse_time_nanos((type.logical == time ? "1970-01-01T" : "") + std::string(text));
  const int64_t unit = type.logical == date ? kDayNanos : nanos_per_unit(type);
  const auto value = static_cast<int64_t>(nanos.value_or(0) / unit);
  if (nanos != static_cast<__int128>(value) * unit) return std::nullopt;
  return AvroInput::Scalar{value};
}

}  // namespace

std::optional<__int128> parse_time_nanos(std::string_view text) {
  const size_t dot = std::min(text.find('.'), text.size());
  size_t end = std::min(dot + 1, text.size());
  if (dot != text.size() && std::count(text.begin(), text.begin() + dot, ':') != 2) return std::nullopt;
  int64_t fraction = 0;
  for (int64_t unit = kSecondNanos; end < text.size() && is_digit(text[end]); ++end)
    fraction += (text[end] - '0') * (unit /= 10);
  const auto millis = parse_time(std::string(text.substr(0, dot)).append(text.substr(end)));
  if (!millis) return std::nullopt;
  return static_cast<__int128>(*millis) * 1'000'000 + fraction;
}

std::optional<std::string> avro_logical_text(const AvroType& type, const AvroInput::Scalar& value) {
  if (type.is_decimal()) return decimal_text(value.bytes, value.whole);
  if (type.is_integer()) return avro_time_text(type, value.whole);
  if (type.logical != AvroType::Logical::uuid) return std::string(value.bytes);
  return uuid_as_text(value.bytes).value_or(hex_text(value.bytes));
}

std::optional<AvroInput::Scalar> parse_avro_logical(const AvroType& type, std::string_view text, std::string& bytes) {
  if (type.is_decimal()) return decimal_of(type, text, bytes);
  if (type.is_integer()) return avro_time_of(type, text);
  if (type.logical != AvroType::Logical::uuid) return AvroInput::Scalar{.bytes = text};
  const auto uuid = uuid_as_bytes(text);
  if (!uuid) return std::nullopt;
  bytes = *uuid;
  return AvroInput::Scalar{.bytes = bytes};
}

}  // namespace weir::schema
