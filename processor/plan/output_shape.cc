#include "processor/plan/output_shape.h"

#include <algorithm>
#include <map>
#include <utility>

namespace weir::processor {

namespace {

/// Whether this is the NULL that an INSERT puts into a column that its SELECT does not provide.
bool is_null_constant(const Expr& e) {
  if (e.op == Op::cast) return is_null_constant(*e.args[0]);
  return e.op == Op::literal && e.null;
}

bool is_any_number(Type type) { return type.is_numeric() || type.is_decimal(); }
ColumnRole role_by_type(Type type) { return is_any_number(type) ? ColumnRole::value : ColumnRole::attribute; }
bool is_window_bound(ColumnRole role) { return role >= ColumnRole::window_start && role <= ColumnRole::window_time; }

/// Whether the expression gives the time of one of its columns, unmoved.
bool keeps_time(const Expr& e) {
  if (!e.type.is_any_timestamp() || (e.op != Op::column && e.op != Op::cast && e.op != Op::coalesce)) return false;
  return std::ranges::all_of(e.args, [](const ExprPtr& arg) { return keeps_time(*arg); });
}

ColumnRole role_of(const Expr& e, const std::vector<ColumnRole>& inputs) {
  if (is_null_constant(e)) return ColumnRole::none;
  std::vector<int> reads;
  collect_columns(e, reads);
  if (reads.empty()) return role_by_type(e.type);
  auto role = ColumnRole::none;
  for (const int c : reads) role = std::max(role, inputs[static_cast<size_t>(c)]);
  return is_window_bound(role) && !keeps_time(e) ? ColumnRole::of_window : role;
}

/// Finds the roles of each node's columns, and the windows that its rows come from.
class NodeShapes {
 public:
  explicit NodeShapes(const CompiledJob& job) : job_(job) {}

  /// Looks at each node once: with views that are used twice, the paths to it can be billions.
  const OutputShape& of(int index) {
    if (!known_.contains(index)) known_.emplace(index, find(job_.nodes[static_cast<size_t>(index)]));
    return known_.at(index);
  }

 private:
  OutputShape find(const PlanNode& node) {
    OutputShape shape = of_inputs(node);
    std::vector<ColumnRole>& roles = shape.roles;
    if (const auto* scan = node.as<ScanNode>()) {
      const ExprPtr& time = job_.inputs[static_cast<size_t>(scan->input)].table.time;
      shape.has_instants = time && time->type.is_instant();
    }
    if (node.as<ClockNode>()) shape.has_instants = true;
    if (const auto* groups = node.as<WindowAggregateNode>()) add_groups(*groups, node.types.size(), shape);
    if (const auto* calc = node.as<CalcNode>(); calc && !calc->columns.empty()) {
      const std::vector<ColumnRole> inputs = std::exchange(roles, {});
      for (const ExprPtr& e : calc->columns) roles.push_back(e ? role_of(*e, inputs) : ColumnRole::none);
    }
    if (const auto* assign = node.as<WindowAssignNode>()) {
      shape.windowed = true;
      shape.window = assign->window;
      roles.insert(roles.end(), {ColumnRole::window_start, ColumnRole::window_end, ColumnRole::window_time});
    }
    if (node.as<WindowRankNode>()) roles.push_back(ColumnRole::attribute);
    if (node.as<UnnestNode>()) roles.insert(roles.end(), 3, ColumnRole::attribute);
    if (const auto* over = node.as<OverNode>()) roles.insert(roles.end(), over->aggregates.size(), ColumnRole::value);
    if (node.as<MatchNode>()) roles.clear();
    if (node.as<ScanNode>() || node.as<MatchNode>() || node.as<LookupNode>())
      while (roles.size() < node.types.size()) roles.push_back(role_by_type(node.types[roles.size()]));
    roles.resize(node.types.size());
    return shape;
  }

  /// What the node gets: the columns of all inputs, one after the other, or united by UNION ALL.
  OutputShape of_inputs(const PlanNode& node) {
    if (node.inputs.empty()) return {};
    OutputShape shape = of(node.inputs[0]);
    for (size_t i = 1; i < node.inputs.size(); ++i) {
      const OutputShape& more = of(node.inputs[i]);
      if (more.windowed) shape.window = more.window;
      shape.windowed = shape.windowed || more.windowed;
      shape.tells_end = shape.tells_end && more.tells_end;
      if (node.as<UnionNode>()) {
        for (size_t c = 0; c < std::min(shape.roles.size(), more.roles.size()); ++c)
          if (shape.roles[c] == ColumnRole::none) shape.roles[c] = more.roles[c];
      } else {
        shape.roles.insert(shape.roles.end(), more.roles.begin(), more.roles.end());
      }
    }
    const auto* rank = node.as<WindowRankNode>();
    const bool passes_on = node.as<SinkNode>() || node.as<CalcNode>() || node.as<StampNode>();
    const bool ends_windows = node.as<WindowJoinNode>() || (rank && rank->windowed);
    shape.by_window_end = shape.by_window_end && passes_on;
    shape.tells_end = ends_windows || (shape.tells_end && (passes_on || node.as<UnionNode>()));
    return shape;
  }

  static void add_groups(const WindowAggregateNode& groups, size_t columns, OutputShape& shape) {
    const WindowKind kind = groups.window.kind;
    const std::vector<ColumnRole> inputs = std::exchange(shape.roles, std::vector(columns, ColumnRole::value));
    shape.roles[kWindowStartColumn] = ColumnRole::window_start;
    shape.roles[kWindowEndColumn] = ColumnRole::window_end;
    shape.roles[kWindowTimeColumn] = ColumnRole::window_time;
    bool keeps_window = kind == WindowKind::given;
    for (size_t k = 0; k < groups.keys.size(); ++k) {
      // A GROUP BY that names only one bound of a window never closes, but its rows still belong to that window.
      const ColumnRole role = kind == WindowKind::none ? role_of(*groups.keys[k], inputs) : ColumnRole::key;
      shape.roles[kFirstKeyColumn + k] = is_window_bound(role) ? role : ColumnRole::key;
      keeps_window = keeps_window || is_window_bound(role);
    }
    if (!keeps_window) shape.window = groups.window;
    shape.windowed = true;
    shape.tells_end = kind != WindowKind::none && kind != WindowKind::rows;
    shape.by_window_end = shape.tells_end && !groups.early;
  }

  const CompiledJob& job_;
  std::map<int, OutputShape> known_;
};

}  // namespace

OutputShape shape_of(const CompiledJob& job, size_t output) {
  OutputShape shape = NodeShapes(job).of(job.outputs[output].node);
  const std::vector<TableColumn>& columns = job.outputs[output].table.columns;
  for (size_t c = 0; c < columns.size(); ++c) {
    const ColumnRole role = shape.roles[c];
    if (role == ColumnRole::key || role == ColumnRole::attribute) shape.keys.push_back(c);
    if (role == ColumnRole::value && is_any_number(columns[c].type)) shape.numbers.push_back(c);
    if (role == ColumnRole::window_start) shape.start_column = c;
    if (role == ColumnRole::window_end || (role == ColumnRole::window_time && !shape.end_column)) shape.end_column = c;
  }
  return shape;
}

int64_t window_instant(const TimeZone* zone, int64_t local_ms) {
  return zone != nullptr ? std::min(zone->to_utc(local_ms), zone->passes_at(local_ms)) : local_ms;
}

}  // namespace weir::processor
