#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weir {

/// A time of RFC 3339, such as 2026-01-31T12:00:00.5+01:00, in milliseconds since 1970. A space may stand for the T.
/// The zone (then it is UTC), the seconds, or the whole time of day may be left out. Nullopt for anything else.
std::optional<int64_t> parse_time(std::string_view text);
/// RFC 3339 in UTC, as Go writes it: without trailing zeros.
std::string rfc3339(int64_t time_ms);

}  // namespace weir
