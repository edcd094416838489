#include "processor/monitor/alert/sources.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/split.h"

namespace weir::processor::alert {

std::string united_sources(std::string_view a, std::string_view b) {
  if (b.empty() || a == b) return std::string(a);
  std::set<std::string_view> all;
  for (const std::string_view sources : {a, b})
    for (const std::string_view name : split_at(sources, ',')) all.insert(name);
  return fmt::format("{}", fmt::join(all, ","));
}

}  // namespace weir::processor::alert
