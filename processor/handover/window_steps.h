#pragma once
#include "processor/plan/plan.h"

namespace weir::processor {

/// Whether the step holds rows until the watermark closes their window, and keeps nothing else.
inline bool closes_windows(const PlanNode& node) {
  if (const auto* groups = node.as<WindowAggregateNode>())
    return groups->window.kind != WindowKind::none && groups->window.kind != WindowKind::rows;
  const auto* rank = node.as<WindowRankNode>();
  return rank ? rank->windowed : node.as<WindowJoinNode>() != nullptr;
}

/// Whether a step of the job waits for the watermark.
inline bool follows_event_time(const CompiledJob& job) {
  for (const PlanNode& node : job.nodes) {
    const auto* first = node.as<FirstRowsNode>();
    if (closes_windows(node) || (first && first->time) || node.as<OverNode>() || node.as<MatchNode>() ||
        node.as<IntervalJoinNode>() || node.as<TemporalJoinNode>())
      return true;
  }
  return false;
}

}  // namespace weir::processor
