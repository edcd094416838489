#include "processor/sql/corrections.h"

#include <algorithm>

#include "processor/functions/function.h"

namespace weir::processor {
namespace {

bool is_date_or_time(Type type) { return type.kind == TypeKind::date || type.kind == TypeKind::time; }

bool is_corrected_cast(Type from, Type to) {
  if (from.is_collection()) {
    from = from.element_type();
    to = to.element_type();
  }
  return (from.is_text() && is_date_or_time(to)) || (from.kind == TypeKind::float_ && to.is_decimal());
}

bool is_corrected_call(const Expr& e) {
  const auto among = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::count(names, std::string_view(e.function->name)) > 0;
  };
  const auto second_may_have = [&](const char* part) {
    return e.args.size() > 1 && (e.args[1]->op != Op::literal || e.args[1]->text.find(part) != std::string::npos);
  };
  if (among({"ROUND", "TRUNCATE"})) return e.type.is_float();
  if (among({"ARRAY_SORT"})) return e.type.element_type().is_float();
  if (among({"TO_DATE"})) return e.args.size() == 1;
  if (among({"TO_TIMESTAMP", "TO_TIMESTAMP_LTZ"}))
    return e.args[0]->type.kind == TypeKind::float_ || second_may_have("h");
  if (among({"DATE_FORMAT"})) return second_may_have("MMMMM") || second_may_have("LLLLL") || second_may_have("EEEEE");
  if (among({"REPLACE"})) return e.args[1]->op != Op::literal || e.args[1]->text.empty();
  if (std::string_view(e.function->name).starts_with("REGEXP") || among({"SIMILAR TO"})) return true;  // for the limit
  return among({"ARRAY_SLICE", "IS JSON", "JSON_EXISTS", "JSON_QUERY", "JSON_VALUE", "LOWER", "MAP", "PARSE_URL",
                "SPLIT", "STR_TO_MAP"});
}

bool is_corrected(const Expr& e) {
  if (e.op == Op::cast || e.op == Op::try_cast) return is_corrected_cast(e.args[0]->type, e.type);
  if (e.op == Op::greatest || e.op == Op::least) return e.type.is_float();
  return e.op == Op::call && is_corrected_call(e);
}

}  // namespace

ExprPtr with_results_of(Dialect dialect, const ExprPtr& e) {
  if (dialect >= Dialect::v0_3 || e->args.empty() || e->uncorrected) return e;
  auto marked = std::make_shared<Expr>(*e);
  marked->uncorrected = is_corrected(*e);
  for (ExprPtr& argument : marked->args) argument = with_results_of(dialect, argument);
  return marked->uncorrected || marked->args != e->args ? marked : e;
}

void keep_results_of(Dialect dialect, Table& table) {
  if (dialect >= Dialect::v0_3 || std::ranges::none_of(table.columns, is_date_or_time, &TableColumn::type)) return;
  for (Format* format : {&table.format, table.key_format ? &*table.key_format : nullptr})
    if (auto* csv = std::get_if<CsvFormat>(format)) csv->times_as_in_json = true;
}

}  // namespace weir::processor
