#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace weir::config {

/// Values by wire name, as text.
using Values = std::map<std::string, std::string>;
/// Lines for the log about settings that are accepted, but do not do quite what they say.
using Warnings = std::vector<std::string>;

/// Largest properties file, and largest file that a placeholder refers to.
inline constexpr size_t kFileBytesMax = 4 << 20;

/// Parses a Java properties file, however it was saved (saved_text.h): comments, '=', ':' or whitespace as separator,
/// escapes, continued lines. The last value of a key wins. A line that is not UTF-8 is read as Latin-1, as Kafka reads
/// it, with a warning. Errors: invalid_config, with the line, if a key is not text.
Result<Values> parse_properties(std::string_view bytes, Warnings* warnings = nullptr);

/// The same without decoding \uXXXX and Latin-1. Releases 0.1.0 and 0.1.1 named their log directories that way.
Result<Values> parse_undecoded_properties(std::string_view bytes);

}  // namespace weir::config
