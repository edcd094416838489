#pragma once
#include <string>

#include "base/util/result.h"

namespace weir {

/// The first line of a file with a password, token or URL, however its editor saved it (saved_text.h). Blocks. Errors:
/// not_found, whose detail continues a sentence about the file ("… is empty").
Result<std::string> read_secret_file(const std::string& path);

}  // namespace weir
