#pragma once
#include <string>

namespace weir {

/// The same JSON value, with \uXXXX for the characters that JSON need not escape but a terminal would obey: DEL, the C1
/// controls and those that reorder text.
std::string printable_json(std::string json);

}  // namespace weir
