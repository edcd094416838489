#pragma once
#include <string>
#include <string_view>

namespace weir {

/// `text` with \xHH for each byte that is not UTF-8, or belongs to a control character that a terminal would obey.
/// `kept` lists the control characters that stay, such as "\n".
std::string printable(std::string_view text, std::string_view kept = {});

}  // namespace weir
