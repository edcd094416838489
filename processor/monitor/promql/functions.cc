#include "processor/monitor/promql/functions.h"

#include <algorithm>

namespace weir::processor::promql {

namespace {

const std::vector<Function>& functions() {
  static const std::vector<Function> all = [] {
    std::vector<Function> joined = window_functions();
    std::vector<Function> more = row_functions();
    joined.insert(joined.end(), more.begin(), more.end());
    return joined;
  }();
  return all;
}

}  // namespace

const Function* find_function(std::string_view name) {
  auto found = std::find_if(functions().begin(), functions().end(), [&](const Function& f) { return f.name == name; });
  return found == functions().end() ? nullptr : &*found;
}

std::vector<std::string> function_names() {
  std::vector<std::string> names;
  for (const Function& f : functions()) names.emplace_back(f.name);
  return names;
}

}  // namespace weir::processor::promql
