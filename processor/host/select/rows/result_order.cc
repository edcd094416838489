#include "processor/host/select/rows/result_order.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <numeric>
#include <tuple>

#include "processor/expr/flat_json.h"
#include "processor/expr/text.h"
#include "processor/sql/syntax/parser.h"

namespace weir::processor::host {
namespace {

bool written_alike(const ast::ExprPtr& a, const ast::ExprPtr& b) {
  if (!a || !b) return !a && !b;
  const auto own = [](const ast::Expr& e) {
    return std::tie(e.kind, e.text, e.qualifier, e.number, e.negated, e.has_operand, e.distinct, e.over, e.select,
                    e.type.name, e.type.arguments, e.trim_ends);
  };
  return own(*a) == own(*b) && written_alike(a->filter, b->filter) &&
         std::ranges::equal(a->args, b->args, written_alike);
}

/// The column that has a value of ORDER BY; beyond the last one if there is none.
size_t sorted_column(const ast::ExprPtr& value, const ast::Select& select, const std::vector<TableColumn>& columns) {
  if (value->kind == ast::ExprKind::integer) return static_cast<size_t>(parse_int(value->text).value_or(0) - 1);
  size_t named = columns.size();
  if (value->kind == ast::ExprKind::column)
    named = static_cast<size_t>(std::ranges::find(columns, value->text, &TableColumn::name) - columns.begin());
  if (named < columns.size() && value->qualifier.empty()) return named;
  for (size_t c = 0; c < select.items.size() && select.items[c].expr; ++c)
    if (written_alike(select.items[c].expr, value)) return c;
  return named;
}

/// Whether it is not NULL, and its number or text.
using SortedCell = std::tuple<bool, long double, std::string>;

SortedCell sorted_cell(const JsonField& field, Type type) {
  using Kind = JsonField::Kind;
  std::string text(field.text);
  if (field.kind == Kind::null) return {};
  if (field.kind == Kind::number) return {true, std::strtold(text.c_str(), nullptr), ""};
  if (type.is_float()) return {true, text == "-Infinity" ? -HUGE_VALL : HUGE_VALL, std::move(text)};  // NaN comes last
  if (type.is_instant() && text.ends_with('Z')) text.pop_back();  // or it would sort behind a fraction
  return {true, 0, std::move(text)};
}

}  // namespace

ResultOrder::ResultOrder(const CompiledJob& query) {
  const std::vector<TableColumn>& columns = query.outputs[0].table.columns;
  const auto statements = parse_script(query.sql);
  const ast::Query* last = statements ? std::get_if<ast::Query>(&statements->back()) : nullptr;
  if (!last || !query.outputs[0].updating) return;
  for (const ast::SortKey& key : last->select->order_by) {
    const size_t column = sorted_column(key.expr, *last->select, columns);
    if (column >= columns.size()) break;
    keys_.push_back({column, columns[column].type, key.descending, key.nulls_first.value_or(!key.descending)});
  }
}

std::vector<size_t> ResultOrder::of(std::span<const std::string> rows) const {
  std::vector<size_t> order(rows.size());
  std::iota(order.begin(), order.end(), size_t{0});
  if (keys_.empty()) return order;
  std::vector<SortedCell> cells;
  for (const std::string& row : rows) {
    const auto fields = parse_flat_json(row);
    for (const Key& key : keys_) cells.push_back(fields ? sorted_cell((*fields)[key.column], key.type) : SortedCell());
  }
  std::ranges::stable_sort(order, [&](size_t a, size_t b) {
    for (size_t k = 0; k < keys_.size(); ++k) {
      const SortedCell &x = cells[a * keys_.size() + k], &y = cells[b * keys_.size() + k];
      if (std::get<bool>(x) != std::get<bool>(y)) return std::get<bool>(y) == keys_[k].nulls_first;
      if (x != y) return (x < y) != keys_[k].descending;
    }
    return false;
  });
  return order;
}

}  // namespace weir::processor::host
