#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace weir {

/// Length of the UTF-8 character at the start of `text`, 0 if there is none (RFC 3629 §4: no overlong form, no
/// surrogate, at most U+10FFFF).
size_t utf8_length(std::string_view text);
/// Position of the first byte that is no part of a UTF-8 character, or npos.
size_t find_invalid_utf8(std::string_view text);
void append_utf8(std::string& out, uint32_t code_point);

}  // namespace weir
