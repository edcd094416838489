#pragma once
#include <string>
#include <string_view>

namespace weir {

/// RFC 4648 with padding, as JSON holds BYTES.
void append_base64(std::string& out, std::string_view bytes);
std::string base64_of(std::string_view bytes);
/// False if the text is not base64. Blanks between the characters are ignored, as Jackson does.
bool decode_base64(std::string_view text, std::string& out);

}  // namespace weir
