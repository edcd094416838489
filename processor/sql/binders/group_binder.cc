#include "processor/sql/binders/group_binder.h"

#include <algorithm>
#include <functional>

#include "processor/aggregates/function.h"
#include "processor/aggregates/kernel.h"
#include "processor/plan/same.h"
#include "processor/sql/binders/aggregate_binder.h"
#include "processor/sql/binders/expr_binder.h"
#include "processor/sql/binders/order_binder.h"
#include "processor/sql/binders/subquery_binder.h"
#include "processor/sql/binders/window_binder.h"
#include "processor/typing/coercion.h"

namespace weir::processor {

using ast::ExprKind;
using Role = Relation::Role;

namespace {

using GroupingSet = std::vector<size_t>;
constexpr size_t kGroupingSetsMax = 64;

/// GROUP BY as written: its expressions, and the sets of them to group by, each for itself.
struct GroupBy {
  const ast::Expr* window = nullptr;  // TUMBLE(time, size), HOP(…) or SESSION(…) among them
  std::vector<const ast::Expr*> columns;
  std::vector<GroupingSet> sets{1};
  size_t of_subquery = 0;  // the last columns are values that the query around this one compares
};

Error too_many_sets(Position at) {
  return sql_error(at, "more than " + std::to_string(kGroupingSetsMax) + " grouping sets");
}

bool is_group_window(const ast::Expr& e) {
  return e.kind == ExprKind::call && (e.text == "TUMBLE" || e.text == "HOP" || e.text == "SESSION");
}

/// Whether two expressions are written alike.
bool same_text(const ast::Expr& a, const ast::Expr& b) {
  return a.kind == b.kind && a.text == b.text && a.qualifier == b.qualifier && a.number == b.number &&
         std::equal(a.args.begin(), a.args.end(), b.args.begin(), b.args.end(),
                    [](const ast::ExprPtr& x, const ast::ExprPtr& y) { return same_text(*x, *y); });
}

/// The sets that an element of GROUP BY stands for. The parser makes calls of ROLLUP, CUBE, GROUPING SETS and lists.
Result<std::vector<GroupingSet>> sets_of(const ast::Expr& e, std::vector<const ast::Expr*>& columns) {
  const bool call = e.kind == ExprKind::call, rollup = call && e.text == "ROLLUP", cube = call && e.text == "CUBE";
  const bool list = call && e.text.empty(), sets = call && e.text == "GROUPING SETS";
  std::vector<GroupingSet> out;
  if (!rollup && !cube && !list && !sets) {
    columns.push_back(&e);
    out.push_back({columns.size() - 1});
    return out;
  }
  std::vector<GroupingSet> parts;
  for (const ast::ExprPtr& a : e.args) {
    TRY_ASSIGN(std::vector<GroupingSet> more, sets_of(*a, columns));
    parts.insert(parts.end(), more.begin(), more.end());
    if (parts.size() > kGroupingSetsMax) return too_many_sets(e.at);
  }
  if (sets && parts.empty()) return sql_error(e.at, "GROUPING SETS takes at least one set; () is that of all rows");
  if (sets) return parts;
  if (cube && (parts.size() == kGroupingSetsMax || size_t{1} << parts.size() > kGroupingSetsMax))
    return too_many_sets(e.at);
  // ROLLUP drops columns from the end, CUBE every combination of them, and a list none.
  const size_t count = list ? 1 : rollup ? parts.size() + 1 : size_t{1} << parts.size();
  for (size_t n = count; n-- > 0;) {
    GroupingSet& set = out.emplace_back();
    for (size_t p = 0; p < parts.size(); ++p) {
      const bool kept = list || (rollup ? p < n : (n >> (parts.size() - 1 - p) & 1) != 0);
      if (kept) set.insert(set.end(), parts[p].begin(), parts[p].end());
    }
  }
  return out;
}

/// Several elements that stand for sets are multiplied: ROLLUP(a), b gives (a, b) and (b).
Result<GroupBy> read_group_by(const ast::Select& select) {
  GroupBy out;
  for (const ast::ExprPtr& g : select.group_by) {
    TRY_ASSIGN(std::vector<GroupingSet> element, sets_of(*g, out.columns));
    std::vector<GroupingSet> product;
    for (const GroupingSet& a : out.sets) {
      for (const GroupingSet& b : element) {
        product.push_back(a);
        product.back().insert(product.back().end(), b.begin(), b.end());
      }
    }
    out.sets = std::move(product);
    if (out.sets.size() > kGroupingSetsMax) return too_many_sets(g->at);
  }
  for (const ast::Expr* e : out.columns)
    if (!out.window && is_group_window(*e)) out.window = e;
  return out;
}

/// What GROUP BY names.
struct GroupingKeys {
  /// One of its expressions: a column of the window, or the keys that it consists of.
  struct Part {
    bool window_start = false, window_end = false;
    std::vector<size_t> keys;
  };
  const ast::Expr* window = nullptr;  // GroupBy::window
  std::vector<ExprPtr> keys;          // of all grouping sets
  std::vector<Part> parts;

