#include "processor/monitor/alert/sources.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace weir::processor::alert {

std::vector<std::string_view> split_sources(std::string_view sources) {
  std::vector<std::string_view> out;
  while (!sources.empty()) {
    out.push_back(sources.substr(0, sources.find(',')));
    sources.remove_prefix(std::min(out.back().size() + 1, sources.size()));
  }
  return out;
}

std::string united_sources(std::string_view a, std::string_view b) {
  if (b.empty() || a == b) return std::string(a);
  std::set<std::string_view> all;
  for (const std::string_view sources : {a, b})
    for (const std::string_view name : split_sources(sources)) all.insert(name);
  return fmt::format("{}", fmt::join(all, ","));
}

}  // namespace weir::processor::alert
