#include "processor/sql/binders/aggregate_binder.h"

#include "processor/aggregates/function.h"

namespace weir::processor {

namespace {

Status check_count(const ast::Expr& e, const AggregateFunction& f) {
  size_t n = e.args.size(), low = f.arguments_min, high = f.arguments_max;
  if (n >= low && n <= high) return {};
  std::string want = std::to_string(low) + (low == high ? "" : " or " + std::to_string(high));
  return sql_error(e.at, e.text + " takes " + want + " argument" + (high == 1 ? "" : "s") + ", found " +
                             std::to_string(n) + (e.text == "COUNT" && n == 0 ? "; did you mean COUNT(*)?" : ""));
}

bool contains_aggregate(const ast::Expr& e) {
  if (is_aggregate(e)) return true;
  for (const ast::ExprPtr& a : e.args)
    if (contains_aggregate(*a)) return true;
  return e.filter && contains_aggregate(*e.filter);
}

}  // namespace

Result<AggregateCall> bind_aggregate(const ast::Expr& e, Scope& before) {
  const AggregateFunction& f = *find_aggregate(e.text);
  AggregateCall call;
  call.function = e.text;
  call.distinct = e.distinct;
  for (const ast::ExprPtr& a : e.args)
    if (contains_aggregate(*a)) return sql_error(a->at, "an aggregate inside an aggregate");
  if (e.filter) {
    if (contains_aggregate(*e.filter)) return sql_error(e.filter->at, "an aggregate inside FILTER");
    TRY_ASSIGN(call.filter, bind_expr(*e.filter, before));
    if (!call.filter->type.is_boolean())
      return sql_error(e.filter->at, "FILTER needs a condition, found " + type_name(call.filter->type));
  }
  AggregateArguments args{.dialect = before.dialect(), .function = e.text, .null_on_null = e.null_on_null};
  if (e.star) {
    if (e.text != "COUNT") return sql_error(e.at, e.text + "(*) does not exist; COUNT(*) does");
  } else {
    TRY(check_count(e, f));
  }
  for (const ast::ExprPtr& a : e.args) {
    TRY_ASSIGN(ExprPtr bound, bind_expr(*a, before));
    if (bound->type.kind == TypeKind::row && (e.text != "COUNT" || e.distinct))
      return sql_error(a->at, e.text + " takes the fields of a ROW, not the ROW");
    args.values.push_back(std::move(bound));
    args.positions.push_back(a->at);
  }
  TRY(f.bind(args, call));
  if (call.counts_late && (call.filter || call.distinct))
    return sql_error(e.at, e.text + " takes no FILTER or DISTINCT");
  return call;
}

}  // namespace weir::processor
