#include "processor/sql/binders/set_binder.h"

#include <algorithm>

#include "processor/sql/binders/join_binder.h"
#include "processor/sql/binders/type_binder.h"
#include "processor/typing/coercion.h"

namespace weir::processor {

using Role = Relation::Role;

namespace {

/// The type of a column that has values of both types. A released script takes the first one if it can.
std::optional<Type> set_type(Type a, Type b, Dialect dialect) {
  if (dialect == Dialect::v0_1) {
    if (is_assignable(b, a)) return a;
    return is_assignable(a, b) ? std::optional(b) : std::nullopt;
  }
  if (a.is_any_timestamp() && b.is_any_timestamp()) return a.precision >= b.precision ? a : b;
  return result_type(a, b, dialect);
}

Error has_two_types(Position at, const std::string& name, Type a, Type b) {
  return sql_error(at, "column `" + name + "` is " + type_name(a) + ", the query gives " + type_name(b) +
                           "; use CAST(… AS " + type_name(a) + ")");
}

/// Gives the values of one column, one from each query, one type; of ROWs, field by field.
Status bring_together(std::vector<ExprPtr>& values, const std::vector<Position>& at, const std::string& name,
                      Dialect dialect) {
  const auto row = std::ranges::find(values, Op::row, &Expr::op);
  if (row == values.end()) {
    Type type;
    const TableColumn* element = nullptr;
    for (size_t v = 0; v < values.size(); ++v) {
      if (element == nullptr) element = values[v]->element.get();
      if (values[v]->element && !same_shape(*element, *values[v]->element))
        return sql_error(at[v], "the elements of `" + name + "` have different fields in the queries of the UNION");
      const auto wider = set_type(type, values[v]->type, dialect);
      if (!wider) return has_two_types(at[v], name, type, values[v]->type);
      type = *wider;
    }
    for (ExprPtr& value : values) value = coerce(value, type);
    return {};
  }
  const ExprPtr first = *row;
  for (size_t v = 0; v < values.size(); ++v) {
    if (values[v]->type.kind == TypeKind::null) values[v] = null_like(*first);
    if (values[v]->op != Op::row) return has_two_types(at[v], name, kRow, values[v]->type);
    if (values[v]->names.size() != first->names.size())
      return sql_error(at[v], "`" + name + "` is a ROW with " + std::to_string(first->names.size()) +
                                  " fields and one with " + std::to_string(values[v]->names.size()));
  }
  std::vector<std::vector<ExprPtr>> fields(values.size());
  for (size_t f = 0; f < first->names.size(); ++f) {
    std::vector<ExprPtr> of_field;
    for (const ExprPtr& value : values) of_field.push_back(value->args[f + 1]);
    TRY(bring_together(of_field, at, name + "." + first->names[f], dialect));
    for (size_t v = 0; v < values.size(); ++v) fields[v].push_back(std::move(of_field[v]));
  }
  for (size_t v = 0; v < values.size(); ++v)
    values[v] = make_row(values[v]->args[0], first->names, std::move(fields[v]));
  return {};
}

/// Gives all queries the same types. `word` is UNION, INTERSECT or EXCEPT.
Status bring_columns_together(std::vector<SetPart>& parts, const std::string& word) {
  std::vector<Relation::Column>& first = parts[0].rows.columns;
  for (const SetPart& part : parts)
    if (part.rows.columns.size() != first.size())
      return sql_error(part.at, "the queries of " + word + " give " + std::to_string(first.size()) + " and " +
                                    std::to_string(part.rows.columns.size()) + " columns");
  for (size_t c = 0; c < first.size(); ++c) {
    Relation::Column& a = first[c];
    std::vector<ExprPtr> values;
    std::vector<Position> at;
    for (const SetPart& part : parts) {
      const Relation::Column& b = part.rows.columns[c];
      if (part.rows.dialect < Dialect::v0_3 && a.role != b.role &&
          (a.role == Role::processing_time || b.role == Role::processing_time))
        return sql_error(part.at, "column `" + a.name + "` is the processing time in only one query of " + word);
      if (a.role != b.role) a.role = Role::plain;
      values.push_back(part.rows.value_of(b));
      at.push_back(b.at);
    }
    TRY(bring_together(values, at, a.name, parts[0].rows.dialect));
    for (size_t p = 0; p < parts.size(); ++p) parts[p].rows.columns[c].expr = std::move(values[p]);
  }
  return {};
}

}  // namespace

Result<Relation> bind_union(std::vector<SetPart> parts, Catalog& catalog) {
  if (parts.size() == 1) return std::move(parts[0].rows);
  TRY(bring_columns_together(parts, "UNION"));
  Relation& out = parts[0].rows;
  std::vector<int> inputs;
  for (SetPart& part : parts) {
    if (lives_by_clock(catalog, out.node) != lives_by_clock(catalog, part.rows.node))
      return sql_error(part.at, "a UNION cannot mix windows over processing time with rows of event time");
    materialize(part.rows, catalog);
    inputs.push_back(part.rows.node);
    out.windowed = out.windowed && part.rows.windowed;
    out.updating = out.updating || part.rows.updating;
  }
  out.keys.clear();  // several queries may have the same row
  for (Relation::Column& c : out.columns) c.group_key = -1;
  out.table = -1;
  std::vector<Type> types = catalog.node(out.node).types;
  out.node = catalog.add({std::move(inputs), UnionNode{}, std::move(types)});
  return std::move(out);
}

Result<Relation> bind_difference(const ast::SetOperand& operand, Relation first, Relation second, Catalog& catalog) {
  const bool common = operand.operation == ast::SetOperation::intersect;
  const std::string word = common ? "INTERSECT" : "EXCEPT";
  if (operand.all) return sql_error(operand.at, word + " ALL is not supported; " + word + " gives each row once");
  std::vector<SetPart> parts{{std::move(first), operand.at}, {std::move(second), operand.at}};
  TRY(bring_columns_together(parts, word));
  first = std::move(parts[0].rows), second = std::move(parts[1].rows);
  JoinSpec spec{operand.at, common ? JoinKind::semi : JoinKind::anti};
  spec.nulls_equal = true;
  for (size_t c = 0; c < first.columns.size(); ++c) {
    if (first.columns[c].expr->op == Op::row)
      return sql_error(operand.at, word + " cannot compare the ROW `" + first.columns[c].name + "`; select its fields");
    spec.equal.emplace_back(c, c);
  }
  const size_t columns = first.columns.size();
  TRY_ASSIGN(Relation out, join_relations(spec, std::move(first), std::move(second), catalog));
  out.columns.resize(columns);
  return out;
}

}  // namespace weir::processor
