#pragma once
#include <string>
#include <string_view>

namespace weir {

/// Where a file of the source tree is. Only one object knows the checkout, so that ccache shares all others.
std::string source_path(std::string_view relative);

}  // namespace weir
