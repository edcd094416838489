#include "base/text/printable_json.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/characters.h"
#include "base/text/printable.h"

namespace weir {

std::string printable_json(std::string json) {
  const auto may_begin_control = [](char c) { return c == '\x7F' || c == '\xC2' || c == '\xD8' || c == '\xE2'; };
  if (std::ranges::none_of(json, may_begin_control)) return json;
  std::string out;
  for (std::string_view rest = json; !rest.empty();) {
    const size_t length = utf8_length(rest);
    std::string_view one = rest.substr(0, std::max<size_t>(length, 1));
    rest.remove_prefix(one.size());
    if (length > 0 && may_begin_control(one[0]) && printable(one) != one)
      out += fmt::format("\\u{:04x}", take_character(one));
    else
      out += one;
  }
  return out;
}

}  // namespace weir
