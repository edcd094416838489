#include "tests/source_path.h"

namespace weir {

std::string source_path(std::string_view relative) { return std::string(WEIR_SOURCE_DIR "/").append(relative); }

}  // namespace weir
