#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/util/result.h"

/// Text as editors and shells save it. Scripts, rules, properties and lines for a topic are all read through here.
namespace weir {

/// The lines that a LineCutter finds, of any length. The last one has an LF only if it had a line end. Bytes that are
/// no UTF-8 pass through, for check_utf8() to find.
std::string clean_text(std::string_view bytes);

/// Whether the first bytes of an input are no text that a LineCutter reads.
bool looks_binary(std::string_view head);

/// Errors: invalid_argument, whose detail reads "line 3 is not UTF-8 …" and names the next step.
Status check_utf8(std::string_view text, int64_t first_line = 1);

/// The bytes of a file, or of standard input for "-". Blocks, and reads no further than `max_bytes`. Errors: not_found
/// and invalid_argument, whose detail starts with the path.
Result<std::string> read_saved_bytes(const std::string& path, size_t max_bytes);

/// read_saved_bytes(), clean_text() and check_utf8() in one.
Result<std::string> read_saved_text(const std::string& path, size_t max_bytes);

}  // namespace weir
