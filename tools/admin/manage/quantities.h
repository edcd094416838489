#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text/counts.h"
#include "base/util/result.h"

/// Times, durations and sizes as people read and type them.
namespace weir::manage {

using weir::count_text;
using weir::grouped;

/// "2026-01-31 12:00:00.000", UTC.
std::string format_time(int64_t wall_ms);
/// Both read as base/text/typed_values.h does, and give milliseconds. Errors: invalid_argument.
Result<int64_t> parse_duration_ms(const std::string& text);
Result<int64_t> parse_time_ms(const std::string& text);
/// "1.5 MiB".
std::string size_text(int64_t bytes);

}  // namespace weir::manage
