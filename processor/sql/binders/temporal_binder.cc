#include "processor/sql/binders/temporal_binder.h"

#include <algorithm>
#include <utility>

#include "processor/sql/binders/join_conditions.h"
#include "processor/sql/binders/lookup_binder.h"
#include "processor/sql/binders/query_binder.h"

namespace weir::processor {

using Role = Relation::Role;

namespace {

/// Lets `r` have the records that make versions of its rows instead of the present rows; its columns stay the same.
/// Sets the columns that identify a row. Errors: the rows have no versions.
Status read_versions(const ast::Join& join, Relation& r, std::vector<bool>& is_key, Catalog& catalog) {
  const ast::Expr& at = *join.with->as_of;
  const PlanNode& node = catalog.node(r.node);
  if (node.as<StampNode>() || (node.as<CalcNode>() && catalog.node(node.inputs[0]).as<StampNode>()))
    return sql_error(at.at,
                     "the versions cannot have a column that is computed from the clock or by chance, such as NOW(); "
                     "compute it after the join");
  std::vector<ExprPtr> key;
  if (const auto* latest = node.as<LatestNode>()) {
    for (int c : latest->key) key.push_back(make_column(c, node.types[static_cast<size_t>(c)]));
  } else if (const auto* rank = node.as<WindowRankNode>(); rank && !rank->windowed && rank->limit == 1) {
    // A view that keeps the last record of each key: ROW_NUMBER() OVER (PARTITION BY key ORDER BY et DESC) = 1
    const bool last = rank->newest_first && rank->order_by.size() == 1 && !rank->over_changes;
    if (last) {
      key = rank->partition_by;
      const int number = static_cast<int>(node.types.size()) - 1;
      for (Relation::Column& c : r.columns)
        if (c.expr->op == Op::column && c.expr->column == number) c.expr = make_integer(1, kBigint);
    }
  }
  if (key.empty() || r.filter)
    return sql_error(at.at,
                     "only a table with versions can be joined as of a time: one with 'connector' = "
                     "'upsert-kafka', or a view with ROW_NUMBER() OVER (PARTITION BY key ORDER BY et DESC) = 1");
  if (!r.with(Role::time))
    return sql_error(at.at, "the versions need an event time: add WATERMARK FOR … to the table that is joined");
  r.node = node.inputs[0];
  for (const Relation::Column& c : r.columns)
    is_key.push_back(std::any_of(key.begin(), key.end(), [&](const ExprPtr& k) { return same_expr(*c.expr, *k); }));
  if (std::count(is_key.begin(), is_key.end(), true) < static_cast<int64_t>(key.size()))
    return sql_error(at.at, "the versions need their whole key: SELECT it in the view that is joined");
  return {};
}

/// Takes the conditions `column = column` out of ON, and returns the rest; null if there is none.
Result<ExprPtr> bind_on(const ast::Join& join, JoinConditions& binder, RelationScope& scope) {
  std::vector<const ast::Expr*> on;
  if (join.on) conjuncts(*join.on, on);
  ExprPtr rest;
  for (const ast::Expr* part : on) {
    TRY_ASSIGN(ExprPtr condition, bind_condition(*part, scope, "ON"));
    rest = both(rest, binder.take(condition));
  }
  return rest;
}

}  // namespace

Result<Relation> bind_temporal_join(const ast::Join& join, const ast::Expr* where, Relation left, Relation right,
                                    Catalog& catalog) {
  const ast::Expr& as_of = *join.with->as_of;
  if (join.kind != ast::JoinKind::inner && join.kind != ast::JoinKind::left)
    return sql_error(join.at, "a join with FOR SYSTEM_TIME AS OF is INNER or LEFT");
  const Relation::Column* time = nullptr;
  if (as_of.kind == ast::ExprKind::column) {
    TRY_ASSIGN(time, RelationScope(left).find(as_of));
  }
  if (time ? time->role == Role::processing_time : is_processing_time(as_of))
    return bind_lookup_join(join, where, std::move(left), right, catalog);
  if (right.table >= 0 && catalog.table(right.table).has_connector("jdbc"))
    return sql_error(as_of.at, "a database has only its present rows; join it as of a column such as pt AS PROCTIME()");
  if (left.updating) return sql_error(join.at, "the rows on the left of FOR SYSTEM_TIME AS OF must not change");
  if (!time || time->role != Role::time)
    return sql_error(as_of.at, "FOR SYSTEM_TIME AS OF takes the event time of the table on the left (WATERMARK FOR …)");
  const size_t time_column = static_cast<size_t>(time - left.columns.data());
  std::vector<bool> is_key;
  TRY(read_versions(join, right, is_key, catalog));
  TRY_ASSIGN(const CommonColumns common, common_columns(join, left, right));
  if (where) push_down(*where, left, right);
  materialize(left, catalog);
  materialize(right, catalog);
  const size_t left_columns = catalog.node(left.node).types.size();
  const std::vector<Relation::Column> versions = right.columns;
  std::vector<Type> types;
  Relation out = side_by_side(left, right, types, catalog);
  const Relation plain = without_roles(out);
  JoinConditions binder(plain, left_columns);
  RelationScope scope(plain);
  TRY_ASSIGN(ExprPtr rest, bind_on(join, binder, scope));
  for (auto [l, r] : common)
    binder.take(equality(out.columns[l].expr, out.columns[left.columns.size() + r].expr, out.dialect));

  TemporalJoinNode step{static_cast<JoinKind>(join.kind), left_columns, {}, {}};
  step.time[0] = out.columns[time_column].expr;
  for (size_t c = 0; c < is_key.size(); ++c) {
    const ExprPtr& column = versions[c].expr;
    if (!step.time[1] && versions[c].role == Role::time) step.time[1] = column;
    if (!is_key[c]) continue;
    size_t k = 0;
    while (k < binder.keys[1].size() && !same_expr(*binder.keys[1][k], *column)) ++k;
    if (k == binder.keys[1].size())
      return sql_error(join.on ? join.on->at : join.at,
                       "FOR SYSTEM_TIME AS OF needs the whole key of the versions in "
                       "ON: `" +
                           versions[c].name + "` is missing");
    step.keys[0].push_back(binder.keys[0][k]);
    step.keys[1].push_back(column);
    binder.keys[0].erase(binder.keys[0].begin() + static_cast<ptrdiff_t>(k));
    binder.keys[1].erase(binder.keys[1].begin() + static_cast<ptrdiff_t>(k));
  }
  // Other columns are compared with those of the version that was found.
  for (size_t k = 0; k < binder.keys[0].size(); ++k)
    rest = both(rest,
                equality(binder.keys[0][k], shifted(binder.keys[1][k], static_cast<int>(left_columns)), out.dialect));
  if (join.kind == ast::JoinKind::inner) out.filter = std::exchange(rest, nullptr);
  for (size_t c = 0; c < out.columns.size(); ++c) {
    Relation::Column& column = out.columns[c];
    column.group_key = -1;
    if (rest && c >= left.columns.size()) column.expr = null_unless(rest, column.expr);
    if (column.role != Role::processing_time && (c >= left.columns.size() || column.role != Role::time))
      column.role = Role::plain;
  }
  merge_common_columns(join.kind, common, left.columns.size(), out);
  out.windowed = true;
  PlanNode node{{left.node, right.node}, std::move(step), std::move(types)};
  out.node = catalog.add(std::move(node));
  return out;
}

}  // namespace weir::processor
