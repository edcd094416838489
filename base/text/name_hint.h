#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace weir {

/// The candidate nearest to `name` by edit distance (case ignored), or "" if none is close enough to be meant.
std::string nearest_name(std::string_view name, const std::vector<std::string>& candidates);

/// "; did you mean `x`?" for the nearest candidate, else "; known are a, b, c" when there are few, else "".
std::string name_hint(std::string_view name, const std::vector<std::string>& candidates);

}  // namespace weir
