#include "processor/sql/syntax/qualify.h"

#include <algorithm>
#include <string>
#include <utility>

namespace weir::processor {

using namespace ast;

namespace {

constexpr const char* kQualified = "QUALIFY";

/// The condition for the query around `inner`: what only `inner` can compute becomes a hidden column of it.
ExprPtr lifted(ExprPtr e, Select& inner) {
  auto is_alias = [&e](const SelectItem& item) { return item.alias && item.alias->text == e->text; };
  switch (e->kind) {
    case ExprKind::unary:
    case ExprKind::binary:
    case ExprKind::is:
    case ExprKind::between:
    case ExprKind::like:
      for (ExprPtr& a : e->args) a = lifted(std::move(a), inner);
      return e;
    case ExprKind::integer:
    case ExprKind::decimal:
    case ExprKind::string:
    case ExprKind::boolean:
    case ExprKind::null:
      return e;
    case ExprKind::column:
      if (e->qualifier.empty() && std::any_of(inner.items.begin(), inner.items.end(), is_alias)) return e;
      break;
    default:
      break;
  }
  auto column = std::make_unique<Expr>();
  column->kind = ExprKind::column;
  column->at = e->at;
  column->qualifier = kQualified;
  column->text = std::to_string(inner.items.size());
  SelectItem item;
  item.alias = Name{column->text, e->at};
  item.at = e->at;
  item.hidden = true;
  item.expr = std::move(e);
  inner.items.push_back(std::move(item));
  return column;
}

}  // namespace

std::unique_ptr<Select> qualified(std::unique_ptr<Select> inner, ExprPtr condition) {
  auto out = std::make_unique<Select>();
  out->at = out->from.at = inner->at;
  out->distinct = std::exchange(inner->distinct, false);
  SelectItem all;
  all.at = inner->at;
  out->items.push_back(std::move(all));
  out->where = lifted(std::move(condition), *inner);
  out->from.alias = kQualified;
  out->from.subquery = std::move(inner);
  return out;
}

}  // namespace weir::processor
