#pragma once
#include <string>
#include <string_view>

#include "base/util/result.h"

/// Settings that are times or sizes, as people type and read them. The name of a setting gives its unit, so this also
/// works for settings that only Kafka has. The protocol carries plain numbers.
namespace weir::config {

/// The plain number for "7d", "1GiB" or "unlimited". Plain numbers and values of other settings stay as they are.
/// Errors: invalid_config.
Result<std::string> without_unit(std::string_view name, std::string_view value);
/// The reverse, without rounding: a value that fits no unit stays as it is.
std::string with_unit(std::string_view name, std::string_view value);

}  // namespace weir::config
