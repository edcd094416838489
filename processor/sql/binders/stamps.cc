#include "processor/sql/binders/stamps.h"

#include <algorithm>

#include "processor/functions/stamped.h"
#include "processor/plan/journaled_steps.h"
#include "processor/plan/prune.h"
#include "processor/plan/step_expressions.h"
#include "processor/sql/binders/join_conditions.h"

namespace weir::processor {

namespace {

bool any_unstamped(const std::vector<ExprPtr*>& expressions) {
  return std::ranges::any_of(expressions, [](ExprPtr* e) { return unstamped_call(*e).has_value(); });
}

/// A stamp behind the node `input`, which the expressions then read.
PlanNode stamp_for(const std::vector<ExprPtr*>& expressions, int input, std::vector<Type> types) {
  std::vector<std::pair<int, int>> calls;
  for (ExprPtr* e : expressions) *e = with_stamp(*e, static_cast<int>(types.size()), calls);
  types.insert(types.end(), std::begin(kStampTypes), std::end(kStampTypes));
  return {{input}, StampNode{}, std::move(types)};
}

Status check_stamp_places(const CompiledJob& job, const PlanNode& node) {
  const auto refuse = [](const ExprPtr& e, const char* where) -> Status {
    const auto at = unstamped_call(e);
    return at ? sql_error(*at, std::string("the clock and random numbers cannot be used in ") + where) : Status();
  };
  if (const auto* scan = node.as<ScanNode>()) {
    const Table& table = job.inputs[static_cast<size_t>(scan->input)].table;
    for (const ExprPtr& e : {table.time, table.watermark})
      TRY(refuse(e,
                 "an event time or its WATERMARK; declare the column as TIMESTAMP_LTZ(3) METADATA FROM 'timestamp', or "
                 "as PROCTIME() without a WATERMARK"));
  }
  if (const auto* join = node.as<TableJoinNode>())
    TRY(refuse(join->condition, "a condition on both sides of this join; select the value in a subquery of one side"));
  if (const auto* match = node.as<MatchNode>()) {
    constexpr const char* kInPattern = "this part of MATCH_RECOGNIZE; select the value in a view before it";
    for (const MatchNode::Step& step : match->steps) TRY(refuse(step.condition, kInPattern));
    for (const MatchNode::Term& term : match->terms) TRY(refuse(term.aggregate.argument, kInPattern));
  }
  return {};
}

/// Adds the node to `plan` with the stamps that it needs. The last node added has the columns that it had.
void add_with_stamps(PlanNode node, std::vector<PlanNode>& plan) {
  const auto last = [&] { return static_cast<int>(plan.size()) - 1; };
  auto* calc = std::get_if<CalcNode>(&node.step);
  const bool passes_columns = calc ? calc->columns.empty() : !node.as<WindowAggregateNode>() && !node.as<MatchNode>();
  const std::vector<Type> types = node.types;
  CalcNode as_before;
  size_t end = 0;  // The inputs so far have this many columns.
  for (size_t port = 0; port < node.inputs.size(); ++port) {
    const std::vector<Type>& given = plan[static_cast<size_t>(node.inputs[port])].types;
    end += given.size();
    std::vector<ExprPtr*> expressions = step_expressions(node, port);
    if (auto* lookup = std::get_if<LookupNode>(&node.step)) expressions.push_back(&lookup->condition);
    if (!any_unstamped(expressions)) continue;
    if (passes_columns) {
      const auto make_room = [&](ExprPtr& e) { e = e ? shifted(e, kStampColumns, static_cast<int>(end)) : e; };
      for (size_t c = as_before.columns.size(); c < types.size(); ++c)
        as_before.columns.push_back(make_column(static_cast<int>(c), types[c]));
      std::ranges::for_each(as_before.columns, make_room);
      const auto widen = [&](auto& step) {
        if constexpr (requires { step.left_columns; }) step.left_columns += port == 0 ? kStampColumns : 0;
        if constexpr (requires { step.condition; }) make_room(step.condition);
      };
      std::visit(widen, node.step);
      node.types.insert(node.types.begin() + static_cast<ptrdiff_t>(end), std::begin(kStampTypes),
                        std::end(kStampTypes));
      end += kStampColumns;
    }
    plan.push_back(stamp_for(expressions, node.inputs[port], given));
    node.inputs[port] = last();
  }
  plan.push_back(std::move(node));
  if (!as_before.columns.empty()) plan.push_back({{last()}, std::move(as_before), types});
}

}  // namespace

void stamp_rows(Relation& rows, Catalog& catalog, std::span<ExprPtr> more) {
  // The WHERE of the query around has yet to find ROW_NUMBER as the last step. That query adds the stamp.
  const auto* rank = catalog.node(rows.node).as<WindowRankNode>();
  const auto* over = catalog.node(rows.node).as<OverNode>();
  if (!rows.filter && ((rank && rank->limit == INT64_MAX) ||
                       (over && !over->aggregates.empty() && over->aggregates[0].function == "ROW_NUMBER")))
    return;
  std::vector<ExprPtr*> expressions{&rows.filter};
  for (Relation::Column& c : rows.columns) expressions.push_back(&c.expr);
  for (ExprPtr& e : more) expressions.push_back(&e);
  if (!any_unstamped(expressions)) return;
  // A filter before the stamp can run in the scan, but gaps between the numbers of rows would lengthen the journal.
  if (!unstamped_call(rows.filter) && std::ranges::none_of(expressions, [](ExprPtr* e) { return draws_unstamped(*e); }))
    apply_filter(rows, catalog);
  rows.node = catalog.add(stamp_for(expressions, rows.node, catalog.node(rows.node).types));
}

Status finish_stamps(CompiledJob& job) {
  for (const PlanNode& node : job.nodes) TRY(check_stamp_places(job, node));
  std::vector<int> moved_to;
  for (PlanNode& node : std::exchange(job.nodes, {})) {
    for (int& input : node.inputs) input = moved_to[static_cast<size_t>(input)];
    add_with_stamps(std::move(node), job.nodes);
    moved_to.push_back(static_cast<int>(job.nodes.size()) - 1);
  }
  for (OutputPlan& output : job.outputs) output.node = moved_to[static_cast<size_t>(output.node)];
  if (job.nodes.size() > moved_to.size()) prune(job);
  plan_journal(job);
  return {};
}

}  // namespace weir::processor
