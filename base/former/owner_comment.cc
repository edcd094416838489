// Below level 3, a stored script or file has its owner in a comment in the last line.
#include <fmt/format.h>

#include "base/service/owner.h"

namespace weir::service {

std::optional<Owner> take_owner(std::string& text, std::string_view comment) {
  const std::string mark = fmt::format("\n{} weir owner ", comment);
  const size_t line = text.rfind('\n');
  if (line == std::string::npos || !std::string_view(text).substr(line).starts_with(mark)) return std::nullopt;
  const std::string field = text.substr(line + mark.size());
  if (field != owner_field(std::nullopt) && !field.starts_with("principal=")) return std::nullopt;
  text.resize(line);
  return owner_of_field(field);
}

}  // namespace weir::service
