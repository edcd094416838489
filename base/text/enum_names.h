#pragma once
#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>

namespace weir {

/// For an enum whose values count from 0, and have these names. False if none has the name; `out` then stays.
template <class Enum>
bool parse_enum(std::span<const std::string_view> names, std::string_view name, Enum& out) {
  const auto found = std::ranges::find(names, name);
  if (found != names.end()) out = static_cast<Enum>(found - names.begin());
  return found != names.end();
}

}  // namespace weir
