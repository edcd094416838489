#pragma once
#include <string>
#include <string_view>

namespace weir::processor {

/// Turns what loggers write for JSON into JSON ('json.repair'). Only the values and names change:
/// - In a string, bytes that are not UTF-8 become U+FFFD, and control characters are escaped. \xHH is that byte, as
///   nginx means it, and the backslash of any other unknown escape stands for itself.
/// - A value without quotes that JSON does not know, such as NaN, 007 or -, becomes a string. A missing one is null.
///
/// A text whose structure is broken, such as a truncated one, stays broken. What follows the first value is kept.
std::string repaired_json(std::string_view text);

}  // namespace weir::processor
