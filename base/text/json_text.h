#pragma once
#include <string>
#include <string_view>

namespace weir {

/// Appends `text` escaped for a JSON string (RFC 8259 §7), without the quotes. Escapes quotes, backslashes and control
/// characters; invalid UTF-8 becomes U+FFFD, so that the result is always valid JSON. (Sinks escape their rows like
/// Jackson instead: processor/expr/text.h.)
void append_json_escaped(std::string& out, std::string_view text);
/// The same with quotes.
std::string json_text(std::string_view text);

}  // namespace weir
