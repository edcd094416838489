#include "processor/job/search/window_trace.h"

#include <algorithm>

#include "processor/functions/user_function.h"
#include "processor/sql/syntax/parser.h"

namespace weir::processor {
namespace {

/// Adds the columns of a step that depend on the group's key alone.
void trace_keys(const CalcNode& calc, WindowTrace& trace) {
  CalcNode& step = trace.to_key.emplace_back();
  for (const ExprPtr& e : calc.columns) {
    std::vector<int> reads;
    if (e) collect_columns(*e, reads);
    const bool known = std::ranges::all_of(reads, [&](int c) { return trace.known[static_cast<size_t>(c)]; });
    step.columns.push_back(known ? e : nullptr);
  }
  trace.known.clear();
  for (const ExprPtr& e : step.columns) trace.known.push_back(e != nullptr);
}

void trace_terms(const CalcNode& calc, WindowTrace& trace) {
  std::vector<ColumnTerms> terms;
  terms.reserve(calc.columns.size());
  for (const ExprPtr& e : calc.columns) terms.push_back(e ? terms_of(*e, trace.terms) : ColumnTerms());
  trace.terms = std::move(terms);
}

/// Follows the steps from the scan to the sink. False unless they are one GROUP BY over windows in event time, with
/// nothing but expressions before it, and expressions and ranks behind it.
bool trace_steps(const std::vector<const PlanNode*>& path, WindowTrace& trace) {
  for (const PlanNode* node : path) {
    const auto* calc = node->as<CalcNode>();
    const auto* groups = node->as<WindowAggregateNode>();
    if (calc && !trace.time) {
      trace.to_window.push_back(*calc);
    } else if (groups && !trace.time && groups->time && groups->window.kind != WindowKind::rows) {
      trace.time = groups->time;
      trace.groups = groups;
      std::vector<ExprPtr>& columns = trace.to_key.emplace_back().columns;
      columns.resize(node->types.size());
      std::ranges::copy(groups->keys, columns.begin() + kFirstKeyColumn);
      for (const ExprPtr& e : columns) trace.known.push_back(e != nullptr);
      trace.terms.resize(kFirstKeyColumn + groups->keys.size());
      for (size_t a = 0; a < groups->aggregates.size(); ++a) trace.terms.push_back({{.aggregate = a}});
    } else if (calc) {
      if (calc->columns.empty()) continue;
      trace_keys(*calc, trace);
      trace_terms(*calc, trace);
    } else if (node->as<WindowRankNode>() && trace.time) {
      trace.known.push_back(false);
      trace.terms.emplace_back();
    } else if (!node->as<ScanNode>() && !node->as<SinkNode>()) {
      return false;
    }
  }
  return trace.time != nullptr;
}

}  // namespace

Result<WindowTrace> trace_window(const CompiledJob& job, const OutputPlan& output) {
  std::vector<const PlanNode*> path = {&job.nodes[static_cast<size_t>(output.node)]};
  while (!path.back()->inputs.empty()) path.push_back(&job.nodes[static_cast<size_t>(path.back()->inputs[0])]);
  std::ranges::reverse(path);
  WindowTrace trace{.input = path[0]->as<ScanNode>()->input};
  const Table& table = job.inputs[static_cast<size_t>(trace.input)].table;
  if (!table.time || !table.watermark ||
      std::ranges::any_of(path, [](const PlanNode* node) { return node->as<ClockNode>(); }))
    return Error(ErrorCode::unsupported, "window", "these windows are in processing time, which records do not hold");
  if (table.source.topics != TopicChoice::one)
    return Error(ErrorCode::unsupported, "window", "the job's table has several topics; search each of them by time");
  if (table.outside) return Error(ErrorCode::unsupported, "window", "the job's input is not a topic");
  if (table.generated) return Error(ErrorCode::unsupported, "window", "the job's input is generated, and not kept");
  const auto inserts = std::ranges::count(job.outputs, output.table.name, [](const auto& o) { return o.table.name; });
  // Each evaluation of a user's function would start a process.
  if (inserts > 1 || declares_functions(job.sql) || !trace_steps(path, trace))
    return WindowTrace{.input = trace.input, .time = table.time, .caveats = {"time_only"}};
  if (table.source.idle_timeout_ms > 0 || !is_aligned(trace.groups->window.kind)) trace.caveats = {"lateness"};
  if (table.source.startup != StartupMode::earliest || !table.source.group.empty())
    trace.caveats.emplace_back("job_start");
  return trace;
}

}  // namespace weir::processor
