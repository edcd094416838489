#include "processor/sql/binders/not_null.h"

#include <algorithm>

#include "processor/expr/function.h"

namespace weir::processor {

namespace {

void refuse_null(FunctionCall& c) {
  c.rows.each([&](size_t i) {
    if (c.in[0]->null[i])
      c.context.fail(i, "column `" + std::string(c.in[1]->strings[i]) + "` is NOT NULL, and the query gives NULL");
  });
  c.out = *c.in[0];
}

ExprPtr required(const ExprPtr& value, const std::string& path) {
  static const Function function{.name = "NOT NULL", .parameters = "ANY, STRING", .eval = refuse_null};
  return make_call(function, value->type, {value, make_string(path)});
}

/// `present` says whether the ROW around the value exists; null if there is none.
ExprPtr required_in(const ExprPtr& value, const TableColumn& column, const std::string& path, const ExprPtr& present) {
  auto guarded = [&](const ExprPtr& v) {
    if (!column.not_null) return v;
    if (!present) return required(v, path);
    ExprPtr exists = make_call(Op::is_not_null, kBoolean, {present});
    return make_call(Op::case_, v->type, {std::move(exists), required(v, path), v});
  };
  if (value->op != Op::row) return guarded(value);
  std::vector<ExprPtr> fields;
  for (size_t f = 0; f < column.fields.size(); ++f)
    fields.push_back(
        required_in(value->args[f + 1], column.fields[f], path + "." + column.fields[f].name, value->args[0]));
  return make_row(guarded(value->args[0]), value->names, std::move(fields));
}

/// Whether a collection in the column has elements that are NOT NULL, or ROWs with such fields.
bool has_required_elements(const TableColumn& column) {
  auto anywhere = [](const TableColumn& c, auto&& self) -> bool {
    return c.not_null || c.elements_not_null || (c.element && self(*c.element, self)) ||
           std::any_of(c.fields.begin(), c.fields.end(), [&](const TableColumn& f) { return self(f, self); });
  };
  return column.elements_not_null || (column.element && anywhere(*column.element, anywhere)) ||
         std::any_of(column.fields.begin(), column.fields.end(), has_required_elements);
}

}  // namespace

Result<ExprPtr> require_values(ExprPtr value, const TableColumn& column, Position at) {
  if (has_required_elements(column))
    return sql_error(at, "the elements of column `" + column.name +
                             "` are NOT NULL, which Avro can read but not write; declare them without it");
  return required_in(value, column, column.name, nullptr);
}

}  // namespace weir::processor
