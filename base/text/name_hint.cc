#include "base/text/name_hint.h"

#include <algorithm>

#include "base/text/ascii.h"

namespace weir {

std::string nearest_name(std::string_view name, const std::vector<std::string>& candidates) {
  if (name.size() > 200) return {};
  std::string upper = ascii_upper(name);
  std::string best;
  size_t best_distance = std::max<size_t>(2, name.size() / 3) + 1;
  for (const std::string& c : candidates) {
    size_t d = edit_distance(upper, ascii_upper(c));
    if (d < best_distance && d < std::max(c.size(), name.size())) {
      best = c;
      best_distance = d;
    }
  }
  return best;
}

std::string name_hint(std::string_view name, const std::vector<std::string>& candidates) {
  std::string near = nearest_name(name, candidates);
  if (!near.empty()) return "; did you mean `" + near + "`?";
  if (candidates.empty() || candidates.size() > 12) return {};
  std::string out = "; known are ";
  for (size_t i = 0; i < candidates.size(); ++i) out += (i ? ", `" : "`") + candidates[i] + "`";
  return out;
}

}  // namespace weir
