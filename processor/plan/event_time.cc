#include "processor/plan/event_time.h"

namespace weir::processor {

const TimeZone* event_time_zone(const CompiledJob& job) {
  for (const InputPlan& input : job.inputs)
    if (input.table.time && input.table.time->type.is_instant()) return nullptr;
  return job.zone.get();
}

bool is_event_time(const CompiledJob& job, int node, const Expr& e) {
  const PlanNode& from = job.nodes[static_cast<size_t>(node)];
  if (const auto* scan = from.as<ScanNode>()) {
    const ExprPtr& time = job.inputs[static_cast<size_t>(scan->input)].table.time;
    return time && same_expr(e, *time);
  }
  if (const auto* calc = from.as<CalcNode>(); calc && !calc->columns.empty()) {
    const ExprPtr* column = e.op == Op::column ? &calc->columns[static_cast<size_t>(e.column)] : nullptr;
    return column && *column && is_event_time(job, from.inputs[0], **column);
  }
  if (const auto* assign = from.as<WindowAssignNode>()) {
    const bool window_time = e.op == Op::column && static_cast<size_t>(e.column) + 1 == from.types.size();
    return window_time || same_expr(e, *assign->time);
  }
  if (from.as<WindowAggregateNode>()) return e.op == Op::column && e.column == kWindowTimeColumn;
  if (const auto* match = from.as<MatchNode>())
    return e.op == Op::column && match->terms[static_cast<size_t>(e.column)].kind == MatchNode::Term::Kind::time;
  // These add columns behind those of their input.
  if (from.as<CalcNode>() || from.as<WindowRankNode>() || from.as<OverNode>() || from.as<FirstRowsNode>() ||
      from.as<HoldNode>() || from.as<StampNode>() || from.as<LookupNode>())
    return is_event_time(job, from.inputs[0], e);
  return false;
}

}  // namespace weir::processor
