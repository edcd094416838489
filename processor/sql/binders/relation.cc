#include "processor/sql/binders/relation.h"

#include <algorithm>
#include <numeric>

#include "processor/functions/stamped.h"

namespace weir::processor {

using ast::ExprKind;

std::vector<std::string> Relation::names() const {
  std::vector<std::string> out;
  for (const Column& c : columns) out.push_back(c.name);
  return out;
}

ExprPtr Relation::value_of(const Column& column) const {
  const bool is_clock = column.role == Role::processing_time && column.expr->op == Op::literal &&
                        dialect >= Dialect::v0_3;
  return is_clock ? stamp_time(column.at) : column.expr;
}

int Relation::key_number(const Expr& value) const {
  for (const Column& c : columns)
    if (c.group_key >= 0 && same_expr(*c.expr, value)) return c.group_key;
  return -1;
}

int Relation::next_key_number() const {
  int last = -1;
  for (const Column& c : columns) last = std::max(last, c.group_key);
  for (const auto& key : keys)
    for (int number : key) last = std::max(last, number);
  return last + 1;
}

const Relation::Column* Relation::with(Role role) const {
  for (const Column& c : columns)
    if (c.role == role) return &c;
  return nullptr;
}

std::vector<const Relation::Column*> RelationScope::named(const ast::Expr& e) const {
  constexpr size_t kLookupsWithoutIndex = 8;
  const std::vector<Relation::Column>& columns = relation_.columns;
  if (++lookups_ > kLookupsWithoutIndex)
    for (; indexed_ < columns.size(); ++indexed_) {
      const Relation::Column& c = columns[indexed_];
      by_name_["." + c.name].push_back(indexed_);
      if (!c.table.empty()) by_name_[c.table + "." + c.name].push_back(indexed_);
    }
  std::vector<const Relation::Column*> out;
  auto look_at = [&](const Relation::Column& c) {
    if (c.name == e.text && (e.qualifier.empty() ? !c.hidden : c.table == e.qualifier)) out.push_back(&c);
  };
  if (auto known = by_name_.find(e.qualifier + "." + e.text); known != by_name_.end())
    for (const size_t c : known->second) look_at(columns.at(c));
  for (size_t c = indexed_; c < columns.size(); ++c) look_at(columns[c]);
  return out;
}

Result<const Relation::Column*> RelationScope::find(const ast::Expr& e) const {
  const std::vector<const Relation::Column*> found = named(e);
  for (const Relation::Column* c : found) {
    if (c->table == found[0]->table) continue;
    if (c->table.empty() || found[0]->table.empty())
      return sql_error(e.at, "`" + e.text + "` is ambiguous; write the name or alias of its table before it");
    return sql_error(e.at, "`" + e.text + "` is ambiguous; write `" + found[0]->table + "." + e.text + "` or `" +
                               c->table + "." + e.text + "`");
  }
  if (!found.empty()) return found[0];
  if (use_ == Use::try_names) return unknown_column_error(e.at, e.text);
  const bool table_known = e.qualifier.empty() ||
                           std::ranges::any_of(relation_.columns,
                                               [&](const Relation::Column& c) { return c.table == e.qualifier; });
  if (!table_known) return sql_error(e.at, "unknown table `" + e.qualifier + "` before `." + e.text + "`");
  if (is_window_column(e.text))
    return sql_error(e.at, "`" + e.text +
                               "` is not allowed here: only the rows of TABLE(TUMBLE(…)), HOP and CUMULATE have it "
                               "before GROUP BY window_start, window_end; filter other windows with HAVING");
  const std::vector<std::string> names = relation_.names();
  return unknown_column_error(e.at, e.text, names.empty() ? "; the query has no FROM" : name_hint(e.text, names));
}

Result<ExprPtr> RelationScope::resolve(const ast::Expr& e) {
  if (auto known = added_.find(&e); known != added_.end()) return relation_.columns[known->second].expr;
  if (e.over) return sql_error(e.over->at, "OVER is only allowed in SELECT, outside of other calls with OVER");
  if (e.kind == ExprKind::call && e.text == "CURRENT_WATERMARK") {
    const Relation::Column* time = nullptr;
    if (e.args.size() == 1 && e.args[0]->kind == ExprKind::column) {
      TRY_ASSIGN(time, find(*e.args[0]));
    }
    if (!time || time->role != Relation::Role::time || relation_.windowed)
      return sql_error(e.at, "CURRENT_WATERMARK takes the event time of a table, in front of windows and joins");
  }
  if (e.kind != ExprKind::column) return ExprPtr{};
  TRY_ASSIGN(const Relation::Column* c, find(e));
  if (c->role == Relation::Role::processing_time)
    TRY(require_journal(dialect(), e.at, "the processing time as a value"));
  return relation_.value_of(*c);
}

Result<ExprPtr> SubqueryScope::resolve(const ast::Expr& e) {
  Result<ExprPtr> inner = inner_.resolve(e);
  if (inner || (e.kind == ExprKind::column && inner_.has(e) && dialect() >= Dialect::v0_2)) return inner;
  Result<ExprPtr> outer = outer_.resolve(e);
  return outer ? outer : inner;
}

bool is_window_column(const std::string& name) {
  return name == "window_start" || name == "window_end" || name == "window_time";
}

void conjuncts(const ast::Expr& e, std::vector<const ast::Expr*>& out) {
  if (e.kind != ExprKind::binary || e.text != "AND") return out.push_back(&e);
  for (const ast::ExprPtr& a : e.args) conjuncts(*a, out);
}

std::vector<int> nodes_up_to(const Catalog& catalog, int node) {
  std::vector<int> out{node};
  std::vector<bool> seen(static_cast<size_t>(node));
  for (size_t i = 0; i < out.size(); ++i) {
    for (int input : catalog.node(out[i]).inputs) {
      if (!seen[static_cast<size_t>(input)]) out.push_back(input);
      seen[static_cast<size_t>(input)] = true;
    }
  }
  return out;
}

bool lives_by_clock(const Catalog& catalog, int node) {
  std::vector<bool>& known = catalog.by_clock_;
  while (known.size() <= static_cast<size_t>(node)) {
    const PlanNode& next = catalog.node(static_cast<int>(known.size()));
    known.push_back(next.as<ClockNode>() != nullptr || std::ranges::any_of(next.inputs, [&](int input) -> bool {
                      return known[static_cast<size_t>(input)];
                    }));
  }
  return known[static_cast<size_t>(node)];
}

std::vector<int> first_keys(size_t n) {
  std::vector<int> out(n);
  std::iota(out.begin(), out.end(), 0);
  return out;
}

ExprPtr both(ExprPtr a, ExprPtr b) {
  if (!a) return b;
  if (!b) return a;
  return make_call(Op::and_, kBoolean, {std::move(a), std::move(b)});
}

Result<ExprPtr> bind_condition(const ast::Expr& e, Scope& scope, const char* what) {
  TRY_ASSIGN(ExprPtr c, bind_expr(e, scope));
  if (!c->type.is_boolean())
    return sql_error(e.at, std::string(what) + " needs a condition, found " + type_name(c->type));
  return c;
}

void apply_filter(Relation& r, Catalog& catalog) {
  if (!r.filter) return;
  r.node = catalog.add({{r.node}, CalcNode{std::exchange(r.filter, nullptr), {}}, catalog.node(r.node).types});
}

void collect_values(const ExprPtr& e, std::vector<ExprPtr>& out) {
  if (e->op != Op::row) return out.push_back(e);
  for (const ExprPtr& part : e->args) collect_values(part, out);
}

ExprPtr over_columns(const ExprPtr& e, int& first) {
  if (e->op != Op::row) return make_column_of(*e, first++);
  std::vector<ExprPtr> parts;
  for (const ExprPtr& part : e->args) parts.push_back(over_columns(part, first));
  ExprPtr present = std::move(parts[0]);
  parts.erase(parts.begin());
  return make_row(std::move(present), e->names, std::move(parts));
}

void materialize(Relation& r, Catalog& catalog) {
  std::vector<ExprPtr> values;
  for (const Relation::Column& c : r.columns) collect_values(r.value_of(c), values);
  bool as_is = !r.filter && values.size() == catalog.node(r.node).types.size();
  for (size_t v = 0; v < values.size(); ++v)
    as_is = as_is && values[v]->op == Op::column && values[v]->column == static_cast<int>(v);
  if (as_is) return;
  std::vector<Type> types;
  for (const ExprPtr& v : values) types.push_back(v->type);
  int next = 0;
  for (Relation::Column& c : r.columns) c.expr = over_columns(c.expr, next);
  r.node = catalog.add({{r.node}, CalcNode{std::exchange(r.filter, nullptr), std::move(values)}, std::move(types)});
}

}  // namespace weir::processor
