#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/text/split.h"
#include "processor/expr/type.h"

/// Numbers and times as text, in the forms of Java and Flink.
namespace weir::processor {

/// Double.toString: the shortest digits that read back the same, "100.0", "1.0E-4", "4.611686018427388E18".
void append_double(std::string& out, double v);
/// Float.toString.
void append_float(std::string& out, float v);
void append_int(std::string& out, int64_t v);

/// "yyyy-MM-dd HH:mm:ss" and the fraction of a second without trailing zeros, or exactly `fixed_digits` of it (-1: as
/// needed).
void append_timestamp(std::string& out, int64_t millis, char separator = ' ', int fixed_digits = -1);
/// The same into memory with room for kTimestampBytesMax. Returns the end of the text.
char* put_timestamp(char* out, int64_t millis, char separator, int fixed_digits = -1);
inline constexpr size_t kTimestampBytesMax = 32;
/// Milliseconds cut (towards the past) to `precision` digits of a second.
int64_t truncate_millis(int64_t millis, int precision);

/// Long.parseLong: digits with an optional sign, nothing else; nullopt when out of range.
std::optional<int64_t> parse_int(std::string_view text);
/// Double.parseDouble without hexadecimal numbers.
std::optional<double> parse_double(std::string_view text);
/// Java's cast of a double to long: truncated and saturated; NaN gives 0.
int64_t saturating_int(double v, int64_t low = INT64_MIN, int64_t high = INT64_MAX);
/// The order of Double.compare: -0.0 comes before 0.0, and NaN last.
bool sorts_before(double a, double b);

/// A JSON string with its quotes, escaped as Jackson does: quotes, backslashes and control characters only.
void append_json_string(std::string& out, std::string_view s);

}  // namespace weir::processor
