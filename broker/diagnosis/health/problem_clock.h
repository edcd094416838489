#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/views/problems.h"
#include "base/views/views.h"

namespace weir::broker::health {

/// What a node remembers of its last diagnosis: since when it knows the problems whose facts have no time.
struct ProblemMemory {
  WallMillis time_ms = 0;
  std::map<std::string, WallMillis> since_ms;  // by kind and subject
};

/// Gives each problem without a time the earliest one that some node remembers, so all nodes come to the same. A memory
/// is void if a later one lacks the problem, or if it is a minute old. A node is never down or silent since before it
/// last came up in `events`. Returns this node's new memory. Pure.
ProblemMemory date_problems(service::DiagnosisView& diagnosis, std::vector<ProblemMemory> memories,
                            const std::vector<service::EventView>& events, WallMillis now);

}  // namespace weir::broker::health
