#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/util/result.h"

/// The one parser of the times and numbers that people and scripts type. It refuses an empty text, and a number whose
/// unit is in doubt. Errors: invalid_argument, with a whole sentence as the detail.
namespace weir::typed {

/// "42", "+42", "-42" or "0x2a". Leading zeros change nothing. `T` is int64_t or uint64_t.
template <class T = int64_t>
std::optional<T> whole_number(std::string_view text);
/// A finite number, such as "0.25" or "1e3".
std::optional<double> real_number(std::string_view text);

/// What a duration without a unit counts.
enum class BareDuration : uint8_t { seconds, refused };
/// "250ms", "90s" or "1h30m", in milliseconds.
Result<int64_t> duration_ms(std::string_view text, BareDuration bare = BareDuration::seconds);

/// A smaller number of milliseconds since 1970 is before 1973, so it may well count something else.
inline constexpr int64_t kUsualTimeMsMin = 100'000'000'000;
/// "2026-01-31", "2026-01-31T12:00:00Z", "now", a time before `now_ms` ("5m", "-5m" or "5m ago"), or milliseconds since
/// 1970. It refuses a number that looks like seconds, a finer unit or a date, and never gives a negative time.
Result<int64_t> moment_ms(std::string_view text, int64_t now_ms);

}  // namespace weir::typed
