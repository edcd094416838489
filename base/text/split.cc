#include "base/text/split.h"

#include <algorithm>

namespace weir {

std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    out.push_back(text.substr(0, text.find(separator)));
    text.remove_prefix(std::min(out.back().size() + 1, text.size()));
  }
  return out;
}

std::vector<std::string> split_list(std::string_view text, char separator) {
  std::vector<std::string> out;
  for (const std::string_view part : split_at(text, separator))
    if (const std::string_view item = trim_blanks(part); !item.empty()) out.emplace_back(item);
  return out;
}

}  // namespace weir
