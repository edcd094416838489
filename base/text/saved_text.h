#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/util/result.h"

/// Text as editors and shells save it. Scripts, rules, properties and lines for a topic are all read through here.
namespace weir {

/// Turns bytes into UTF-8 with LF, piece by piece: decodes UTF-16, drops a byte order mark at the start of a line, and
/// takes CRLF and CR for line ends. Bytes that are no UTF-8 pass through, for check_utf8() to find.
class TextDecoder {
 public:
  void feed(std::string_view bytes, std::string& out);
  /// After the last piece.
  void finish(std::string& out);

 private:
  enum class Encoding : uint8_t { unknown, utf8, utf16_le, utf16_be };

  void decode(bool at_end, std::string& out);
  void decode_utf16(bool at_end);

  Encoding encoding_ = Encoding::unknown;
  std::string bytes_, utf8_;  // what cannot be decided without the next piece
  bool after_cr_ = false, at_line_start_ = true;
};

/// All of `bytes` through a TextDecoder.
std::string clean_text(std::string_view bytes);

/// Errors: invalid_argument, whose detail reads "line 3 is not UTF-8 …" and names the next step.
Status check_utf8(std::string_view text, int64_t first_line = 1);

/// The bytes of a file, or of standard input for "-". Blocks, and reads no further than `max_bytes`. Errors: not_found
/// and invalid_argument, whose detail starts with the path.
Result<std::string> read_saved_bytes(const std::string& path, size_t max_bytes);

/// read_saved_bytes(), clean_text() and check_utf8() in one.
Result<std::string> read_saved_text(const std::string& path, size_t max_bytes);

}  // namespace weir
