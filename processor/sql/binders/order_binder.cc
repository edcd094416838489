#include "processor/sql/binders/order_binder.h"

#include <algorithm>

#include "processor/expr/text.h"
#include "processor/plan/whole_order.h"

namespace weir::processor {

using Role = Relation::Role;

namespace {

/// Flink counts NULL as the lowest value.
WindowRankNode::SortKey sort_key(const ast::SortKey& key, ExprPtr value) {
  return {std::move(value), key.descending, key.nulls_first.value_or(!key.descending)};
}

/// Brings the rows into the order of their event times, and rows of one time into that of the other values.
Result<Relation> order_by_time(const ast::Select& select, SortValues order, Relation in, Catalog& catalog) {
  if (select.order_by[0].descending)
    return sql_error(select.order_by[0].expr->at,
                     "rows that come one by one can only be in ascending order of their time; add a LIMIT");
  OverNode sorted;
  sorted.time = order.values[0];
  sorted.partition_by.assign(order.values.begin() + 1, order.values.end());
  for (size_t k = 1; k < order.values.size(); ++k)
    sorted.then_by.push_back(sort_key(select.order_by[k], order.values[k]));
  if (std::ranges::all_of(sorted.then_by, [](const auto& key) { return !key.descending && key.nulls_first; }))
    sorted.then_by.clear();
  std::vector<Type> types = catalog.node(in.node).types;
  in.node = catalog.add({{in.node}, std::move(sorted), std::move(types)});
  in.table = -1;
  return in;
}

/// The first rows by any order, which change as records come.
Relation keep_first(const ast::Select& select, SortValues order, std::vector<ExprPtr> partition_by, Relation in,
                    Catalog& catalog) {
  WindowRankNode rank;
  rank.windowed = false;
  rank.over_changes = in.updating;
  rank.partition_by = std::move(partition_by);
  for (size_t k = 0; k < order.values.size(); ++k)
    rank.order_by.push_back(sort_key(select.order_by[k], order.values[k]));
  rank.limit = select.limit ? *select.limit + select.offset : kAllRanks;
  std::vector<Type> types = catalog.node(in.node).types;
  types.push_back(kBigint);
  const ExprPtr number = make_column(static_cast<int>(types.size()) - 1, kBigint);
  if (select.offset > 0) in.filter = make_call(Op::gt, kBoolean, {number, make_integer(select.offset, kBigint)});
  in.node = catalog.add({{in.node}, std::move(rank), std::move(types)});
  if (!in.updating) {
    in.keys.clear();
    for (Relation::Column& c : in.columns) c.group_key = -1;
  }
  in.updating = true;
  return in;
}

}  // namespace

Status add_sort_value(const ast::Expr& e, const Relation& out, const Relation& from, Scope& scope, SortValues& order) {
  ExprPtr value;
  if (e.kind == ast::ExprKind::integer) {
    const auto position = parse_int(e.text);
    if (!position || *position < 1 || *position > static_cast<int64_t>(out.columns.size()))
      return sql_error(e.at, "ORDER BY " + e.text + " is the position of a column, of which there are " +
                                 std::to_string(out.columns.size()));
    value = out.columns[static_cast<size_t>(*position) - 1].expr;
  }
  for (const Relation::Column& c : out.columns)
    if (!value && e.kind == ast::ExprKind::column && e.qualifier.empty() && c.name == e.text) value = c.expr;
  if (!value) {
    TRY_ASSIGN(value, bind_expr(e, scope));
  }
  if (value->type.kind == TypeKind::row) return sql_error(e.at, "ORDER BY takes the fields of a ROW, not the ROW");
  auto is_time = [&](const Relation::Column& c) { return c.role == Role::time && same_expr(*c.expr, *value); };
  if (order.values.empty())
    order.by_time = std::any_of(out.columns.begin(), out.columns.end(), is_time) ||
                    std::any_of(from.columns.begin(), from.columns.end(), is_time);
  order.values.push_back(std::move(value));
  return {};
}

Result<Relation> bind_order(const ast::Select& select, SortValues order, std::vector<ExprPtr> partition_by, Relation in,
                            Catalog& catalog) {
  if (select.order_by.empty() && !select.limit && select.offset == 0) return in;
  apply_filter(in, catalog);
  const bool follows_time = !in.updating && order.by_time && !select.order_by[0].descending && select.offset == 0;
  const bool sorts_at_end = !order.values.empty() && !follows_time && catalog.is_select();
  if (sorts_at_end || (select.limit && (in.updating || !order.values.empty())))
    return keep_first(select, std::move(order), std::move(partition_by), std::move(in), catalog);
  if (select.limit) {
    std::vector<Type> types = catalog.node(in.node).types;
    in.node = catalog.add(
        {{in.node}, FirstRowsNode{std::move(partition_by), nullptr, select.offset, *select.limit}, std::move(types)});
    in.table = -1;
    return in;
  }
  if (select.offset > 0) return sql_error(select.order_at, "OFFSET needs a LIMIT");
  if (in.updating || !order.by_time)
    return sql_error(
        select.order_at,
        "without a LIMIT, rows can only be ordered by their event time, since a later row could come first "
        "by any other value");
  return order_by_time(select, std::move(order), std::move(in), catalog);
}

}  // namespace weir::processor
