#include "tools/cli/final_rows.h"

#include <algorithm>
#include <cstdlib>
#include <tuple>

#include "processor/expr/flat_json.h"
#include "processor/expr/text.h"
#include "processor/sql/parser.h"

namespace weir::cli {
namespace {

struct ResultOrder {
  size_t column;
  bool descending, nulls_first;
};

std::vector<ResultOrder> result_order(const processor::CompiledJob& query) {
  namespace ast = processor::ast;
  const std::vector<processor::TableColumn>& columns = query.outputs[0].table.columns;
  std::vector<ResultOrder> out;
  const auto statements = processor::parse_script(query.sql);
  const ast::Query* last = statements ? std::get_if<ast::Query>(&statements->back()) : nullptr;
  if (!last) return out;
  for (const ast::SortKey& key : last->select->order_by) {
    size_t column = columns.size();
    if (key.expr->kind == ast::ExprKind::integer)
      column = static_cast<size_t>(processor::parse_int(key.expr->text).value_or(0) - 1);
    if (key.expr->kind == ast::ExprKind::column)
      column = static_cast<size_t>(std::ranges::find(columns, key.expr->text, &processor::TableColumn::name) -
                                   columns.begin());
    if (column >= columns.size()) break;
    out.push_back({column, key.descending, key.nulls_first.value_or(!key.descending)});
  }
  return out;
}

/// Whether it is not NULL, and its number or text.
using SortedCell = std::tuple<bool, long double, std::string>;

SortedCell sorted_cell(const processor::JsonField& field, processor::Type type) {
  using Kind = processor::JsonField::Kind;
  std::string text(field.text);
  if (field.kind == Kind::null) return {};
  if (field.kind == Kind::number) return {true, std::strtold(text.c_str(), nullptr), ""};
  if (type.is_instant() && text.ends_with('Z')) text.pop_back();  // or it would sort behind a fraction
  return {true, 0, std::move(text)};
}

}  // namespace

void FinalRows::add(std::vector<processor::OutputRow> changes) {
  for (processor::OutputRow& row : changes) {
    const std::string key = row.key.value_or("");
    if (row.deletes)
      rows_.erase(key);
    else
      rows_[key] = std::move(row);
  }
}

std::vector<processor::OutputRow> FinalRows::take() {
  const std::vector<ResultOrder> order = result_order(query_);
  std::vector<std::pair<std::vector<SortedCell>, processor::OutputRow>> sorted;
  for (auto& [key, row] : rows_) {
    std::vector<SortedCell> cells(order.size());
    const auto fields = processor::parse_flat_json(row.value);
    for (size_t k = 0; fields && k < order.size(); ++k)
      cells[k] = sorted_cell((*fields)[order[k].column], query_.outputs[0].table.columns[order[k].column].type);
    sorted.emplace_back(std::move(cells), std::move(row));
  }
  rows_.clear();
  std::ranges::stable_sort(sorted, [&](const auto& a, const auto& b) {
    for (size_t k = 0; k < order.size(); ++k) {
      const SortedCell &x = a.first[k], &y = b.first[k];
      if (std::get<bool>(x) != std::get<bool>(y)) return std::get<bool>(y) == order[k].nulls_first;
      if (x != y) return (x < y) != order[k].descending;
    }
    return false;
  });
  std::vector<processor::OutputRow> out;
  out.reserve(sorted.size());
  for (auto& [cells, row] : sorted) out.push_back(std::move(row));
  return out;
}

}  // namespace weir::cli
