#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace weir {

enum class Encoding : uint8_t { utf8, utf16_le, utf16_be, utf32_le, utf32_be };

inline constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
/// So many bytes hold any byte order mark.
inline constexpr size_t kMarkBytes = 4;

/// The encoding that the byte order mark at the start names. Without a mark, it is UTF-8.
Encoding marked_encoding(std::string_view head);
inline bool is_utf16(Encoding encoding) { return encoding == Encoding::utf16_le || encoding == Encoding::utf16_be; }

/// Appends the text as UTF-8, without its byte order mark. Bytes in UTF-8 are not checked. In the other encodings,
/// `spoiled` stands for each character that is broken or cut off.
void append_as_utf8(std::string& out, std::string_view bytes, Encoding encoding, char spoiled = '\xFF');

}  // namespace weir
