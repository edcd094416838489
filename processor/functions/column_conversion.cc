#include "processor/functions/column_conversion.h"

#include "processor/functions/row_array.h"
#include "processor/typing/coercion.h"
#include "processor/typing/exact_types.h"

namespace weir::processor {

namespace {

/// NULL for a column; for a ROW, with its fields.
ExprPtr null_value(const TableColumn& column) {
  if (column.type.kind != TypeKind::row) return make_null(column.type);
  std::vector<std::string> names;
  std::vector<ExprPtr> fields;
  for (const TableColumn& f : column.fields) {
    names.push_back(f.name);
    fields.push_back(null_value(f));
  }
  return make_row(make_null(kRow), std::move(names), std::move(fields));
}

}  // namespace

Result<ExprPtr> convert_to_column(ExprPtr value, const TableColumn& column, bool cast, Position at) {
  if (value->op == Op::literal && value->null) return null_value(column);
  if (column.type.kind != TypeKind::row) {
    if (is_row_array(*value) && column.element && column.element->type.kind == TypeKind::row)
      return convert_row_array(*value, *column.element, cast, at);
    if (column.element && value->type == column.type &&
        (!value->element || !same_shape(*value->element, *column.element)))
      return sql_error(at, "the elements of column `" + column.name + "` have other fields in the query");
    if (cast && value->type != column.type) return exact_cast(std::move(value), column.type, false, at);
    return assign_to(std::move(value), column.type, column.name, at);
  }
  if (value->op != Op::row)
    return sql_error(at, "column `" + column.name + "` is a ROW, the query gives " + type_name(value->type));
  if (value->names.size() != column.fields.size())
    return sql_error(at, "`" + column.name + "` has " + std::to_string(column.fields.size()) + " fields, the ROW " +
                             std::to_string(value->names.size()));
  std::vector<std::string> names;
  std::vector<ExprPtr> fields;
  for (size_t i = 0; i < column.fields.size(); ++i) {
    names.push_back(column.fields[i].name);
    TRY_ASSIGN(ExprPtr field, convert_to_column(value->args[i + 1], column.fields[i], cast, at));
    fields.push_back(std::move(field));
  }
  return make_row(value->args[0], std::move(names), std::move(fields));
}

}  // namespace weir::processor
