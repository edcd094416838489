#pragma once
#include <string>
#include <string_view>

namespace weir {

/// `text` as one word of a POSIX shell, quoted if it contains a space or a special character.
std::string shell_word(std::string_view text);

}  // namespace weir