  size_t index_of(const Expr& e) const {
    size_t k = 0;
    while (k < keys.size() && !same_expr(e, *keys[k])) ++k;
    return k;
  }
};

/// From here on, the columns of groups are subqueries, until add_subqueries().
constexpr int kFirstSubquery = 1 << 20;

struct GroupSubquery {
  const ast::Expr* expr;
  ExprPtr left{};  // of IN, over the columns of the groups
};

/// Resolves names after GROUP BY: window columns, grouping keys and aggregates. Collects the aggregates and subqueries.
class GroupedScope : public Scope {
 public:
  /// `out` has the keys of one grouping set, `all` those of all of them.
  GroupedScope(const Relation& r, const GroupingKeys& all, WindowAggregateNode& out, Type time_type, Catalog* catalog)
      : relation_(r), before_(r), all_(all), out_(out), time_type_(time_type), catalog_(catalog) {}
  const std::vector<GroupSubquery>& subqueries() const { return subqueries_; }
  Dialect dialect() const override { return relation_.dialect; }

  Result<ExprPtr> resolve(const ast::Expr& e) override {
    if (e.over)
      return sql_error(e.over->at,
                       "OVER beside GROUP BY is not supported; group in a subquery, and use OVER in the query around "
                       "it: SELECT …, f(…) OVER (…) FROM (SELECT … GROUP BY …)");
    if (e.kind == ExprKind::in && e.args[1]->kind == ExprKind::subquery) return in_subquery(e);
    if (e.kind == ExprKind::subquery && catalog_) return subquery(e, {&e});
    if (is_aggregate(e)) return aggregate(e);
    if (e.kind == ExprKind::call && (e.text == "GROUPING" || e.text == "GROUPING_ID")) return grouping_id(e);
    if (ExprPtr window = window_column(e))
      return window->column == kWindowTimeColumn ? window : coerce(std::move(window), kTimestamp3);
    bool leaf = e.kind != ExprKind::column && e.kind != ExprKind::call && e.args.empty();
    if (leaf) return ExprPtr{};
    Result<ExprPtr> whole = bind_expr(e, before_);
    if (whole)
      if (ExprPtr key = key_column(*whole)) return key;
    if (e.kind != ExprKind::column) return ExprPtr{};
    if (!whole) return whole.error();
    return sql_error(e.at, "column `" + e.text + "` is neither in GROUP BY nor inside an aggregate");
  }
  /// The key that an expression is, by number; -1 if it is none.
  int key_of(const ast::Expr& e) {
    Result<ExprPtr> whole = bind_expr(e, before_);
    const size_t k = whole ? all_.index_of(**whole) : all_.keys.size();
    return k < all_.keys.size() ? static_cast<int>(k) : -1;
  }
  /// The start, end or time of the window; null for any other expression.
  ExprPtr window_column(const ast::Expr& e) const {
    if (out_.window.kind == WindowKind::none) return {};
    const Role role = all_.window ? role_in_group_window(e) : role_in_window(e);
    const Type bound = out_.window.kind == WindowKind::rows ? time_type_ : kTimestamp3;
    if (role == Role::window_start) return make_column(kWindowStartColumn, bound);
    if (role == Role::window_end) return make_column(kWindowEndColumn, bound);
    return role == Role::time ? make_column(kWindowTimeColumn, time_type_) : ExprPtr{};
  }

 private:
  /// What window_start, window_end and window_time stand for, or the columns of rows that carry their window.
  Role role_in_window(const ast::Expr& e) const {
    if (e.kind != ExprKind::column) return Role::plain;
    if (out_.window.kind == WindowKind::given) {
      auto column = before_.find(e);
      return column ? (*column)->role : Role::plain;
    }
    return e.text == "window_start"  ? Role::window_start
           : e.text == "window_end"  ? Role::window_end
           : e.text == "window_time" ? Role::time
                                     : Role::plain;
  }

