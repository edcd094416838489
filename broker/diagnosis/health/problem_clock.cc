#include "broker/diagnosis/health/problem_clock.h"

#include <algorithm>

namespace weir::broker::health {
namespace {

/// A node's outage begins after it last came up. Perhaps no other node saw the previous outage end.
WallMillis earliest_begin(const service::ProblemView& p, const std::vector<service::EventView>& events) {
  WallMillis earliest = 0;
  if (p.kind != "node_down" && p.kind != "node_silent") return earliest;
  for (const service::EventView& e : events) {
    if (e.kind == service::EventKind::node_up && e.node && std::to_string(*e.node) == p.subject) earliest = e.time_ms;
  }
  return earliest;
}

}  // namespace

ProblemMemory date_problems(service::DiagnosisView& diagnosis, std::vector<ProblemMemory> memories,
                            const std::vector<service::EventView>& events, WallMillis now) {
  constexpr int64_t kRememberedMs = 60'000;
  constexpr int64_t kSameMomentMs = 2000;  // nodes notice a problem at slightly different times
  std::ranges::sort(memories, std::greater(), &ProblemMemory::time_ms);
  ProblemMemory out{now, {}};
  for (service::ProblemView& p : diagnosis.problems) {
    if (p.since_ms) continue;
    const std::string key = p.kind + "/" + p.subject;
    const WallMillis earliest = earliest_begin(p, events);
    WallMillis since = now, void_before = now - kRememberedMs;
    for (const ProblemMemory& memory : memories) {
      if (memory.time_ms < void_before) break;
      const auto known = memory.since_ms.find(key);
      if (known == memory.since_ms.end())
        void_before = std::max(void_before, memory.time_ms - kSameMomentMs);
      else if (known->second >= earliest)
        since = std::min(since, known->second);
    }
    p.since_ms = out.since_ms[key] = since;
  }
  return out;
}

}  // namespace weir::broker::health
