#include "processor/sql/binders/query_binder.h"

#include <algorithm>
#include <utility>

#include "processor/sql/binders/expr_binder.h"
#include "processor/sql/binders/group_binder.h"
#include "processor/sql/binders/join_binder.h"
#include "processor/sql/binders/match_binder.h"
#include "processor/sql/binders/order_binder.h"
#include "processor/sql/binders/rank_binder.h"
#include "processor/sql/binders/set_binder.h"
#include "processor/sql/binders/stamps.h"
#include "processor/sql/binders/subquery_binder.h"
#include "processor/sql/binders/temporal_binder.h"
#include "processor/sql/binders/unnest_binder.h"
#include "processor/sql/binders/window_binder.h"
#include "processor/sql/syntax/script_limits.h"

namespace weir::processor {

using ast::ExprKind;
using Role = Relation::Role;

namespace {

/// SELECT * and SELECT t.*, where `t` may also be a ROW. `columns` are those that `in` had before OVER added some.
Status add_all(const ast::SelectItem& item, const Relation& in, size_t columns, Relation& out) {
  std::vector<std::string> tables;
  bool found = false;
  for (size_t c = 0; c < columns; ++c) {
    if (std::find(tables.begin(), tables.end(), in.columns[c].table) == tables.end())
      tables.push_back(in.columns[c].table);
    if (item.of.empty() ? in.columns[c].hidden : in.columns[c].table != item.of) continue;
    out.columns.push_back(in.columns[c]);
    out.columns.back().hidden = false;
    out.columns.back().at = item.at;
    found = true;
  }
  for (size_t c = 0; c < columns && !found; ++c) {
    const ExprPtr& row = in.columns[c].expr;
    if (in.columns[c].name != item.of || row->op != Op::row) continue;
    for (size_t f = 0; f < row->names.size(); ++f)
      out.columns.push_back({row->names[f], row->args[f + 1], Role::plain, item.at});
    found = true;
  }
  if (out.columns.size() > kListItemsMax && in.dialect >= Dialect::v0_2)
    return sql_error(item.at, "a query has at most " + std::to_string(kListItemsMax) + " columns; name those it needs");
  if (found) return {};
  return sql_error(item.at, "unknown table `" + item.of + "` before `.*`" + name_hint(item.of, tables));
}

Result<ExprPtr> bind_selected(const ast::Expr& e, RelationScope& scope, const Correlation* correlation) {
  Result<ExprPtr> value = bind_expr(e, scope);
  if (value || correlation == nullptr) return value;
  SubqueryScope with_outer(scope.relation(), correlation->outer);
  if (!bind_expr(e, with_outer)) return value;
  return sql_error(e.at,
                   "a subquery names columns of the query around it only in its WHERE; compute this value outside");
}

/// SELECT columns FROM … [WHERE …].
Result<Relation> bind_projection(const Selecting& q) {
  const ast::Select& select = q.select;
  Catalog& catalog = q.catalog;
  if (select.having) return sql_error(select.having->at, "HAVING needs GROUP BY; use WHERE");
  TRY_ASSIGN(Relation in, bind_from(select.from, select.where.get(), catalog));
  if (select.where) TRY(bind_where(*select.where, in, q.correlation, catalog));
  RelationScope scope(in);
  const size_t columns = in.columns.size();  // of SELECT *
  for (const ast::SelectItem& item : select.items)
    if (item.expr) TRY(bind_subqueries(*item.expr, in, scope, catalog));
  const int before = in.node;
  for (const ast::SelectItem& item : select.items)
    if (item.expr) TRY(bind_overs(*item.expr, in, scope, catalog));
  if (in.node != before && q.correlation && !(q.correlation->keys.empty() && q.correlation->others.empty()))
    return sql_error(select.at,
                     "OVER would see all rows of a subquery, not only those that belong to a row of the query around "
                     "it; write a join");
  Relation out = in;
  out.columns.clear();
  for (const ast::SelectItem& item : select.items) {
    if (!item.expr) {
      TRY(add_all(item, in, columns, out));
      continue;
    }
    Relation::Column c;
    if (item.expr->kind == ExprKind::column) {
      auto from = scope.find(*item.expr);
      if (from) c.role = (*from)->role, c.expr = (*from)->expr;  // otherwise it is a field of a ROW
    }
    if (is_processing_time(*item.expr)) c.role = Role::processing_time;
    if (c.role == Role::processing_time) {
      if (!c.expr || in.dialect < Dialect::v0_3) c.expr = make_null(kTimestampLtz3);
    } else {
      TRY_ASSIGN(c.expr, bind_selected(*item.expr, scope, q.correlation));
      c.group_key = in.key_number(*c.expr);
    }
    c.name = column_name(item, out.columns.size());
    c.at = item.expr->at;
    c.hidden = item.hidden;
    out.columns.push_back(std::move(c));
  }
  if (q.order)
    for (const ast::SortKey& key : select.order_by) TRY(add_sort_value(*key.expr, out, in, scope, *q.order));
  if (!q.correlation) return out;
  q.correlation->selected = out.columns.size();
  for (const ast::Expr* key : q.correlation->keys) {
    Relation::Column c{"", {}};
    TRY_ASSIGN(c.expr, bind_expr(*key, scope));
    if (key->kind == ExprKind::column)
      if (auto from = scope.find(*key)) c.role = (*from)->role;
    c.group_key = in.key_number(*c.expr);
    out.columns.push_back(std::move(c));
  }
  if (!q.correlation->others.empty()) out.columns.insert(out.columns.end(), in.columns.begin(), in.columns.end());
  return out;
}

/// A SELECT without those that follow it, and without ORDER BY and LIMIT.
Result<Relation> bind_one(const Selecting& q) {
  TRY_ASSIGN(Relation out, has_groups(q.select) ? bind_aggregation(q) : bind_projection(q));
  for (Relation::Column& c : out.columns)
    if (q.select.distinct && c.role == Role::processing_time && out.dialect >= Dialect::v0_3)
      c.expr = out.value_of(c), c.role = Role::plain;
  stamp_rows(out, q.catalog, q.order ? std::span(q.order->values) : std::span<ExprPtr>());
  if (!q.select.distinct) return out;
  return distinct_rows(std::move(out), q.catalog);
}

/// The queries that UNION, INTERSECT and EXCEPT put together, from left to right; INTERSECT comes first.
Result<Relation> bind_set_operations(const ast::Select& select, Relation first, Catalog& catalog) {
  struct Term {
    Relation rows;
    const ast::SetOperand* operand;
  };
  std::vector<Term> terms{{std::move(first), nullptr}};
  for (const ast::SetOperand& next : select.more) {
    TRY_ASSIGN(Relation rows, bind_one({*next.select, catalog, nullptr, nullptr}));
    if (next.operation != ast::SetOperation::intersect) {
      terms.push_back({std::move(rows), &next});
      continue;
    }
    TRY_ASSIGN(rows, bind_difference(next, std::move(terms.back().rows), std::move(rows), catalog));
    TRY_ASSIGN(terms.back().rows, distinct_rows(std::move(rows), catalog));
  }
  std::vector<SetPart> united{{std::move(terms[0].rows), select.at}};  // wait for one step that takes them all
  for (size_t t = 1; t < terms.size(); ++t) {
    const ast::SetOperand& operand = *terms[t].operand;
    const bool is_union = operand.operation == ast::SetOperation::union_;
    if (is_union) united.push_back({std::move(terms[t].rows), operand.at});
    // Of several UNIONs, the last one makes all rows distinct.
    const ast::SetOperand* next = t + 1 < terms.size() ? terms[t + 1].operand : nullptr;
    if (is_union && (operand.all || (next && next->operation == ast::SetOperation::union_ && !next->all))) continue;
    TRY_ASSIGN(Relation rows, bind_union(std::exchange(united, {}), catalog));
    if (!is_union) {
      TRY_ASSIGN(rows, bind_difference(operand, std::move(rows), std::move(terms[t].rows), catalog));
    }
    TRY_ASSIGN(rows, distinct_rows(std::move(rows), catalog));
    united.push_back({std::move(rows), operand.at});
  }
  return bind_union(std::move(united), catalog);
}

/// A query without WITH.
Result<Relation> bind_query(const ast::Select& select, Catalog& catalog, Correlation* correlation) {
  const bool alone = select.more.empty();
  SortValues order;
  TRY_ASSIGN(Relation out,
             bind_one({select, catalog, alone ? correlation : nullptr, alone && !select.distinct ? &order : nullptr}));
  if (!alone) {
    TRY_ASSIGN(out, bind_set_operations(select, std::move(out), catalog));
    if (correlation) correlation->selected = out.columns.size();
  }
  if (order.values.empty()) {  // only what the query gives has a name now
    RelationScope scope(out);
    for (const ast::SortKey& key : select.order_by)
      TRY(add_sort_value(*key.expr, out, Relation(out.dialect), scope, order));
  }
  if (correlation && !correlation->others.empty() && (select.limit || select.offset > 0))
    return sql_error(correlation->others[0]->at,
                     "a subquery with LIMIT compares columns with the query around it by `=`");
  std::vector<ExprPtr> partition_by;
  for (size_t k = 0; correlation && k < correlation->keys.size(); ++k)
    partition_by.push_back(out.columns[correlation->selected + k].expr);
  return bind_order(select, std::move(order), std::move(partition_by), std::move(out), catalog);
}

/// Whether WHERE may be applied to the rows of a join before the next ones: a later RIGHT or FULL JOIN would give a row
/// without a match instead of one that WHERE removes.
bool where_may_come_first(const ast::From& from, const ast::Join& join) {
  return std::none_of(&join + 1, from.joins.data() + from.joins.size(), [](const ast::Join& later) {
    return later.kind == ast::JoinKind::right || later.kind == ast::JoinKind::full;
  });
}

/// One relation of FROM, without its joins.
Result<Relation> bind_item(const ast::From& from, Catalog& catalog) {
  if (from.unnest)
    return sql_error(from.at, "UNNEST stands behind the table that it reads: FROM t CROSS JOIN UNNEST(t.a) AS x(v)");
  if (!from.values.empty()) return bind_values(from, catalog);
  if (from.window) {
    TRY_ASSIGN(Relation in, catalog.relation(from.window->table));
    return assign_windows(*from.window, std::move(in), catalog);
  }
  if (from.subquery) return bind_select(*from.subquery, catalog);
  if (from.table) return catalog.relation(*from.table);
  Relation row = catalog.single_row();
  row.columns.clear();
  return row;
}

}  // namespace

std::string column_name(const ast::SelectItem& item, size_t position) {
  if (item.alias) return item.alias->text;
  if (item.expr->kind == ExprKind::column || item.expr->kind == ExprKind::field) return item.expr->text;
  return "EXPR$" + std::to_string(position);
}

bool is_processing_time(const ast::Expr& e) {
  return e.kind == ExprKind::call && e.text == "PROCTIME" && e.args.empty();
}

Result<Relation> bind_from(const ast::From& from, const ast::Expr* where, Catalog& catalog) {
  auto bind = [&](const ast::From& item) -> Result<Relation> {
    TRY_ASSIGN(Relation r, bind_item(item, catalog));
    if (item.match) {
      TRY_ASSIGN(r, bind_match(*item.match, std::move(r), catalog));
    }
    for (Relation::Column& c : r.columns)
      c.table = !item.alias.empty() ? item.alias : item.table ? item.table->text : "";
    TRY(rename_columns(item, r.columns));
    return r;
  };
  if (from.as_of)
    return sql_error(from.as_of->at,
                     "FOR SYSTEM_TIME AS OF belongs behind the table that is joined: FROM orders AS o "
                     "JOIN rates FOR SYSTEM_TIME AS OF o.et AS r ON …");
  if (from.joins.size() > kJoinsMax && catalog.dialect() >= Dialect::v0_2)
    return sql_error(from.joins[kJoinsMax].at,
                     "FROM has at most " + std::to_string(kJoinsMax) + " joins; split the query into several jobs");
  TRY_ASSIGN(Relation out, bind(from));
  for (const ast::Join& join : from.joins) {
    const bool is_inner = join.kind == ast::JoinKind::inner;
    if (join.with->lateral || join.with->unnest || (!join.with->values.empty() && is_inner)) {
      const size_t left_size = out.columns.size();
      TRY_ASSIGN(out, join.with->lateral  ? bind_lateral(join, std::move(out), catalog)
                      : join.with->unnest ? bind_unnest(join, std::move(out), catalog)
                                          : repeat_for_values(*join.with, std::move(out), catalog));
      TRY(filter_pairs(join, left_size, out));
      continue;
    }
    TRY_ASSIGN(Relation right, bind(*join.with));
    const ast::Expr* first = where_may_come_first(from, join) ? where : nullptr;
    if (join.with->as_of) {
      TRY_ASSIGN(out, bind_temporal_join(join, first, std::move(out), std::move(right), catalog));
    } else {
      TRY_ASSIGN(out, bind_join(join, first, std::move(out), std::move(right), catalog));
    }
  }
  return out;
}

Result<ExprPtr> bind_over(const ast::Expr& e, const Relation& relation, const std::string& alias) {
  Relation named = relation;
  for (Relation::Column& c : named.columns) c.table = alias;
  RelationScope scope(named);
  return bind_expr(e, scope);
}

Status name_columns(const std::vector<ast::Name>& names, const std::string& of, Relation& r) {
  if (names.empty()) return {};
  if (names.size() != r.columns.size())
    return sql_error(names[0].at, "`" + of + "` has " + std::to_string(r.columns.size()) + " columns, not " +
                                      std::to_string(names.size()));
  for (size_t c = 0; c < names.size(); ++c) r.columns[c].name = names[c].text;
  return {};
}

Result<Relation> bind_select(const ast::Select& select, Catalog& catalog, Correlation* correlation) {
  for (const ast::NamedQuery& query : select.with) {
    TRY_ASSIGN(Relation named, bind_select(*query.select, catalog));
    TRY(name_columns(query.columns, query.name.text, named));
    TRY(catalog.add_view(query.name, std::move(named)));
  }
  TRY_ASSIGN(Relation out, bind_query(select, catalog, correlation));
  catalog.forget_views(select.with.size());
  return out;
}

}  // namespace weir::processor