  /// What TUMBLE_START(…) and the like stand for, with the arguments of the window in GROUP BY.
  Role role_in_group_window(const ast::Expr& e) const {
    const ast::Expr& window = *all_.window;
    const bool same = e.kind == ExprKind::call && e.text.starts_with(window.text + "_") &&
                      std::equal(e.args.begin(), e.args.end(), window.args.begin(), window.args.end(),
                                 [](const ast::ExprPtr& x, const ast::ExprPtr& y) { return same_text(*x, *y); });
    if (!same) return Role::plain;
    const std::string part = e.text.substr(window.text.size() + 1);
    return part == "START"                           ? Role::window_start
           : part == "END"                           ? Role::window_end
           : part == "ROWTIME" || part == "PROCTIME" ? Role::time
                                                     : Role::plain;
  }

  Result<ExprPtr> in_subquery(const ast::Expr& e) {
    const ast::Expr& left = *e.args[0];
    if (!catalog_ || has_subquery(left) || (left.kind == ExprKind::call && left.text == "ROW"))
      return sql_error(e.at,
                       "beside GROUP BY, IN (SELECT …) compares one value; put this in a query around the groups");
    TRY_ASSIGN(ExprPtr value, bind_expr(left, *this));
    return subquery(*e.args[1], {&e, std::move(value)});
  }

  Result<ExprPtr> subquery(const ast::Expr& e, GroupSubquery use) {
    Correlation correlation(relation_);
    TRY_ASSIGN(const Relation rows, bind_select(*e.select, *catalog_, &correlation));
    if (!correlation.keys.empty() || !correlation.others.empty())
      return sql_error(e.at, "a subquery beside GROUP BY cannot name its columns; put it in a query around the groups");
    const Type type = e.text.empty() && !use.left ? rows.columns[0].expr->type : kBoolean;
    subqueries_.push_back(std::move(use));
    return make_column(kFirstSubquery + static_cast<int>(subqueries_.size()) - 1, type);
  }

  Result<ExprPtr> aggregate(const ast::Expr& e) {
    TRY_ASSIGN(AggregateCall call, bind_aggregate(e, before_));
    if (relation_.updating && !follow_changes(call))
      return sql_error(e.at, e.text + " depends on the order of the rows, and those of this query come and go");
    return add(std::move(call));
  }

  /// A number with a bit for each argument, the first one highest: 1 if this grouping set lacks the key.
  Result<ExprPtr> grouping_id(const ast::Expr& e) const {
    if (e.args.empty() || (e.text == "GROUPING" && e.args.size() > 1))
      return sql_error(e.at, e.text + (e.args.empty() ? " takes a column of GROUP BY"
                                                      : " takes one column; GROUPING_ID takes several"));
    int64_t bits = 0;
    for (const ast::ExprPtr& a : e.args) {
      RelationScope before(relation_);
      TRY_ASSIGN(ExprPtr key, bind_expr(*a, before));
      if (all_.index_of(*key) == all_.keys.size()) return sql_error(a->at, e.text + " takes columns of GROUP BY");
      bits = bits << 1 | (key_column(key)->op == Op::column ? 0 : 1);
    }
    return make_integer(bits, kBigint);
  }

  /// The grouping keys that an expression over the rows consists of; null if it is none.
  ExprPtr key_column(const ExprPtr& e) const {
    for (size_t k = 0; k < out_.keys.size(); ++k)
      if (same_expr(*e, *out_.keys[k])) return make_column_of(*e, kFirstKeyColumn + static_cast<int>(k));
    if (all_.index_of(*e) < all_.keys.size()) return make_null(e->type);
    if (e->op != Op::row) return {};
    std::vector<ExprPtr> parts;
    for (const ExprPtr& part : e->args) {
      parts.push_back(key_column(part));
      if (!parts.back()) return {};
    }
    return make_row(parts[0], e->names, {parts.begin() + 1, parts.end()});
  }

  Result<ExprPtr> add(AggregateCall call) {
    size_t i = 0;
    while (i < out_.aggregates.size() && !same(out_.aggregates[i], call)) ++i;
    const int column = kFirstKeyColumn + static_cast<int>(out_.keys.size() + i);
    ExprPtr result = call.argument && call.argument->type == call.type ? make_column_of(*call.argument, column)
                                                                       : make_column(column, call.type);
    if (i == out_.aggregates.size()) out_.aggregates.push_back(std::move(call));
    return result;
  }

