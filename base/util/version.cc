#include "base/util/version.h"

namespace weir {

const std::string_view kVersion = WEIR_VERSION;

}  // namespace weir
