#include "processor/functions/row_array.h"

#include "processor/functions/column_conversion.h"
#include "processor/functions/registry.h"
#include "processor/typing/coercion.h"

namespace weir::processor {

namespace {

const Type kObject = Type::collection_of(TypeKind::map, kString);

ExprPtr object_of(const Expr& row) {
  std::vector<ExprPtr> members;
  for (size_t f = 0; f < row.names.size(); ++f) {
    members.push_back(make_string(row.names[f]));
    members.push_back(row.args[f + 1]);
  }
  return make_call(Op::case_, kObject,
                   {make_call(Op::is_null, kBoolean, {row.args[0]}), make_null(kObject),
                    make_call(*find_function("MAP"), kObject, std::move(members))});
}

/// The inverse of object_of().
ExprPtr row_of(const Expr& object) {
  const std::vector<ExprPtr>& members = object.args[2]->args;
  std::vector<std::string> names;
  std::vector<ExprPtr> fields;
  for (size_t m = 0; m < members.size(); m += 2) names.push_back(members[m]->text), fields.push_back(members[m + 1]);
  return make_row(object.args[0]->args[0], std::move(names), std::move(fields));
}

/// The rows have the same fields.
ExprPtr array_of(const std::vector<ExprPtr>& rows) {
  auto element = std::make_shared<TableColumn>();
  element->type = kRow;
  for (size_t f = 0; f < rows[0]->names.size(); ++f) {
    TableColumn& field = element->fields.emplace_back();
    field.name = rows[0]->names[f];
    field.type = rows[0]->args[f + 1]->type;
    field.element = rows[0]->args[f + 1]->element;
    field.number = static_cast<int>(f);
  }
  std::vector<ExprPtr> objects;
  for (const ExprPtr& row : rows) objects.push_back(object_of(*row));
  auto array = std::make_shared<Expr>(
      *make_call(*find_function("ARRAY"), Type::collection_of(TypeKind::array, kRow), std::move(objects)));
  array->element = std::move(element);
  return array;
}

}  // namespace

Result<ExprPtr> make_row_array(const CallSite& site) {
  const std::vector<std::string>& names = site.args[0]->names;
  std::vector<std::vector<ExprPtr>> fields(names.size());  // by field, of all rows
  std::vector<size_t> all;
  for (size_t r = 0; r < site.args.size(); ++r) {
    const Expr& row = *site.args[r];
    if (row.op != Op::row || row.names.size() != names.size())
      return sql_error(site.args_at[r], "the elements of an ARRAY are ROWs with the same fields, or none is a ROW");
    all.push_back(r);
    for (size_t f = 0; f < names.size(); ++f) {
      if (row.args[f + 1]->op == Op::row) return sql_error(site.args_at[r], "ARRAY[…] takes no ROW in a ROW");
      fields[f].push_back(row.args[f + 1]);
    }
  }
  for (auto& values : fields) TRY(unify(values, all, site.at, site.dialect));
  std::vector<ExprPtr> rows;
  for (size_t r = 0; r < site.args.size(); ++r) {
    std::vector<ExprPtr> values;
    for (const auto& of_field : fields) values.push_back(of_field[r]);
    rows.push_back(make_row(site.args[r]->args[0], names, std::move(values)));
  }
  return array_of(rows);
}

bool is_row_array(const Expr& value) {
  return value.op == Op::call && value.function == find_function("ARRAY") && value.element &&
         value.element->type.kind == TypeKind::row;
}

Result<ExprPtr> convert_row_array(const Expr& array, const TableColumn& element, bool cast, Position at) {
  std::vector<ExprPtr> rows;
  for (const ExprPtr& object : array.args) {
    TRY_ASSIGN(ExprPtr row, convert_to_column(row_of(*object), element, cast, at));
    rows.push_back(std::move(row));
  }
  return array_of(rows);
}

}  // namespace weir::processor