  const Relation& relation_;
  RelationScope before_;  // of its rows
  const GroupingKeys& all_;
  WindowAggregateNode& out_;
  Type time_type_;
  Catalog* catalog_;  // null: there are no subqueries
  std::vector<GroupSubquery> subqueries_;
};

/// Joins groups with the values of the subqueries that stand beside them.
Status add_subqueries(const std::vector<GroupSubquery>& subqueries, Relation& out, SortValues* order,
                      Catalog& catalog) {
  if (subqueries.empty()) return {};
  Relation groups(catalog.dialect());
  groups.node = out.node;
  groups.updating = out.updating;
  for (Type type : catalog.node(out.node).types)
    groups.columns.push_back({"", make_column(static_cast<int>(groups.columns.size()), type)});
  RelationScope scope(groups);
  for (const GroupSubquery& s : subqueries) {
    if (!s.left) continue;
    scope.add_column(*s.expr->args[0], groups.columns.size());
    groups.columns.push_back({"", s.left});
  }
  for (const GroupSubquery& s : subqueries) TRY(bind_subqueries(*s.expr, groups, scope, catalog));
  std::function<ExprPtr(const ExprPtr&)> moved = [&](const ExprPtr& e) -> ExprPtr {
    if (!e) return e;
    if (e->op == Op::column && e->column >= kFirstSubquery)
      return scope.resolve(*subqueries[static_cast<size_t>(e->column - kFirstSubquery)].expr).value();
    auto copy = std::make_shared<Expr>(*e);
    if (e->op == Op::column) copy->column = groups.columns[static_cast<size_t>(e->column)].expr->column;
    for (ExprPtr& a : copy->args) a = moved(a);
    return copy;
  };
  for (Relation::Column& c : out.columns) c.expr = moved(c.expr);
  out.filter = moved(out.filter);
  for (size_t v = 0; order && v < order->values.size(); ++v) order->values[v] = moved(order->values[v]);
  out.node = groups.node;
  out.updating = groups.updating;
  return {};
}

/// An expression over the columns of a group, for a group without rows. Null if it has subqueries.
ExprPtr of_no_rows(const ExprPtr& e, const WindowAggregateNode& node) {
  if (e->op == Op::column) {
    if (e->column >= kFirstSubquery) return nullptr;
    const int aggregate = e->column - kFirstKeyColumn - static_cast<int>(node.keys.size());
    const std::string function = aggregate < 0 ? "" : node.aggregates[static_cast<size_t>(aggregate)].function;
    return function == "COUNT" || function == "APPROX_COUNT_DISTINCT" ? make_integer(0, kBigint) : make_null(e->type);
  }
  auto out = std::make_shared<Expr>(*e);
  for (ExprPtr& a : out->args)
    if (a = of_no_rows(a, node); !a) return nullptr;
  return out;
}

/// An error if GROUP BY or HAVING uses a name that only this SELECT gives.
Status check_names(const ast::Expr& e, const ast::Select& select, const Relation& in, const std::string& clause) {
  for (const ast::ExprPtr& a : e.args) TRY(check_names(*a, select, in, clause));
  if (e.kind != ExprKind::column || !e.qualifier.empty() || e.text.starts_with("window_")) return {};
  for (const Relation::Column& c : in.columns)
    if (c.name == e.text) return {};
  for (const ast::SelectItem& item : select.items)
    if (item.alias && item.alias->text == e.text)
      return sql_error(e.at, "`" + e.text + "` is a name that this SELECT gives; repeat its expression in " + clause);
  return {};
}

/// Binds the expressions of GROUP BY.
Result<GroupingKeys> bind_keys(const ast::Select& select, const GroupBy& group_by, RelationScope& before,
                               const WindowAggregateNode& node) {
  GroupingKeys out;
  out.window = group_by.window;
  WindowAggregateNode windows = node;  // a scope needs one to find the columns of the window
  const GroupedScope after(before.relation(), out, windows, kTimestamp3, nullptr);
  for (const ast::Expr* g : group_by.columns) {
    GroupingKeys::Part& part = out.parts.emplace_back();
    if (g == out.window) {
      part.window_start = part.window_end = true;
      continue;
    }
    if (ExprPtr window = after.window_column(*g)) {
      part.window_start = window->column == kWindowStartColumn;
      part.window_end = window->column == kWindowEndColumn;
      continue;
    }
    if (is_aggregate(*g)) return sql_error(g->at, "an aggregate in GROUP BY");
    TRY(check_names(*g, select, before.relation(), "GROUP BY"));
    TRY_ASSIGN(ExprPtr key, bind_expr(*g, before));
    if (g->kind == ExprKind::integer && out.parts.size() + group_by.of_subquery <= group_by.columns.size())
      return sql_error(g->at, "GROUP BY takes columns, not positions");
    std::vector<ExprPtr> values;
    collect_values(key, values);
    for (ExprPtr& v : values) {
      part.keys.push_back(out.index_of(*v));
      if (part.keys.back() == out.keys.size()) out.keys.push_back(std::move(v));
    }
  }
  return out;
}

/// Sets the keys of one grouping set, which must have the start and the end of the window.
Status choose_keys(const ast::Select& select, const GroupingKeys& all, const GroupingSet& set,
                   WindowAggregateNode& out) {
  bool has_start = false, has_end = false;
  std::vector<bool> chosen(all.keys.size());
  for (size_t p : set) {
    const GroupingKeys::Part& part = all.parts[p];
    has_start = has_start || part.window_start;
    has_end = has_end || part.window_end;
    for (size_t k : part.keys) chosen[k] = true;
  }
  for (size_t k = 0; k < chosen.size(); ++k)
    if (chosen[k]) out.keys.push_back(all.keys[k]);
  if ((has_start && has_end) || out.window.kind == WindowKind::none) return {};
  return sql_error(
      select.grouped ? select.group_at : select.at,
      std::string("expected GROUP BY window_start, window_end") + (has_start ? "; `window_end` is missing"
                                                                   : has_end ? "; `window_start` is missing"
                                                                             : ""));
}

std::vector<Type> types_of(const WindowAggregateNode& node, Type time_type) {
  const Type bound = node.window.kind == WindowKind::rows ? time_type : kTimestamp3;
  std::vector<Type> types{bound, bound, time_type};
  for (const ExprPtr& k : node.keys) types.push_back(k->type);
  for (const AggregateCall& a : node.aggregates) types.push_back(a.type);
  return types;
}

/// Whether GROUP BY names the start and the end of the window that the rows carry.
bool groups_by_window(const GroupBy& group_by, const Relation& in) {
  RelationScope scope(in);
  bool start = false, end = false;
  for (const ast::Expr* g : group_by.columns) {
    if (g->kind != ExprKind::column) continue;
    auto column = scope.find(*g);
    start = start || (column && (*column)->role == Role::window_start);
    end = end || (column && (*column)->role == Role::window_end);
  }
  return start && end;
}

/// The rows to group by TUMBLE(time, size), HOP(…) or SESSION(…).
Result<Relation> group_window_source(const ast::Select& select, const ast::Expr& window, Catalog& catalog,
                                     WindowAggregateNode& node, Type& time_type) {
  TRY_ASSIGN(Relation in, bind_from(select.from, select.where.get(), catalog));
  TRY_ASSIGN(node.window, bind_group_window(window));
  const ast::Expr& time = *window.args[0];
  const Relation::Column clock{"PROCTIME()", {}, Role::processing_time};
  const Relation::Column* column = &clock;
  if (!is_processing_time(time)) {
    if (time.kind != ExprKind::column)
      return sql_error(time.at, window.text + " in GROUP BY takes a column with the time of the rows");
    TRY_ASSIGN(column, RelationScope(in).find(time));
  }
  TRY(check_time({column->name, time.at}, column, in, catalog));
  node.time_name = column->name;
  node.time = window_time(*column, in, catalog);
  time_type = {node.time->type.kind, 3};
  return in;
}

/// Whether GROUP BY names only the start or the end of the window that TUMBLE(…) and the like in FROM give.
bool names_one_end(const GroupBy& group_by) {
  auto has = [&](const char* name) {
    return std::any_of(group_by.columns.begin(), group_by.columns.end(),
                       [&](const ast::Expr* e) { return e->kind == ExprKind::column && e->text == name; });
  };
  return has("window_start") != has("window_end");
}

/// Whether the rows come straight from TUMBLE(…) or the like, so that their windows still close.
bool has_assigned_windows(int node, const Catalog& catalog) {
  while (catalog.node(node).as<CalcNode>()) node = catalog.node(node).inputs[0];
  return catalog.node(node).as<WindowAssignNode>() != nullptr;
}

/// Whether WHERE, an aggregate or an expression in GROUP BY reads a column that the window function in FROM adds to
/// the rows of `table`. If the table has such a name itself, the name means the table's column there.
bool reads_window_of_rows(const ast::Select& select, const GroupBy& group_by, const Relation& table) {
  if (std::ranges::any_of(table.columns, is_window_column, &Relation::Column::name)) return false;
  const std::function<bool(const ast::Expr*, bool)> reads = [&](const ast::Expr* e, bool of_rows) {
    if (!e) return false;
    if (e->kind == ExprKind::column)
      return of_rows && is_window_column(e->text) && (e->qualifier.empty() || e->qualifier == select.from.alias);
    of_rows = of_rows || is_aggregate(*e);
    return reads(e->filter.get(), of_rows) ||
           std::ranges::any_of(e->args, [&](const ast::ExprPtr& a) { return reads(a.get(), of_rows); });
  };
  return reads(select.where.get(), true) || reads(select.having.get(), false) ||
         std::ranges::any_of(select.items, [&](const auto& item) { return reads(item.expr.get(), false); }) ||
         std::ranges::any_of(select.order_by, [&](const auto& key) { return reads(key.expr.get(), false); }) ||
         std::ranges::any_of(group_by.columns,
                             [&](const ast::Expr* e) { return reads(e, e->kind != ExprKind::column); });
}

/// Groups rows by the windows that they carry, if GROUP BY names them, and otherwise without windows.
Relation by_given_windows(Relation in, const GroupBy& group_by, Catalog& catalog, WindowAggregateNode& node) {
  if ((in.updating && !has_assigned_windows(in.node, catalog)) || !groups_by_window(group_by, in)) {
    node.window.kind = WindowKind::none;
    return in;
  }
  materialize(in, catalog);
  node.window.kind = WindowKind::given;
  node.given = {in.with(Role::window_start)->expr->column, in.with(Role::window_end)->expr->column};
  return in;
}

/// The rows to group, and in `node` the windows to group them by.
Result<Relation> grouped_source(const ast::Select& select, const GroupBy& group_by, Catalog& catalog,
                                WindowAggregateNode& node, Type& time_type) {
  const ast::From& from = select.from;
  if (group_by.window) return group_window_source(select, *group_by.window, catalog, node, time_type);
  // One end alone is a value like any other, and its groups never close.
  const bool given = from.window && assigns_windows(*from.window) && names_one_end(group_by);
  if (!from.window || !from.joins.empty() || given) {
    TRY_ASSIGN(Relation in, bind_from(from, select.where.get(), catalog));
    return by_given_windows(std::move(in), group_by, catalog, node);
  }
  const ast::WindowCall& w = *from.window;
  TRY_ASSIGN(Relation in, catalog.relation(w.table));
  if (assigns_windows(w) && reads_window_of_rows(select, group_by, in)) {
    TRY_ASSIGN(in, assign_windows(w, std::move(in), catalog));
    for (Relation::Column& c : in.columns) c.table = from.alias;
    time_type = in.columns.back().expr->type;
    return by_given_windows(std::move(in), group_by, catalog, node);
  }
  for (Relation::Column& c : in.columns) c.table = from.alias;
  TRY_ASSIGN(node.window, bind_window(w));
  TRY_ASSIGN(const Relation::Column* time, time_column(w.time_column, in, catalog));
  if (node.window.kind == WindowKind::rows && in.updating)
    return sql_error(w.time_column.at,
                     "the rows of this table change, which " + w.function.text + " cannot count; use TUMBLE or HOP");
  if (node.window.kind == WindowKind::rows && time->role == Role::processing_time)
    return sql_error(w.time_column.at,
                     w.function.text + " counts rows in the order of an event time, not as they come");
  node.time_name = time->name;
  node.time = window_time(*time, in, catalog);
  time_type = {node.time->type.kind, 3};
  RelationScope columns(in);
  for (const ast::Name& n : w.partition_by) {
    ast::Expr column;
    column.kind = ExprKind::column, column.at = n.at, column.text = n.text;
    TRY_ASSIGN(ExprPtr key, bind_expr(column, columns));
    collect_values(key, node.partition_by);
  }
  return in;
}

/// Lets the groups know when their last row was taken back.
void count_rows(WindowAggregateNode& node) {
  AggregateCall count;
  count.kernel = &kCountKernel;
  count.type = kBigint;
  node.aggregates.push_back(std::move(count));
  node.over_changes = true;
}

/// Brings the rows into the order of their event times, and numbers them in each partition.
void number_rows(Relation& in, WindowAggregateNode& node, Catalog& catalog) {
  AggregateCall number;
  number.function = "ROW_NUMBER";
  number.kernel = &kCountKernel;
  number.type = kBigint;
  OverNode over;
  over.time = node.time, over.partition_by = node.partition_by, over.rows = true;
  over.aggregates.push_back(std::move(number));
  std::vector<Type> types = catalog.node(in.node).types;
  types.push_back(kBigint);
  node.row_number = make_column(static_cast<int>(types.size()) - 1, kBigint);
  in.node = catalog.add({{in.node}, std::move(over), std::move(types)});
}

/// The rows of one grouping set. `node` has its keys.
Result<Relation> bind_groups(const Selecting& q, const Relation& in, const GroupingKeys& all, WindowAggregateNode node,
                             Type time_type) {
  const ast::Select& select = q.select;
  Catalog& catalog = q.catalog;
  GroupedScope after(in, all, node, time_type, &catalog);
  Relation out(in.dialect);
  out.updating = node.window.kind == WindowKind::none;
  out.windowed = !out.updating;
  if (out.updating) out.keys = {first_keys(all.keys.size())};
  for (const ast::SelectItem& item : select.items) {
    if (!item.expr) return sql_error(item.at, "SELECT * is not possible with GROUP BY; name the columns");
    Relation::Column c;
    TRY_ASSIGN(c.expr, bind_expr(*item.expr, after));
    c.name = column_name(item, out.columns.size());
    c.at = item.expr->at;
    if (c.expr->op == Op::column) {
      // Windows of a number of rows have nothing in common, even if they begin and end at the same time.
      const bool common = node.window.kind != WindowKind::rows;
      if (common && c.expr->column == kWindowStartColumn) c.role = Role::window_start;
      if (common && c.expr->column == kWindowEndColumn) c.role = Role::window_end;
      if (c.expr->column == kWindowTimeColumn)
        c.role = lives_by_clock(catalog, in.node) ? Role::processing_time : Role::time;
    }
    if (out.updating) c.group_key = after.key_of(*item.expr);
    c.hidden = item.hidden;
    out.columns.push_back(std::move(c));
  }
  if (q.order)
    for (const ast::SortKey& key : select.order_by)
      TRY(add_sort_value(*key.expr, out, Relation(out.dialect), after, *q.order));
  if (q.correlation) {
    q.correlation->selected = out.columns.size();
    q.correlation->always_has_row = !select.grouped && !select.having && select.limit != 0 && select.offset == 0;
    q.correlation->of_no_rows = of_no_rows(out.columns[0].expr, node);
    for (const ast::Expr* key : q.correlation->keys) {
      Relation::Column c{"", {}};
      TRY_ASSIGN(c.expr, bind_expr(*key, after));
      c.group_key = after.key_of(*key);
      out.columns.push_back(std::move(c));
    }
  }
  if (select.having) {
    TRY(check_names(*select.having, select, in, "HAVING"));
    TRY_ASSIGN(out.filter, bind_condition(*select.having, after, "HAVING"));
  }
  if (in.updating) count_rows(node);
  std::vector<Type> types = types_of(node, time_type);
  const ExprPtr rows = make_column(static_cast<int>(types.size()) - 1, kBigint);
  out.node = catalog.add({{in.node}, std::move(node), types});
  if (in.updating && out.windowed) {  // a group may have lost all its rows
    CalcNode not_empty{make_call(Op::ne, kBoolean, {rows, make_integer(0, kBigint)}), {}};
    out.node = catalog.add({{out.node}, std::move(not_empty), std::move(types)});
  }
  TRY(add_subqueries(after.subqueries(), out, q.order, catalog));
  return out;
}

/// Groups a subquery by the values that the query around it compares, too.
Status group_by_outer(const Correlation& correlation, GroupBy& group_by) {
  if (!correlation.others.empty())
    return sql_error(correlation.others[0]->at,
                     "a subquery with an aggregate compares columns with the query around it by `=`");
  for (const ast::Expr* key : correlation.keys) {
    for (GroupingSet& set : group_by.sets) set.push_back(group_by.columns.size());
    group_by.columns.push_back(key);
    ++group_by.of_subquery;
  }
  return {};
}

/// SELECT DISTINCT without a window: a group for each row, which stays as long as there is such a row.
Relation distinct_rows_of_all(Relation in, Catalog& catalog) {
  WindowAggregateNode node;
  node.window.kind = WindowKind::none;
  Relation out = in;
  int first = kFirstKeyColumn;
  for (size_t c = 0; c < out.columns.size(); ++c) {
    collect_values(out.columns[c].expr, node.keys);
    out.columns[c].expr = over_columns(out.columns[c].expr, first);
    out.columns[c].role = Role::plain;
    out.columns[c].group_key = static_cast<int>(c);
  }
  if (in.updating) count_rows(node);
  out.updating = true;
  out.keys = {first_keys(out.columns.size())};
  std::vector<Type> types = types_of(node, kTimestamp3);
  out.node = catalog.add({{in.node}, std::move(node), std::move(types)});
  return out;
}

bool has_aggregate(const ast::Expr& e) {
  return (is_aggregate(e) && !e.over) ||
         std::any_of(e.args.begin(), e.args.end(), [](const ast::ExprPtr& a) { return has_aggregate(*a); });
}

}  // namespace

bool has_groups(const ast::Select& select) {
  return select.grouped || (select.having && has_aggregate(*select.having)) ||
         std::any_of(select.items.begin(), select.items.end(),
                     [](const ast::SelectItem& item) { return item.expr && has_aggregate(*item.expr); });
}

Result<Relation> bind_aggregation(Selecting q) {
  const ast::Select& select = q.select;
  Catalog& catalog = q.catalog;
  WindowAggregateNode node;
  Type time_type = kTimestamp3;
  TRY_ASSIGN(GroupBy group_by, read_group_by(select));
  TRY_ASSIGN(Relation in, grouped_source(select, group_by, catalog, node, time_type));
  if (select.where) {
    if (node.window.kind != WindowKind::none && has_subquery(*select.where))
      return sql_error(select.where->at,
                       "a join takes the rows out of the order that a window needs: a subquery in WHERE cannot stand "
                       "beside GROUP BY with a window");
    TRY(bind_where(*select.where, in, q.correlation, catalog));
  }
  if (q.correlation) TRY(group_by_outer(*q.correlation, group_by));
  RelationScope before(in);
  TRY_ASSIGN(GroupingKeys all, bind_keys(select, group_by, before, node));
  apply_filter(in, catalog);
  if (node.window.kind != WindowKind::none) hold_changes(in, catalog);
  if (node.window.kind == WindowKind::rows) number_rows(in, node, catalog);
  if (group_by.sets.size() > 1) q.order = nullptr;
  // Each set is a GROUP BY of its own over the same rows.
  std::vector<Relation> groups;
  for (const GroupingSet& set : group_by.sets) {
    WindowAggregateNode one = node;
    TRY(choose_keys(select, all, set, one));
    if (all.window && one.window.kind == WindowKind::session) one.partition_by = one.keys;
    TRY_ASSIGN(Relation rows, bind_groups(q, in, all, std::move(one), time_type));
    groups.push_back(std::move(rows));
  }
  if (groups.size() == 1) return std::move(groups[0]);
  std::vector<int> inputs;
  for (Relation& rows : groups) {
    materialize(rows, catalog);
    inputs.push_back(rows.node);
  }
  Relation out = std::move(groups[0]);
  // The NULL of a set that lacks a key looks like that of a group.
  if (out.dialect >= Dialect::v0_2) out.keys.clear();
  std::vector<Type> types = catalog.node(out.node).types;
  out.node = catalog.add({std::move(inputs), UnionNode{}, std::move(types)});
  return out;
}

Result<Relation> distinct_rows(Relation in, Catalog& catalog) {
  for (const Relation::Column& c : in.columns)
    if (c.role == Role::processing_time) return sql_error(c.at, "DISTINCT cannot compare the processing time");
  materialize(in, catalog);
  if (in.updating || !in.with(Role::window_start) || !in.with(Role::window_end))
    return distinct_rows_of_all(std::move(in), catalog);
  WindowAggregateNode node;
  node.window.kind = WindowKind::given;
  node.given = {in.with(Role::window_start)->expr->column, in.with(Role::window_end)->expr->column};
  Relation out = in;
  for (Relation::Column& c : out.columns) {
    if (c.role == Role::window_start) {
      c.expr = make_column(kWindowStartColumn, kTimestamp3);
    } else if (c.role == Role::window_end) {
      c.expr = make_column(kWindowEndColumn, kTimestamp3);
    } else {
      int first = kFirstKeyColumn + static_cast<int>(node.keys.size());
      collect_values(c.expr, node.keys);
      c.expr = over_columns(c.expr, first);
    }
  }
  out.windowed = true;
  std::vector<Type> types = types_of(node, kTimestamp3);
  out.node = catalog.add({{in.node}, std::move(node), std::move(types)});
  return out;
}

}  // namespace weir::processor
