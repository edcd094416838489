#include "processor/sql/binders/subquery_binder.h"

#include <algorithm>
#include <utility>

#include "processor/sql/binders/join_binder.h"
#include "processor/sql/binders/query_binder.h"
#include "processor/sql/binders/rank_binder.h"
#include "processor/sql/binders/unnest_binder.h"
#include "processor/typing/coercion.h"
#include "processor/typing/mixed_times.h"

namespace weir::processor {

using ast::ExprKind;

namespace {

/// Values that are equal: one over the outer relation, one over that of the subquery.
using Pairs = std::vector<std::pair<ExprPtr, ExprPtr>>;

/// A subquery that is bound, with what joins it to the query around it.
struct Subquery {
  Position at;
  Relation rows;
  Correlation correlation;
};

Result<Subquery> bind_subquery(const ast::Expr& e, const Relation& around, Catalog& catalog) {
  Subquery out{e.at, Relation(catalog.dialect()), Correlation(around)};
  TRY_ASSIGN(out.rows, bind_select(*e.select, catalog, &out.correlation));
  return out;
}

/// Joins each row of `in` with those of the subquery that belong to it. The result has the columns of `in`, and behind
/// them those that the subquery selects, unless it is a semi or anti join.
Result<Relation> join_subquery(JoinKind kind, Pairs equal, Relation in, const Subquery& query, Catalog& catalog) {
  const Correlation& c = query.correlation;
  Relation rows = query.rows;
  JoinSpec spec{query.at, kind};
  const size_t columns = in.columns.size();
  auto compare = [&](Relation::Column mine, size_t theirs, Position at) -> Status {
    align_time_keys(mine.expr, rows.columns[theirs].expr, Comparison::membership, in.dialect);
    if (!make_comparable(mine.expr, rows.columns[theirs].expr, in.dialect))
      return type_mismatch(at, "compare", mine.expr->type, rows.columns[theirs].expr->type);
    mine.hidden = true;
    spec.equal.emplace_back(in.columns.size(), theirs);
    in.columns.push_back(std::move(mine));
    return {};
  };
  for (size_t k = 0; k < c.keys.size(); ++k) {
    RelationScope scope(in);
    const ast::Expr& value = *c.outer_values[k];
    Relation::Column mine{"", {}};
    TRY_ASSIGN(mine.expr, bind_expr(value, scope));
    if (value.kind == ExprKind::column)
      if (auto column = scope.find(value)) mine.role = (*column)->role;
    TRY(compare(std::move(mine), c.selected + k, value.at));
  }
  for (auto& [mine, theirs] : equal) {
    rows.columns.push_back({"", theirs});
    rows.columns.back().hidden = true;
    TRY(compare({"", mine}, rows.columns.size() - 1, query.at));
  }
  spec.on = c.others;
  if (!c.others.empty()) spec.subquery_names = c.selected + c.keys.size();
  const size_t first = in.columns.size();
  TRY_ASSIGN(Relation out, join_relations(spec, std::move(in), std::move(rows), catalog));
  std::vector<Relation::Column> kept(out.columns.begin(), out.columns.begin() + static_cast<ptrdiff_t>(columns));
  for (size_t s = 0; s < c.selected && gives_pairs(kind); ++s) kept.push_back(out.columns[first + s]);
  out.columns = std::move(kept);
  return out;
}

/// The values on the left of IN: one, or those of (a, b).
std::vector<const ast::Expr*> values_of(const ast::Expr& in) {
  const ast::Expr& left = *in.args[0];
  if (left.kind != ExprKind::call || left.text != "ROW") return {&left};
  std::vector<const ast::Expr*> out;
  for (const ast::ExprPtr& a : left.args) out.push_back(a.get());
  return out;
}

/// What x IN (SELECT y …) compares.
Result<Pairs> pairs_of(const ast::Expr& e, RelationScope& scope, const Subquery& query) {
  Pairs out;
  const std::vector<const ast::Expr*> values = values_of(e);
  if (values.size() != query.correlation.selected)
    return sql_error(query.at, "IN compares " + std::to_string(values.size()) + " value" +
                                   (values.size() == 1 ? "" : "s") + " with a subquery that gives " +
                                   std::to_string(query.correlation.selected) + " columns");
  for (size_t v = 0; v < values.size(); ++v) {
    TRY_ASSIGN(ExprPtr value, bind_expr(*values[v], scope));
    out.emplace_back(std::move(value), query.rows.columns[v].expr);
  }
  return out;
}

ExprPtr is_null(const ExprPtr& e) { return make_call(Op::is_null, kBoolean, {e}); }

Subquery only_nulls(Subquery query, const ExprPtr& item) {
  query.rows.filter = both(query.rows.filter, is_null(item));
  return query;
}

Error not_in_of_several(Position at) {
  return sql_error(at, "NOT IN (SELECT …) compares one value; NOT EXISTS (SELECT …) can compare several");
}

/// Whether EXISTS is true without a look at any row.
bool surely_exists(const Subquery& query) {
  return query.correlation.always_has_row && query.rows.dialect >= Dialect::v0_2;
}

/// x NOT IN (…) holds if x differs from every value: neither x nor a value may be NULL, unless there are none.
Result<Relation> join_not_in(Pairs equal, Relation in, const Subquery& query, Catalog& catalog) {
  if (equal.size() > 1) return not_in_of_several(query.at);
  const auto [value, item] = equal[0];
  // Columns that are added to a relation leave its others where they are.
  in.columns.push_back({"", make_call(Op::case_, kInt, {is_null(value), make_integer(1, kInt), make_null(kInt)})});
  const size_t unknown = in.columns.size() - 1;
  in.columns.back().hidden = true;
  TRY_ASSIGN(in, join_subquery(JoinKind::anti, std::move(equal), std::move(in), query, catalog));
  TRY_ASSIGN(in, join_subquery(JoinKind::anti, {}, std::move(in), only_nulls(query, item), catalog));
  const ExprPtr is_unknown = in.columns[unknown].expr;
  TRY_ASSIGN(in, join_subquery(JoinKind::anti, {{is_unknown, make_integer(1, kInt)}}, std::move(in), query, catalog));
  in.columns.erase(in.columns.begin() + static_cast<ptrdiff_t>(unknown));
  return in;
}

bool is_in_subquery(const ast::Expr& e) { return e.kind == ExprKind::in && e.args[1]->kind == ExprKind::subquery; }
bool is_exists(const ast::Expr& e) { return e.kind == ExprKind::subquery && !e.text.empty(); }

/// What an expression needs to know of a condition in it.
enum class Asked : uint8_t {
  whether_true,  // FALSE and NULL have the same effect
  value,
  negation
};
Status bind_subqueries_of(const ast::Expr& e, Asked asked, Relation& in, RelationScope& scope, Catalog& catalog);

/// A condition of WHERE with a subquery.
Status join_condition(const ast::Expr& part, Relation& in, Catalog& catalog) {
  const bool negation = part.kind == ExprKind::unary && part.text == "NOT";
  const ast::Expr& e = negation ? *part.args[0] : part;
  if (!is_in_subquery(e) && !is_exists(e)) {
    RelationScope scope(in);
    TRY(bind_subqueries_of(part, Asked::whether_true, in, scope, catalog));
    TRY_ASSIGN(ExprPtr condition, bind_condition(part, scope, "WHERE"));
    in.filter = both(in.filter, std::move(condition));
    return {};
  }
  const bool negated = negation != e.negated;
  TRY_ASSIGN(const Subquery query, bind_subquery(is_exists(e) ? e : *e.args[1], in, catalog));
  if (is_exists(e) && surely_exists(query)) {
    if (negated) in.filter = both(in.filter, make_integer(0, kBoolean));
    return {};
  }
  Pairs equal;
  if (!is_exists(e)) {
    RelationScope scope(in);
    TRY_ASSIGN(equal, pairs_of(e, scope, query));
  }
  if (negated && !is_exists(e)) {
    TRY_ASSIGN(in, join_not_in(std::move(equal), std::move(in), query, catalog));
  } else {
    const JoinKind kind = negated ? JoinKind::anti : JoinKind::semi;
    TRY_ASSIGN(in, join_subquery(kind, std::move(equal), std::move(in), query, catalog));
  }
  return {};
}

/// Whether there is at most one row for each combination of the keys.
bool is_single(const Subquery& query) {
  const Correlation& c = query.correlation;
  auto is_key = [&](int number) {
    for (size_t k = 0; k < c.keys.size(); ++k)
      if (query.rows.columns[c.selected + k].group_key == number) return true;
    return false;
  };
  return query.rows.updating && std::any_of(query.rows.keys.begin(), query.rows.keys.end(), [&](const auto& key) {
           return std::all_of(key.begin(), key.end(), is_key);
         });
}

/// How many rows a subquery may have for a row of the query around it.
enum class Partners : uint8_t {
  one,           // its plan shows that
  one_expected,  // a second row is an error
  any,           // they are all alike
};

/// Keeps one row for each combination of values.
void keep_one(Relation& rows, std::vector<ExprPtr> partition_by, Partners partners, Catalog& catalog) {
  apply_filter(rows, catalog);
  std::vector<Type> types = catalog.node(rows.node).types;
  PlanNode node{{rows.node}, {}, {}};
  if (rows.updating) {
    WindowRankNode first;
    first.windowed = false, first.over_changes = true, first.limit = 1;
    first.refuses_more = partners == Partners::one_expected;
    first.partition_by = std::move(partition_by);
    types.push_back(kBigint);
    node.step = std::move(first);
  } else {
    node.step = FirstRowsNode{std::move(partition_by), nullptr, 0, 1, partners == Partners::one_expected};
  }
  node.types = std::move(types);
  rows.node = catalog.add(std::move(node));
}

/// Adds a column that no name finds, and returns its index. Further joins leave it in its place.
size_t add_hidden(ExprPtr value, Relation& in) {
  in.columns.push_back({"", std::move(value)});
  in.columns.back().hidden = true;
  return in.columns.size() - 1;
}

/// Joins each row with at most one of the subquery, whose selected columns it gets as hidden ones.
Status join_one(Pairs equal, Subquery query, Partners partners, Relation& in, Catalog& catalog) {
  const Correlation& c = query.correlation;
  if (!c.others.empty())
    return sql_error(c.others[0]->at, "a subquery that is a value compares columns with the query around it by `=`");
  std::vector<Relation::Column>& columns = query.rows.columns;
  if (partners != Partners::one) {
    std::vector<ExprPtr> partition_by;
    for (size_t k = 0; k < c.keys.size(); ++k) partition_by.push_back(columns[c.selected + k].expr);
    for (const auto& [mine, theirs] : equal) partition_by.push_back(theirs);
    keep_one(query.rows, std::move(partition_by), partners, catalog);
  }
  for (size_t s = 0; s < c.selected; ++s) columns[s].name.clear(), columns[s].table.clear(), columns[s].hidden = true;
  TRY_ASSIGN(in, join_subquery(JoinKind::left, std::move(equal), std::move(in), query, catalog));
  return {};
}

/// Adds a column that tells whether the subquery has a row with these values, and returns its index.
Result<size_t> join_mark(Pairs equal, Subquery query, Relation& in, Catalog& catalog) {
  std::vector<Relation::Column>& columns = query.rows.columns;
  columns.erase(columns.begin(), columns.begin() + static_cast<ptrdiff_t>(query.correlation.selected));
  columns.insert(columns.begin(), {"", make_integer(1, kBoolean)});
  query.correlation.selected = 1;
  TRY(join_one(std::move(equal), std::move(query), Partners::any, in, catalog));
  ExprPtr& mark = in.columns.back().expr;
  mark = make_call(Op::is_not_null, kBoolean, {mark});
  return in.columns.size() - 1;
}

/// x IN (SELECT y …) as a value. Without a match it is NULL if x or a y is; as in Flink, also for a NULL x and no y.
/// The join that looks for a NULL y is left out where nothing tells NULL from FALSE.
Result<ExprPtr> in_value(const ast::Expr& e, Asked asked, const Subquery& query, Relation& in, RelationScope& scope,
                         Catalog& catalog) {
  TRY_ASSIGN(const Pairs equal, pairs_of(e, scope, query));
  const bool negated = e.negated || asked == Asked::negation;
  if (equal.size() > 1 && negated) return not_in_of_several(e.at);
  const size_t x = equal.size() == 1 ? add_hidden(equal[0].first, in) : 0;
  TRY_ASSIGN(const size_t match, join_mark(equal, query, in, catalog));
  auto column = [&in](size_t c) { return in.columns[c].expr; };
  if (equal.size() > 1) return column(match);
  if (!negated && (asked == Asked::whether_true || in.dialect == Dialect::v0_1))
    return make_call(Op::case_, kBoolean, {is_null(column(x)), make_null(kBoolean), column(match)});
  TRY_ASSIGN(const size_t any_null, join_mark({}, only_nulls(query, equal[0].second), in, catalog));
  const ExprPtr unknown = make_call(Op::or_, kBoolean, {column(any_null), is_null(column(x))});
  return make_call(Op::case_, kBoolean,
                   {column(match), make_integer(e.negated ? 0 : 1, kBoolean), unknown, make_null(kBoolean),
                    make_integer(e.negated ? 1 : 0, kBoolean)});
}

/// Whether a constant expression is NULL because an operand is.
bool is_null_by_operand(const Expr& e) {
  const bool strict = (e.op >= Op::add && e.op <= Op::ge) || e.op == Op::cast || e.op == Op::try_cast;
  return e.null || (strict && std::ranges::any_of(e.args, [](const ExprPtr& a) { return is_null_by_operand(*a); }));
}

/// (SELECT y …) as a value.
Result<ExprPtr> scalar_value(const ast::Expr& e, Subquery query, Relation& in, Catalog& catalog) {
  Correlation& c = query.correlation;
  if (c.selected != 1) return sql_error(e.at, "a subquery that is a value gives one column");
  const Partners partners = is_single(query) ? Partners::one : Partners::one_expected;
  const ast::Expr* item = e.select->items[0].expr.get();
  const bool is_count = item != nullptr && item->kind == ExprKind::call && item->text == "COUNT";
  // A row without partners has no group in the subquery, and gets what the aggregates make of no rows.
  const bool mends = in.dialect == Dialect::v0_1 ? is_count && !e.select->grouped && !e.select->having
                                                 : c.always_has_row;
  const ExprPtr otherwise = is_count ? make_integer(0, kBigint) : c.of_no_rows;
  if (c.keys.empty() || !mends || (otherwise && is_null_by_operand(*otherwise))) {
    TRY(join_one({}, std::move(query), partners, in, catalog));
    return in.columns.back().expr;
  }
  if (!otherwise || otherwise->op == Op::row)
    return sql_error(e.at, "this subquery cannot be computed for a row without partners; select its aggregate alone");
  if (!is_count) {
    query.rows.columns.insert(query.rows.columns.begin(), {"", make_integer(1, kBoolean)});
    ++c.selected;
  }
  TRY(join_one({}, std::move(query), partners, in, catalog));
  const ExprPtr value = in.columns.back().expr;
  if (is_count) return make_call(Op::coalesce, kBigint, {value, otherwise});
  return make_call(Op::case_, value->type, {is_null(in.columns[in.columns.size() - 2].expr), otherwise, value});
}

/// A subquery as a value: its column, or for IN and EXISTS whether it has a row.
Status bind_value(const ast::Expr& e, Asked asked, Relation& in, RelationScope& scope, Catalog& catalog) {
  TRY_ASSIGN(const Subquery query, bind_subquery(is_in_subquery(e) ? *e.args[1] : e, in, catalog));
  if (is_exists(e) && surely_exists(query)) {
    add_hidden(make_integer(1, kBoolean), in);
  } else if (is_exists(e)) {
    TRY(join_mark({}, query, in, catalog));
  } else {
    TRY_ASSIGN(ExprPtr value,
               is_in_subquery(e) ? in_value(e, asked, query, in, scope, catalog) : scalar_value(e, query, in, catalog));
    in.columns.back().expr = std::move(value);
  }
  scope.add_column(e, in.columns.size() - 1);
  return {};
}

Status bind_subqueries_of(const ast::Expr& e, Asked asked, Relation& in, RelationScope& scope, Catalog& catalog) {
  if (is_in_subquery(e) || e.kind == ExprKind::subquery) return bind_value(e, asked, in, scope, catalog);
  const bool connects = e.kind == ExprKind::binary && (e.text == "AND" || e.text == "OR");
  const bool negates = asked == Asked::negation || (e.kind == ExprKind::unary && e.text == "NOT");
  for (size_t a = 0; a < e.args.size(); ++a) {
    const bool when = e.kind == ExprKind::case_ && !e.has_operand && a % 2 == 0 && a + 1 < e.args.size();
    const Asked of_part = when ? Asked::whether_true : negates ? Asked::negation : connects ? asked : Asked::value;
    TRY(bind_subqueries_of(*e.args[a], of_part, in, scope, catalog));
  }
  return {};
}

}  // namespace

bool Correlation::take(const ast::Expr& condition, const Relation& inner) {
  SubqueryScope scope(inner, outer);
  if (!bind_condition(condition, scope, "WHERE")) return false;
  RelationScope here(inner), around(outer);
  const bool equality = condition.kind == ExprKind::binary && condition.text == "=";
  for (size_t a = 0; a < 2 && equality; ++a) {
    const ast::Expr &mine = *condition.args[a], &theirs = *condition.args[1 - a];
    if (!bind_expr(mine, here) || bind_expr(theirs, here) || !bind_expr(theirs, around)) continue;
    keys.push_back(&mine), outer_values.push_back(&theirs);
    return true;
  }
  others.push_back(&condition);
  return true;
}

bool has_subquery(const ast::Expr& e) {
  return e.kind == ExprKind::subquery ||
         std::any_of(e.args.begin(), e.args.end(), [](const ast::ExprPtr& a) { return has_subquery(*a); });
}

Status bind_where(const ast::Expr& where, Relation& in, Correlation* correlation, Catalog& catalog) {
  std::vector<const ast::Expr*> parts, joined;
  conjuncts(where, parts);
  RelationScope scope(in);
  for (const ast::Expr* part : parts) {
    if (has_subquery(*part)) {
      joined.push_back(part);
      continue;
    }
    Result<ExprPtr> condition = bind_condition(*part, scope, "WHERE");
    if (condition) {
      in.filter = both(in.filter, std::move(*condition));
      TRY(check_size(*in.filter, where.at));
    } else if (!correlation || !correlation->take(*part, in)) {
      return condition.error();
    }
  }
  if (in.filter) limit_ranks(in, catalog);
  for (const ast::Expr* part : joined) TRY(join_condition(*part, in, catalog));
  return {};
}

Status bind_subqueries(const ast::Expr& e, Relation& in, RelationScope& scope, Catalog& catalog) {
  return bind_subqueries_of(e, Asked::value, in, scope, catalog);
}

Result<Relation> bind_lateral(const ast::Join& join, Relation in, Catalog& catalog) {
  if (join.kind != ast::JoinKind::inner && join.kind != ast::JoinKind::left)
    return sql_error(join.at,
                     "a LATERAL subquery is joined with a comma, with CROSS JOIN, or with LEFT JOIN … ON TRUE");
  Subquery query{join.at, Relation(catalog.dialect()), Correlation(in)};
  TRY_ASSIGN(query.rows, bind_select(*join.with->subquery, catalog, &query.correlation));
  const std::vector<const ast::Expr*>& others = query.correlation.others;
  if (!others.empty() && join.with->subquery->distinct)
    return sql_error(others[0]->at, "a subquery with DISTINCT compares columns with the query around it by `=`");
  std::vector<Relation::Column>& columns = query.rows.columns;
  const auto end = columns.begin() + static_cast<ptrdiff_t>(query.correlation.selected);
  std::vector<Relation::Column> selected(columns.begin(), end);
  TRY(rename_columns(*join.with, selected));
  for (Relation::Column& c : selected) c.table = join.with->alias;
  std::move(selected.begin(), selected.end(), columns.begin());
  if (join.kind == ast::JoinKind::inner) return join_subquery(JoinKind::inner, {}, std::move(in), query, catalog);
  // As in Flink, a single value is computed for a row without partners, too.
  Correlation& c = query.correlation;
  const ExprPtr otherwise = c.of_no_rows;
  if (c.selected != 1 || c.keys.empty() || !c.always_has_row || !otherwise || otherwise->op == Op::row ||
      is_null_by_operand(*otherwise) || in.dialect == Dialect::v0_1)
    return join_subquery(JoinKind::left, {}, std::move(in), query, catalog);
  columns.insert(columns.begin() + 1, {"", make_integer(1, kBoolean)});
  ++c.selected;
  TRY_ASSIGN(Relation out, join_subquery(JoinKind::left, {}, std::move(in), query, catalog));
  const ExprPtr is_alone = is_null(out.columns.back().expr);
  out.columns.pop_back();
  ExprPtr& value = out.columns.back().expr;
  value = make_call(Op::case_, value->type, {is_alone, otherwise, value});
  return out;
}

}  // namespace weir::processor
