#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// DATE (days since 1970) and TIME (milliseconds of the day) as text.
namespace weir::processor {

inline constexpr int64_t kDayMillis = 86'400'000;

/// The day that contains a point in time, and the time within it.
int64_t day_of(int64_t millis);
int64_t time_of_day(int64_t millis);

/// "yyyy-MM-dd"
void append_date(std::string& out, int64_t day);
/// "HH:mm:ss" and the fraction of a second without trailing zeros.
void append_time(std::string& out, int64_t millis);

/// ISO_LOCAL_DATE as JSON needs it, or "yyyy-M-d" for a literal.
std::optional<int64_t> parse_date(std::string_view text, bool lenient);
/// "HH:mm:ss[.fraction]" as JSON needs it, or "H:m:s[.fraction]" for a literal.
std::optional<int64_t> parse_time(std::string_view text, bool lenient);

/// What a cast reads: "y[-M[-d]]", up to the first blank.
std::optional<int64_t> cast_to_date(std::string_view text);
/// What a cast reads: "H[:m[:s[.fraction]]]". The fraction is rounded to milliseconds, but not into the next day.
std::optional<int64_t> cast_to_time(std::string_view text);

}  // namespace weir::processor
