#pragma once
#include <string_view>

namespace weir {

/// The version in CMakeLists.txt, such as "0.2.0".
extern const std::string_view kVersion;

}  // namespace weir
