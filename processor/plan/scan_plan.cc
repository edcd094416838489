#include "processor/plan/scan_plan.h"

#include <algorithm>
#include <string_view>

#include <xxhash.h>

#include "base/util/version.h"
#include "processor/aggregates/kernel.h"
#include "processor/expr/function.h"
#include "processor/functions/user_function.h"
#include "processor/plan/explain.h"

namespace weir::processor {

namespace {

bool calls(std::string_view function, const std::vector<ExprPtr>& exprs) {
  return std::any_of(exprs.begin(), exprs.end(), [&](const ExprPtr& e) {
    return e && ((e->op == Op::call && e->function->name == function) || calls(function, e->args));
  });
}

/// CURRENT_WATERMARK depends on the records before those that are scanned together.
bool reads_watermark(const std::vector<ExprPtr>& exprs) { return calls("CURRENT_WATERMARK", exprs); }

/// What a calculation or a GROUP BY evaluates for each row.
std::vector<ExprPtr> expressions(const PlanNode& node) {
  if (const auto* calc = node.as<CalcNode>()) {
    std::vector<ExprPtr> out = calc->columns;
    out.push_back(calc->where);
    return out;
  }
  const auto& windows = *node.as<WindowAggregateNode>();
  std::vector<ExprPtr> out = windows.keys;
  out.push_back(windows.time);
  for (const AggregateCall& a : windows.aggregates) out.insert(out.end(), {a.argument, a.filter});
  return out;
}

/// The node that takes all rows of `node`; -1: there is none.
int only_reader(const CompiledJob& job, int node) {
  int reader = -1;
  for (size_t n = 0; n < job.nodes.size(); ++n) {
    for (int from : job.nodes[n].inputs) {
      if (from != node) continue;
      if (reader >= 0) return -1;
      reader = static_cast<int>(n);
    }
  }
  return reader;
}

/// Whether groups of some of the rows can be merged later, with the same result to the last bit.
bool can_be_merged(const WindowAggregateNode& node) {
  if (!is_aligned(node.window.kind)) return false;
  return std::all_of(node.aggregates.begin(), node.aggregates.end(),
                     [](const AggregateCall& a) { return a.distinct || a.kernel->order == RowOrder::none; });
}

/// See ScanPlan.
std::vector<int> to_windows(const CompiledJob& job, int scan) {
  std::vector<int> out;
  for (int n = only_reader(job, scan); n >= 0; n = only_reader(job, n)) {
    out.push_back(n);
    const PlanNode& node = job.nodes[static_cast<size_t>(n)];
    const auto* windows = node.as<WindowAggregateNode>();
    if (!(windows ? can_be_merged(*windows) : node.as<CalcNode>() != nullptr)) break;
    if (reads_watermark(expressions(node))) break;
    if (windows) return out;
  }
  return {};
}

/// The filter that takes all rows of the scan; -1: there is none.
int only_filter(const CompiledJob& job, int scan) {
  const int reader = only_reader(job, scan);
  const auto* calc = reader < 0 ? nullptr : job.nodes[static_cast<size_t>(reader)].as<CalcNode>();
  return calc && calc->where && !reads_watermark({calc->where}) ? reader : -1;
}

/// By column of its input: what the filter's node reads besides its WHERE.
std::vector<bool> read_behind(const PlanNode& filter, size_t columns) {
  const auto& calc = *filter.as<CalcNode>();
  if (calc.columns.empty()) return filter.needed;
  std::vector<int> read;
  for (const ExprPtr& c : calc.columns)
    if (c) collect_columns(*c, read);
  std::vector<bool> out(columns);
  for (int c : read) out[static_cast<size_t>(c)] = true;
  return out;
}

}  // namespace

std::optional<ScanPlan> scan_plan(const CompiledJob& job, size_t input) {
  const InputPlan& in = job.inputs[input];
  if (in.table.gives_changes() || in.table.source.delay_ms > 0 || in.table.source.max_wait_ms > 0 ||
      in.table.source.late_max_ms > 0 || in.table.source.holds_backlog || !in.unreadable_topic.empty() ||
      !in.late_topic.empty() || in.table.continues_lines())
    return std::nullopt;
  for (size_t n = 0; n < job.nodes.size(); ++n) {
    const auto* scan = job.nodes[n].as<ScanNode>();
    if (!scan || scan->input != static_cast<int>(input)) continue;
    const std::vector<Type>& types = job.nodes[n].types;
    ScanPlan out;
    out.table_columns = types.size();
    out.filter = only_filter(job, static_cast<int>(n));
    out.to_windows = to_windows(job, static_cast<int>(n));
    out.calls_user_functions = std::ranges::any_of(out.to_windows, [&](int step) {
      return calls(kUserFunctionName, expressions(job.nodes[static_cast<size_t>(step)]));
    });
    const std::vector<bool> needed = out.filter < 0
                                         ? job.nodes[n].needed
                                         : read_behind(job.nodes[static_cast<size_t>(out.filter)], types.size());
    for (size_t c = 0; c < needed.size(); ++c) {
      if (!needed[c]) continue;
      if (types[c].is_collection() || types[c].kind == TypeKind::null) return std::nullopt;
      out.columns.push_back(static_cast<int>(c));
      out.types.push_back(types[c]);
    }
    return out;
  }
  return std::nullopt;
}

uint64_t scan_fingerprint(const CompiledJob& job) {
  const std::string text = std::string(kVersion) + '\0' + job.sql + '\0' + plan_text(explain(job));
  return XXH3_64bits(text.data(), text.size());
}

}  // namespace weir::processor
