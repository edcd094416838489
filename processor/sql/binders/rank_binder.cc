#include "processor/sql/binders/rank_binder.h"

#include <algorithm>

#include "processor/aggregates/function.h"
#include "processor/sql/binders/aggregate_binder.h"
#include "processor/sql/binders/query_binder.h"

namespace weir::processor {

using Role = Relation::Role;

namespace {

/// Whether rows are numbered as they come: ORDER BY PROCTIME().
bool is_by_clock(const ast::Over& over, const Relation& in) {
  if (over.order_by.size() != 1) return false;
  const ast::Expr& e = *over.order_by[0].expr;
  if (e.kind != ast::ExprKind::column) return is_processing_time(e);
  auto column = RelationScope(in).find(e);
  return column && (*column)->role == Role::processing_time;
}

Result<WindowRankNode> bind_rank(const ast::Expr& call, Relation& in, Scope& scope) {
  const ast::Over& over = *call.over;
  if (!call.args.empty()) return sql_error(call.at, call.text + " takes no argument");
  if (over.order_by.empty())
    return sql_error(over.at, call.text + " needs an order: OVER (PARTITION BY window_start, window_end ORDER BY …)");
  WindowRankNode node;
  node.kind = call.text == "RANK" ? RankKind::rank : call.text == "DENSE_RANK" ? RankKind::dense_rank : node.kind;
  bool start = false, end = false;
  ExprPtr of_window;  // the last one of these
  for (const ast::ExprPtr& p : over.partition_by) {
    TRY_ASSIGN(ExprPtr key, bind_expr(*p, scope));
    const Relation::Column* column = nullptr;
    for (const Relation::Column& c : in.columns)
      if (same_expr(*c.expr, *key) && c.role != Role::plain) column = &c;
    if (column && column->role == Role::window_start)
      start = true, node.window.start = key->column, of_window = key;
    else if (column && column->role == Role::window_end)
      end = true, node.window.end = key->column, of_window = key;
    else
      collect_values(key, node.partition_by);
  }
  // One end of the window alone is a value like any other.
  if (start != end) node.partition_by.push_back(of_window), start = false;
  if (!start && node.kind != RankKind::row_number)
    return sql_error(over.at,
                     call.text +
                         " needs PARTITION BY window_start, window_end, or ORDER BY the event time alone: otherwise "
                         "every record could change the numbers of the rows before it");
  node.windowed = start;
  node.over_changes = in.updating;
  if (in.updating && start) return sql_error(over.at, "the rows of this query change, which a window cannot follow");
  if (is_by_clock(over, in)) {
    node.newest_first = over.order_by[0].descending;
    return node;
  }
  for (const ast::SortKey& k : over.order_by) {
    TRY_ASSIGN(ExprPtr key, bind_expr(*k.expr, scope));
    if (key->type.kind == TypeKind::row)
      return sql_error(k.expr->at, "ORDER BY takes the fields of a ROW, not the ROW");
    // Of equal rows, Flink's deduplication keeps the last one, and its Top-N, which any further value makes it, the
    // first.
    node.newest_first = over.order_by.size() == 1 && k.descending &&
                        std::ranges::any_of(in.columns, [&](const auto& c) {
                          return c.role == Role::time && same_expr(*c.expr, *key);
                        });
    // Flink counts NULL as the lowest value.
    node.order_by.push_back({std::move(key), k.descending, k.nulls_first.value_or(!k.descending)});
  }
  return node;
}

/// Without a window, a row is identified by PARTITION BY and its number, and by what identified it before. Returns the
/// key number of the row number, or -1.
int identify_rows(const WindowRankNode& rank, Relation& in) {
  if (!in.updating) {
    for (Relation::Column& c : in.columns) c.group_key = -1;
    in.keys.clear();
  }
  in.updating = true;
  std::vector<int> key;
  for (const ExprPtr& p : rank.partition_by) {
    auto column = std::find_if(in.columns.begin(), in.columns.end(),
                               [&](const auto& c) { return same_expr(*c.expr, *p); });
    if (column == in.columns.end()) return -1;
    if (column->group_key < 0) column->group_key = in.next_key_number();
    key.push_back(column->group_key);
  }
  key.push_back(in.next_key_number());
  in.keys.push_back(key);
  return key.back();
}

Result<OverNode> bind_over_aggregate(const ast::Expr& call, Relation& in, Scope& scope) {
  const ast::Over& over = *call.over;
  if (in.updating)
    return sql_error(over.at, "the rows of this query change, which " + call.text + " with OVER cannot follow");
  if (call.filter) return sql_error(call.filter->at, "FILTER with OVER is not supported; use CASE in the argument");
  if (over.has_frame && find_aggregate(call.text)->only_over)
    return sql_error(over.at, call.text + " takes no frame (ROWS or RANGE)");
  OverNode node;
  TRY_ASSIGN(AggregateCall aggregate, bind_aggregate(call, scope));
  node.aggregates.push_back(std::move(aggregate));
  for (const ast::ExprPtr& p : over.partition_by) {
    TRY_ASSIGN(ExprPtr key, bind_expr(*p, scope));
    collect_values(key, node.partition_by);
  }
  if (over.order_by.size() == 1 && !over.order_by[0].descending) {
    TRY_ASSIGN(ExprPtr time, bind_expr(*over.order_by[0].expr, scope));
    for (const Relation::Column& c : in.columns)
      if (c.role == Role::time && same_expr(*c.expr, *time)) node.time = time;
  }
  if (!node.time)
    return sql_error(over.at,
                     call.text +
                         " with OVER needs ORDER BY and the event time, ascending: the rows come in its order; "
                         "order by the column of the WATERMARK, or by the window_time of a window's results");
  node.rows = over.rows || call.text == "ROW_NUMBER";
  if (!over.preceding) return node;
  const bool fits = over.preceding->kind == (over.rows ? ast::ExprKind::integer : ast::ExprKind::interval);
  if (!fits)
    return sql_error(over.preceding->at, over.rows ? "ROWS takes a number: ROWS BETWEEN 9 PRECEDING AND CURRENT ROW"
                                                   : "RANGE takes an interval: RANGE BETWEEN INTERVAL '1' MINUTE "
                                                     "PRECEDING AND CURRENT ROW");
  TRY_ASSIGN(ExprPtr bound, bind_expr(*over.preceding, scope));
  node.preceding = bound->integer;
  return node;
}

bool is_rank(const ast::Expr& call) {
  return call.text == "ROW_NUMBER" || call.text == "RANK" || call.text == "DENSE_RANK";
}

/// Whether the rows are numbered in the order of the event time, which needs no window.
bool is_by_time(const ast::Expr& call, const Relation& in, Scope& scope) {
  const ast::Over& over = *call.over;
  if (over.order_by.size() != 1 || over.order_by[0].descending) return false;
  auto column = [&](const ast::Expr& e, auto&& has_role) {
    auto value = bind_expr(e, scope);
    return value && std::any_of(in.columns.begin(), in.columns.end(), [&](const Relation::Column& c) {
             return has_role(c.role) && same_expr(*c.expr, **value);
           });
  };
  auto of_window = [](Role r) { return r == Role::window_start || r == Role::window_end; };
  for (const ast::ExprPtr& p : over.partition_by)
    if (column(*p, of_window)) return false;
  return column(*over.order_by[0].expr, [](Role r) { return r == Role::time; });
}

/// The value of a whole number in the script; INT64_MAX for anything else.
int64_t whole_number(const Expr& e) {
  if (e.op == Op::cast) return whole_number(*e.args[0]);
  return e.op == Op::literal && !e.null && e.type.is_integer() ? e.integer : INT64_MAX;
}

/// What a condition says about the number of a row.
struct RankLimit {
  int64_t last = INT64_MAX;  // no larger number fulfils it
  bool exact = false;        // all numbers up to that one do
};

/// Reads `n <= 2`, `n < 3`, `n = 2` and AND; with `any_form` also `2 >= n`, `n IN (1, 2)` and OR.
RankLimit rank_limit(const Expr& condition, int column, bool any_form) {
  const auto& args = condition.args;
  auto is_number = [&](const ExprPtr& e) { return e->op == Op::column && e->column == column; };
  if (condition.op == Op::and_ || (any_form && condition.op == Op::or_)) {
    int64_t last = rank_limit(*args[0], column, any_form).last;
    for (size_t a = 1; a < args.size(); ++a) {
      const int64_t next = rank_limit(*args[a], column, any_form).last;
      last = condition.op == Op::and_ ? std::min(last, next) : std::max(last, next);
    }
    return {last};
  }
  if (any_form && condition.op == Op::in && is_number(args[0])) {
    int64_t last = 0;
    for (size_t a = 1; a < args.size(); ++a) last = std::max(last, whole_number(*args[a]));
    return {last};
  }
  if (args.size() != 2) return {};
  const bool turned = any_form && is_number(args[1]);
  const int64_t bound = whole_number(*args[turned ? 0 : 1]);
  if (!is_number(args[turned ? 1 : 0]) || bound == INT64_MAX) return {};
  if (condition.op == Op::eq) return {bound, bound == 1};
  if (condition.op == (turned ? Op::ge : Op::le)) return {bound, true};
  if (condition.op == (turned ? Op::gt : Op::lt)) return {std::max<int64_t>(bound, 1) - 1, true};
  return {};
}

/// The condition without what holds anyway if the column is at most `limit`.
ExprPtr without_limit(const ExprPtr& condition, int column, int64_t limit) {
  if (condition->op == Op::and_) {
    ExprPtr rest;
    for (const ExprPtr& part : condition->args) rest = both(std::move(rest), without_limit(part, column, limit));
    return rest;
  }
  const RankLimit own = rank_limit(*condition, column, true);
  return own.exact && own.last >= limit ? nullptr : condition;
}

/// Keeps the first row of each partition, whose number is 1. It is never taken back, and its event time stays one.
void keep_first(Relation& in, std::vector<ExprPtr> partition_by, ExprPtr time, Catalog& catalog) {
  const PlanNode& node = catalog.node(in.node);
  std::vector<Type> types = node.types;
  const int number = static_cast<int>(types.size()) - 1;
  std::vector<Type> of_input(types.begin(), types.end() - 1);
  PlanNode first{node.inputs, FirstRowsNode{std::move(partition_by), std::move(time)}, std::move(of_input)};
  CalcNode with_number;
  for (int c = 0; c < number; ++c) with_number.columns.push_back(make_column(c, types[static_cast<size_t>(c)]));
  with_number.columns.push_back(make_integer(1, kBigint));
  in.filter = without_limit(in.filter, number, 1);
  in.updating = false;
  in.keys.clear();
  for (Relation::Column& c : in.columns) c.group_key = -1;
  const int rows = catalog.add(std::move(first));
  in.node = catalog.add({{rows}, std::move(with_number), std::move(types)});
}

/// ROW_NUMBER by event time waits for the watermark. If only the first rows are wanted, Flink gives them as they come,
/// and replaces them when earlier ones follow. Only a single one waits.
void number_at_once(Relation& in, Catalog& catalog) {
  const PlanNode& node = catalog.node(in.node);
  const auto* over = node.as<OverNode>();
  const int number = static_cast<int>(node.types.size()) - 1;
  if (!over || over->aggregates.empty() || over->aggregates[0].function != "ROW_NUMBER") return;
  const int64_t limit = rank_limit(*in.filter, number, false).last;
  if (limit == INT64_MAX) return;
  if (limit == 1 && !catalog.replaces_first_rows()) return keep_first(in, over->partition_by, over->time, catalog);
  WindowRankNode rank;
  rank.windowed = false;
  rank.partition_by = over->partition_by;
  rank.order_by.push_back({over->time});
  PlanNode ranked{node.inputs, {}, node.types};
  const int key_number = identify_rows(rank, in);
  for (Relation::Column& c : in.columns)
    if (c.expr->op == Op::column && c.expr->column == number) c.group_key = key_number;
  ranked.step = std::move(rank);
  in.node = catalog.add(std::move(ranked));
}

}  // namespace

Status bind_overs(const ast::Expr& e, Relation& in, RelationScope& scope, Catalog& catalog) {
  for (const ast::ExprPtr& a : e.args) TRY(bind_overs(*a, in, scope, catalog));
  if (!e.over) return {};
  materialize(in, catalog);
  std::vector<Type> types = catalog.node(in.node).types;
  PlanNode node{{in.node}, {}, {}};
  int key_number = -1;
  if (!is_rank(e) || (!in.updating && is_by_time(e, in, scope))) {
    if (!is_aggregate(e)) return sql_error(e.at, e.text + " is not a function for OVER");
    TRY_ASSIGN(OverNode over, bind_over_aggregate(e, in, scope));
    types.push_back(over.aggregates[0].type);
    node.step = std::move(over);
  } else {
    TRY_ASSIGN(WindowRankNode rank, bind_rank(e, in, scope));
    types.push_back(kBigint);
    if (!rank.windowed) key_number = identify_rows(rank, in);
    node.step = std::move(rank);
  }
  ExprPtr result = make_column(static_cast<int>(types.size()) - 1, types.back());
  node.types = std::move(types);
  in.node = catalog.add(std::move(node));
  in.columns.push_back({"", result});
  in.columns.back().group_key = key_number;
  in.windowed = true;
  in.table = -1;
  scope.add_column(e, in.columns.size() - 1);
  return {};
}

void limit_ranks(Relation& in, Catalog& catalog) {
  number_at_once(in, catalog);
  const PlanNode& node = catalog.node(in.node);
  const auto* rank = node.as<WindowRankNode>();
  if (!rank) return;
  if (!in.filter) return;
  const int column = static_cast<int>(node.types.size()) - 1;
  int64_t limit = rank_limit(*in.filter, column, false).last;
  // The other forms count only where there is no limit without them, so that the plans of stored jobs stay the same.
  if (std::min(limit, rank->limit) == INT64_MAX) limit = rank_limit(*in.filter, column, true).last;
  if (limit >= rank->limit) return;
  const bool as_they_come = !rank->windowed && rank->order_by.empty() && !rank->newest_first && !rank->over_changes;
  if (as_they_come && limit == 1) return keep_first(in, rank->partition_by, nullptr, catalog);
  PlanNode limited = node;  // another query may read all rows of this one
  auto& step = std::get<WindowRankNode>(limited.step);
  step.limit = limit;
  step.newest_first = step.newest_first && (limit == 1 || step.order_by.empty());
  if (!step.windowed) in.filter = without_limit(in.filter, column, limit);
  // The number 1 alone identifies nothing.
  const int number = in.key_number(*make_column(column, kBigint));
  for (size_t k = 0; !step.windowed && limit == 1 && k < in.keys.size(); ++k) {
    std::vector<int> key = in.keys[k];
    if (std::erase(key, number) > 0) in.keys.push_back(std::move(key));
  }
  in.node = catalog.add(std::move(limited));
}

}  // namespace weir::processor
