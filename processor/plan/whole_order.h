#pragma once
#include <algorithm>
#include <cstdint>

#include "processor/plan/plan.h"

/// ORDER BY without a LIMIT is a ranking that keeps all rows. Only a SELECT whose tables end may run it.
namespace weir::processor {

/// As WindowRankNode::limit, where INT64_MAX means that no limit has been found.
inline constexpr int64_t kAllRanks = INT64_MAX - 1;

inline bool sorts_all_rows(const CompiledJob& query) {
  return std::ranges::any_of(query.nodes, [](const PlanNode& node) {
    const auto* rank = node.as<WindowRankNode>();
    return rank && rank->limit == kAllRanks;
  });
}

}  // namespace weir::processor
