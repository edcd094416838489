#include "processor/sql/diagnostic.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "processor/expr/limits.h"

namespace weir::processor {

size_t offset_of(std::string_view script, Position at) {
  size_t line = 0;
  for (int l = 1; l < at.line; ++l) line = script.find('\n', line) + 1;
  return line + static_cast<size_t>(at.column) - 1;
}

Error sql_error(Position at, std::string message) {
  return Error(ErrorCode::invalid_argument, "sql",
               std::to_string(at.line) + ":" + std::to_string(at.column) + ": " + std::move(message));
}

Error too_deep(Position at) {
  return sql_error(
      at, "the expression is more than " + std::to_string(kExprHeightMax) +
              " operations deep; halve the chain with parentheses, (… + …) + (… + …), or write many ORs as IN (…)");
}

std::string to_upper(std::string_view s) { return ascii_upper(s); }

bool equals_ignore_case(std::string_view a, std::string_view b) {
  return a.size() == b.size() && to_upper(a) == to_upper(b);
}

std::string nearest_name(std::string_view name, const std::vector<std::string>& candidates) {
  if (name.size() > 200) return {};
  std::string upper = to_upper(name);
  std::string best;
  size_t best_distance = std::max<size_t>(2, name.size() / 3) + 1;
  for (const std::string& c : candidates) {
    size_t d = edit_distance(upper, to_upper(c));
    if (d < best_distance && d < std::max(c.size(), name.size())) best = c, best_distance = d;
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

}  // namespace weir::processor
