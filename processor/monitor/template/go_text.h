#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Characters and quoted strings, as Go's packages unicode and strconv treat them.
namespace weir::processor::tmpl {

/// Takes the first character off a text that is not empty. A byte that is not UTF-8 counts as U+FFFD.
uint32_t take_rune(std::string_view& text);
/// Appends U+FFFD for a number that is not a character.
void append_rune(std::string& out, int64_t rune);
/// The longest start of `text` within `bytes_max`, with U+FFFD for each byte that is not UTF-8.
std::string whole_characters(std::string_view text, size_t bytes_max);

bool is_letter_or_digit(uint32_t rune);
bool is_white_space(uint32_t rune);
bool is_printable(uint32_t rune);

/// `"a\n"`. With `ascii`, other characters are written as escapes, too.
std::string go_quote(std::string_view text, char quote = '"', bool ascii = false);
/// Resolves the escapes between the quotes. Nullopt for a line break or an unknown escape, unless `lenient`: then the
/// backslash is dropped.
std::optional<std::string> go_unquote(std::string_view quoted, bool lenient);
/// As a value in a URL's query: a space becomes `+`.
std::string query_escaped(std::string_view text);

}  // namespace weir::processor::tmpl
