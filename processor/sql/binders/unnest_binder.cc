#include "processor/sql/binders/unnest_binder.h"

#include "processor/functions/registry.h"
#include "processor/sql/binders/type_binder.h"
#include "processor/typing/coercion.h"

namespace weir::processor {

Status rename_columns(const ast::From& from, std::vector<Relation::Column>& columns) {
  if (from.columns.empty()) return {};
  if (from.columns.size() != columns.size())
    return sql_error(from.columns[0].at, "`" + from.alias + "` has " + std::to_string(columns.size()) +
                                             " columns, not " + std::to_string(from.columns.size()));
  for (size_t c = 0; c < columns.size(); ++c) columns[c].name = from.columns[c].text;
  return {};
}

namespace {

/// Adds the columns of the table that each row is joined with.
void add_columns(std::vector<Relation::Column> added, const std::string& table, Relation& in) {
  in.keys.clear();  // a row may come several times now
  for (Relation::Column& c : in.columns) c.group_key = -1;
  for (Relation::Column& c : added) {
    c.table = table;
    in.columns.push_back(std::move(c));
  }
}

}  // namespace

Result<Relation> bind_unnest(const ast::Join& join, Relation in, Catalog& catalog) {
  const ast::From& with = *join.with;
  if (join.kind != ast::JoinKind::inner && join.kind != ast::JoinKind::left)
    return sql_error(join.at, "UNNEST is joined with CROSS JOIN, or with LEFT JOIN … ON TRUE");
  materialize(in, catalog);
  RelationScope scope(in);
  UnnestNode node;
  node.outer = join.kind == ast::JoinKind::left;
  TRY_ASSIGN(node.collection, bind_expr(*with.unnest, scope));
  const Type type = node.collection->type;
  if (!type.is_collection())
    return sql_error(with.unnest->at, "UNNEST needs an ARRAY or a MAP, found " + type_name(type));
  std::vector<Type> types = catalog.node(in.node).types;
  auto column = static_cast<int>(types.size());
  types.insert(types.end(), {kString, type.element_type(), kInt});
  std::vector<Relation::Column> added;
  if (type.kind == TypeKind::map) added.push_back({"KEY", make_column(column, kString)});
  ExprPtr value = unnested_value(*node.collection, column + 1, types[static_cast<size_t>(column) + 1]);
  if (type.kind == TypeKind::array && value->op == Op::row) {
    for (size_t f = 0; f < value->names.size(); ++f) added.push_back({value->names[f], value->args[f + 1]});
  } else {
    added.push_back({type.kind == TypeKind::map || with.alias.empty() ? "VALUE" : with.alias, std::move(value)});
  }
  if (with.ordinality) added.push_back({"ORDINALITY", make_column(column + 2, kInt)});
  TRY(rename_columns(with, added));
  add_columns(std::move(added), with.alias, in);
  in.node = catalog.add({{in.node}, std::move(node), std::move(types)});
  in.table = -1;
  return in;
}

Result<Relation> repeat_for_values(const ast::From& with, Relation in, Catalog& catalog) {
  constexpr size_t kValuesMax = 1000;  // as ARRAY[…], which chooses the row
  if (with.values.size() > kValuesMax)
    return sql_error(with.at, "VALUES takes up to " + std::to_string(kValuesMax) + " rows; `weir produce` writes more");
  materialize(in, catalog);
  // Each row is repeated for the elements of ARRAY[1, 2, …], which choose the values.
  CallSite numbers{in.dialect, "ARRAY", with.at, {}, {}, {}};
  for (size_t r = 1; r <= with.values.size(); ++r) {
    numbers.args.push_back(make_integer(static_cast<int64_t>(r), kInt));
    numbers.args_at.push_back(with.at);
  }
  UnnestNode node;
  TRY_ASSIGN(node.collection, bind_call(std::move(numbers)));
  std::vector<Type> types = catalog.node(in.node).types;
  const ExprPtr number = make_column(static_cast<int>(types.size()) + 1, kInt);
  types.insert(types.end(), {kString, kInt, kInt});
  const Relation nothing(in.dialect);
  RelationScope constants(nothing);
  std::vector<Relation::Column> added;
  for (size_t c = 0; c < with.values[0].size(); ++c) {
    std::vector<ExprPtr> cases;
    std::vector<size_t> values;
    for (size_t r = 0; r < with.values.size(); ++r) {
      if (with.values[r].size() != with.values[0].size())
        return sql_error(with.values[r][0]->at, "the rows of VALUES have different numbers of columns");
      TRY_ASSIGN(ExprPtr value, bind_expr(*with.values[r][c], constants));
      cases.push_back(make_call(Op::eq, kBoolean, {number, make_integer(static_cast<int64_t>(r) + 1, kInt)}));
      values.push_back(cases.size());
      cases.push_back(std::move(value));
    }
    values.push_back(cases.size());
    cases.push_back(make_null(Type{}));
    TRY_ASSIGN(const Type type, unify(cases, values, with.at, in.dialect));
    added.push_back({"EXPR$" + std::to_string(c), make_call(Op::case_, type, std::move(cases))});
  }
  TRY(rename_columns(with, added));
  add_columns(std::move(added), with.alias, in);
  in.node = catalog.add({{in.node}, std::move(node), std::move(types)});
  in.table = -1;
  return in;
}

Result<Relation> bind_values(const ast::From& values, Catalog& catalog) {
  Relation row = catalog.single_row();
  const auto columns = static_cast<ptrdiff_t>(row.columns.size());
  TRY_ASSIGN(Relation out, repeat_for_values(values, std::move(row), catalog));
  out.columns.erase(out.columns.begin(), out.columns.begin() + columns);
  return out;
}

}  // namespace weir::processor
